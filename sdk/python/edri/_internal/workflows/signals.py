"""Takes signals from a run's mailbox, one at a time or in batches."""

from __future__ import annotations

import asyncio
from typing import Any, TypeVar, cast, overload

from ..._errors import Failure
from ..checks.options import checked
from ..operations.failures import InvalidSignal
from ..values.constraints import check_constraints
from ..values.duration import Seconds, in_seconds
from ..values.from_plain import from_plain
from .copy import Copy
from .futures import Future
from .loop import running_loop
from .mistakes import check_wait
from .user_function import decode
from .waits import Watch

T = TypeVar("T")


def take_signal(copy: Copy, name: str, cls: Any) -> Any:
    copy.do({"op": "take", "name": name})
    try:
        return decode(copy.mailbox[name].popleft(), cls, "input of signal " + name)
    except Failure as failure:
        invalid = InvalidSignal(failure.type, failure.message, final=True)
        invalid.signal = name
        raise invalid from None


@overload
def receive_batch(
    name: str, cls: type[T], *, max: int = 1000, quiet: Seconds | None = None, within: Seconds | None = None
) -> Future[list[T]]: ...
@overload
def receive_batch(
    name: str, cls: Any = Any, *, max: int = 1000, quiet: Seconds | None = None, within: Seconds | None = None
) -> Future[list[Any]]: ...
@checked
def receive_batch(
    name: str, cls: Any = Any, *, max: int = 1000, quiet: Seconds | None = None, within: Seconds | None = None
) -> Future[list[Any]]:
    """Waits for at least one signal with this name, and returns the inputs of a batch of signals, oldest first.

    Without quiet and within, the batch has the signals that are there when the first signal has arrived.
    It takes signals only when it returns, so a lost race or a canceled wait loses none.
    A batch ends before an input that does not fit cls. If that input comes first, the call fails as receive does.

    max: The batch ends as soon as it has this many signals.
    quiet: The batch ends when no further signal has arrived for this long.
    within: The batch ends at the latest this long after the wait has seen its first signal.
    """
    quiet, within = in_seconds(quiet), in_seconds(within)
    if any(limit is not None and limit <= 0 for limit in (max, quiet, within)):
        raise ValueError("max, quiet and within of receive_batch must be above 0")
    check_wait("flow.receive_batch")
    return _BatchWait(cast(Copy, running_loop("flow.receive_batch")), name, cls, max, quiet, within)


class _BatchWait(Watch[list[Any]]):
    """Is tested like a condition, since it leaves signals in the mailbox that other waits may take.

    Histories depend on the order in which it sets and cancels its timers.
    """

    def __init__(self, copy: Copy, name: str, cls: Any, limit: int, quiet: float | None, within: float | None) -> None:
        super().__init__(copy, self._is_complete, self._take_batch, None)
        self._copy, self._collects, self._cls = copy, name, cls
        self._limit, self._quiet, self._within = limit, quiet, within
        self._quiet_timer: asyncio.TimerHandle | None = None
        self._within_timer: asyncio.TimerHandle | None = None
        self._counted = 0
        self._last_signal = 0  # once a timer has fired: how many signals with this name came before that timer
        self._size = 0  # of the complete batch

    def cancel(self, msg: Any = None) -> bool:
        self._reset()
        return super().cancel(msg)

    def _is_complete(self) -> bool:
        self._copy.note("peek")
        count = len(self._copy.mailbox.get(self._collects, ()))
        timely = 0
        if self._last_signal:
            late = self._copy.delivered[self._collects] - self._last_signal
            timely = max(0, count - late)
            self._reset()  # if other waits have taken the timely signals, the later signals begin a new batch
        if timely or not count or count >= self._limit or not (self._quiet or self._within):
            self._size = min(timely or count, self._limit)
            self._reset()
            return count > 0
        if self._within and not self._within_timer:
            self._within_timer = self._copy.call_later(self._within, _BatchWait._expire, self)
        if self._quiet and count != self._counted:
            if self._quiet_timer:
                self._quiet_timer.cancel()
            self._quiet_timer = self._copy.call_later(self._quiet, _BatchWait._expire, self)
        self._counted = count
        return False

    def set_exception(self, exception: type | BaseException, /) -> None:
        self._reset()  # if the host has refused one timer, the other timer must not end the wait again
        super().set_exception(exception)

    def _timer_fired(self, timer: object) -> None:
        if timer in (self._quiet_timer, self._within_timer):
            self._expire()

    def _expire(self) -> None:
        self._last_signal = self._last_signal or self._copy.delivered[self._collects]

    def _reset(self) -> None:
        for timer in self._quiet_timer, self._within_timer:
            if timer:
                timer.cancel()
        self._quiet_timer = self._within_timer = None
        self._counted = 0
        self._last_signal = 0

    def _take_batch(self) -> list[Any]:
        batch = [take_signal(self._copy, self._collects, self._cls)]
        waiting = self._copy.mailbox[self._collects]
        while waiting and len(batch) < self._size:
            try:
                batch.append(check_constraints(from_plain(waiting[0], self._cls), self._cls, "input of signal " + self._collects))
            except Exception:  # noqa: BLE001 (the next wait raises it, so that this batch is not lost)
                break
            take_signal(self._copy, self._collects, Any)
        return batch
