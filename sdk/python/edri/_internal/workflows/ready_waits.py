"""Finds the oldest wait of a copy that can end, without a look at those that cannot."""

from __future__ import annotations

from bisect import bisect_left, insort
from typing import Protocol


class Wait(Protocol):
    """The part of a Watch that Watches uses."""

    _number: int
    _signal: str
    _collects: str

    def _test(self) -> bool: ...


class Watches:
    """The waits for conditions and signals that some code awaits.

    Any code may make a condition true, so it is tested each time. A wait for a signal is idle while the mailbox has
    none. If it has one, the oldest wait for that name is due.
    """

    def __init__(self) -> None:
        self.due: list[int] = []
        """The numbers of the waits to test, ascending."""
        self.idle: dict[str, list[int]] = {}
        """The numbers of the others, ascending, by the names of their signals."""
        self._all: dict[int, Wait] = {}

    def add(self, watch: Wait) -> None:
        if watch._number not in self._all:
            self._all[watch._number] = watch
            insort(self.due, watch._number)

    def discard(self, watch: Wait) -> None:
        if self._all.pop(watch._number, None) is None:
            return
        if _remove(self.due, watch._number):
            self.offer(watch._signal)  # the mailbox may have another one
        else:
            self._leave_idle(watch._signal, watch._number)

    def offer(self, signal: str) -> None:
        """Makes the oldest idle wait for a signal due."""
        if signal in self.idle:
            number = self.idle[signal][0]
            self._leave_idle(signal, number)
            insort(self.due, number)

    def end_oldest(self) -> bool:
        """Reports whether a wait has ended."""
        index = 0
        while index < len(self.due):
            watch = self._all[self.due[index]]
            if watch._test():
                return True
            if watch._signal:
                insort(self.idle.setdefault(watch._signal, []), self.due.pop(index))
            else:
                index += 1
        return False

    def awaited_signals(self) -> list[str]:
        collected = filter(None, (self._all[number]._collects for number in self.due))
        return sorted({*self.idle, *collected})

    def clear(self) -> None:
        for part in self.due, self.idle, self._all:
            part.clear()

    def _leave_idle(self, signal: str, number: int) -> None:
        _remove(self.idle[signal], number)
        if not self.idle[signal]:
            del self.idle[signal]


def _remove(numbers: list[int], number: int) -> bool:
    index = bisect_left(numbers, number)
    found = numbers[index : index + 1] == [number]
    if found:
        del numbers[index]
    return found
