"""The wait for a condition or a signal."""

from __future__ import annotations

import asyncio
import math
import sys
from collections.abc import Callable, Sequence
from typing import Any, TypeVar

from ._futures import Future, TaskLoop, WaitTimeout
from ._places import is_in_runtime
from ._rules import warn_once
from ._seconds import Seconds, in_seconds

T = TypeVar("T")

_CHANGE = "edri.waits"
"""With this change, a signal or a condition beats a later timer even if no code has awaited it yet."""


class Watch(Future[T]):
    """Waits for a condition. The loop tests it whenever all code waits, and only while some code waits for it.

    So the loser of a race takes no signal.
    """

    _collects = ""  # the name of the signals, in a wait for a batch
    _awaited = False
    _timely_signals = 0
    """If the timeout has passed with a signal in the mailbox: how many signals the run had by then."""

    def __init__(
        self, loop: TaskLoop, holds: Callable[[], object], take: Callable[[], T], timeout: Seconds | None, signal: str = ""
    ) -> None:
        loop.check_playing()
        super().__init__(loop=loop)
        loop.watched += 1
        self._number, self._signal = loop.watched, signal
        self._holds, self._take, self._timeout = holds, take, in_seconds(timeout)
        self._timer: asyncio.TimerHandle | None = None
        if timeout is not None and not holds():
            self._set_timer()

    def done(self) -> bool:
        if (self._timely_signals or not self._awaited) and not super().done() and self._loop.is_playing():
            caller = sys._getframe(1)
            if not is_in_runtime(caller) or caller.f_code.co_name == "condition_holds":
                if self._timely_signals:
                    return self._test()
                warn_once("done() ignores a signal or condition that no code awaits: use flow.pending or asyncio.create_task")
        return super().done()

    def add_done_callback(self, fn: Callable[[Any], object], /, *, context: Any = None) -> None:
        self._awaited = True
        if not super().done():
            self._loop.watches.add(self)
        super().add_done_callback(fn, context=context)

    def remove_done_callback(self, fn: Callable[[Any], object], /) -> int:
        removed = super().remove_done_callback(fn)
        if not self._callbacks:
            self._loop.watches.discard(self)
        return removed

    def set_result(self, result: T, /) -> None:
        self._loop.watches.discard(self)
        super().set_result(result)

    def set_exception(self, exception: type | BaseException, /) -> None:
        self._loop.watches.discard(self)
        super().set_exception(exception)

    def cancel(self, msg: Any = None) -> bool:
        if self._timer:
            self._timer.cancel()
        self._loop.watches.discard(self)
        return super().cancel(msg)

    def _test(self) -> bool:
        """Reports whether the wait has ended."""
        try:
            if self._timely_signals and not self._has_signal_among(self._timely_signals):
                self._time_out()  # another wait has taken the signal
            elif self._holds():
                if self._timer:
                    self._timer.cancel()
                self.set_result(self._take())
            elif self._timeout is not None and not self._timer:
                self._set_timer()
        except Exception as error:  # noqa: BLE001
            self.set_exception(error)
        return super().done()

    def _set_timer(self) -> None:
        if self._timeout is not None and self._timeout > 0:
            self._timer = self._loop.call_later(self._timeout, Watch._time_out, self)
        else:
            self._time_out()

    def _time_out(self) -> None:
        if not self.done():
            what = f"no signal {self._signal} came" if self._signal else "the condition did not hold"
            self.set_exception(WaitTimeout(f"{what} within {self._timeout} s"))

    def _before_timeout(self) -> None:
        """Is called when the timer fires, before any later signal reaches the mailbox."""
        if self._callbacks or super().done():
            return
        if not self._signal:
            if self._loop.adopts(_CHANGE):
                self._test()
        elif self._timer and self._has_signal_among(self._loop.signal_count) and self._loop.adopts(_CHANGE):
            self._timely_signals = self._loop.signal_count
            self._timer.cancel()

    def _has_signal_among(self, count: float) -> bool:
        """Reports whether the next signal for this wait is among the first count signals of the run."""
        numbers = self._loop.signal_numbers.get(self._signal)
        return bool(numbers and numbers[0] <= count)


def begin_race(futures: Sequence[asyncio.Future[Any]]) -> None:
    """If the leftmost done future is a timer, a wait to its left still wins with a signal from before that timer."""
    done = next((index for index, future in enumerate(futures) if future.done()), 0)
    for index, future in enumerate(futures):
        if not isinstance(future, Watch):
            continue
        future._awaited = True
        count = math.inf if future._timely_signals else getattr(futures[done], "_earlier_signals", 0)
        if index < done and future._has_signal_among(count) and future._loop.adopts(_CHANGE) and future._test():
            done = index
