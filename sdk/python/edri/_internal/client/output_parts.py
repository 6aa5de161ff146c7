"""Turns the events of a run's output into the parts that a reader shows. Go has the same rules, in runoutput."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import Any

from ..._errors import Error
from ..._values import Recorded


@dataclass(frozen=True)
class OutputPart:
    """The next items that one call of a step has written. See Client.output."""

    call: str
    """Identifies the call of the step. All attempts of a call have the same value."""
    step: str
    """The name of the step."""
    items: list[Any]
    """The values that the step has passed to Attempt.output, in order."""
    replaces: bool
    """If true, discard the earlier items of this call before you show these items."""
    done: bool
    """If true, the call's output is complete, and comes from the attempt whose result was committed."""
    position: str
    """Pass it as `after` to continue after this part."""


@dataclass
class _Call:
    run: int
    revision: int
    """The revision of the step's result, or else the end of the run's history when the attempt began."""
    step: str
    starts: dict[str, int] = field(default_factory=dict)
    """The position of each attempt's first event."""
    tries: dict[str, int] = field(default_factory=dict)
    """The number of items of each attempt."""
    shown: str | None = None
    done: bool = False


def is_output(event: Recorded) -> bool:
    """Any program may append other events to a stream whose name begins with output/."""
    data = event.data
    try:
        origin = data["origin"]
        numbers = [data.get("index", 0), *(n for low, high in origin["history"] for n in (low, high))]
        return (
            event.type in ("output.part", "output.done")
            and bool(origin["history"] and origin["run"].isdecimal() and data["try"])
            and all(type(number) is int for number in numbers)
            and all(isinstance(text, str) for text in (data["try"], origin["call"]))
            and isinstance(data.get("items") or [], list)
        )
    except (AttributeError, LookupError, TypeError, ValueError):
        return False


class Collector:
    """Counts items by attempt, since a frozen worker can wake up and write between the items of its successor.

    It shows the newest attempt of each call, and finally the attempt whose result was committed. It keeps no items, so
    a part has only the items of its own event, even if it returns to an earlier attempt.
    """

    def __init__(self, after: str) -> None:
        self.skips_to = after
        """The position up to which the reader has the parts already. Empty when it is reached."""
        self._position = ""
        self._newest_run = 0
        self._calls: dict[str, _Call] = {}

    def take(self, event: Recorded, undone: Sequence[tuple[int, int]]) -> Iterator[OutputPart]:
        origin = event.data["origin"]
        run, name = int(origin["run"]), origin["call"]
        if run < self._newest_run:  # from a worker of a run that was replaced
            return
        if _contains(undone, origin["history"][0][0]):  # from another use of the id
            return
        yield from self.reach(run, [(low, high) for low, high in undone if high < origin["history"][-1][1]])
        call = self._calls.get(name)
        if not call or call.run != run:
            call = self._calls[name] = _Call(run, origin["history"][-1][1], event.data.get("step", ""))
        if part := _add(call, name, event):
            self._position = part.position
            if not self.skips_to:
                yield part
            elif self.skips_to == part.position:
                self.skips_to = ""

    def first_position(self, call: str, attempt: str) -> int:
        return self._calls[call].starts[attempt]

    def reach(self, run: int, undone: Sequence[tuple[int, int]]) -> Iterator[OutputPart]:
        """Moves on to a later run. Withdraws the calls that a repair has discarded, and the calls without a result."""
        if run > self._newest_run:
            self._newest_run = run
            yield from self._withdraw(lambda call: not call.done or _contains(undone, call.revision))

    def withdraw_unfinished(self) -> Iterator[OutputPart]:
        return self._withdraw(lambda call: not call.done)

    def _withdraw(self, selects: Callable[[_Call], bool]) -> Iterator[OutputPart]:
        for name, call in list(self._calls.items()):
            if selects(call):
                del self._calls[name]
                if not self.skips_to:
                    yield OutputPart(name, call.step, [], replaces=True, done=False, position=self._position)


def _contains(ranges: Sequence[tuple[int, int]], revision: int) -> bool:
    return any(low <= revision <= high for low, high in ranges)


def _add(call: _Call, name: str, event: Recorded) -> OutputPart | None:
    """Adds an event to its call. Returns None if the event does not change what the reader shows."""
    if call.done:
        return None
    attempt, index, items = event.data["try"], event.data.get("index", 0), event.data.get("items") or []
    is_new = attempt not in call.tries
    call.starts.setdefault(attempt, event.position)
    count = call.tries.setdefault(attempt, 0)
    if index < count:
        return None
    if index > count:
        raise Error("compacted", f"the stream {event.stream} has lost items of step {call.step}")
    call.tries[attempt] += len(items)
    if event.type == "output.done":
        call.done = True
        call.revision = event.data["origin"]["history"][-1][1]
        call.tries = {}
    replaces = attempt != call.shown
    if replaces and not is_new and not call.done:
        return None
    call.shown = attempt
    return OutputPart(name, call.step, list(items), replaces, call.done, f"{call.run}/{event.id}")
