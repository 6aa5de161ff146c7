"""The wait for a condition or a signal."""

from __future__ import annotations

import asyncio
import math
from collections.abc import Callable, Generator, Sequence
from typing import Any, TypeVar, cast

from ..runtime.interpreter import frame_at, function_of
from ..runtime.user_lines import is_in_runtime
from ..values.duration import Seconds, in_seconds
from ..warnings.warn import warn_here
from .futures import Future, TaskLoop, WaitTimeout

T = TypeVar("T")

_REMEDY = "to wait in the background, wrap the call in asyncio.create_task"
_SIGNAL_WINS = "edri.first"


class Watch(Future[T]):
    """Waits for a condition. The loop tests it whenever all code waits, and only while some code waits for it.

    So the loser of a race takes no signal.
    """

    _collects = ""  # the name of the signals, in a wait for a batch
    _awaited = False
    _last_in_time = 0
    """If the wait has timed out unwatched while it had a signal: how many signals with its name had come by then."""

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
        if not self._awaited and not super().done() and self._loop.is_playing():
            caller = frame_at(1)
            if not is_in_runtime(caller) or function_of(caller) == "condition_holds":
                warn_here(
                    "missing-await",
                    "done() ignores a signal or condition that no code awaits: use flow.pending or asyncio.create_task",
                )
        return super().done()

    def __await__(self) -> Generator[Any, None, T]:
        if self._last_in_time:
            self._refuse_false_timeout()
        return super().__await__()

    def result(self) -> T:
        if self._last_in_time:
            self._refuse_false_timeout()
        return super().result()

    def exception(self) -> BaseException | None:
        if self._last_in_time:
            self._refuse_false_timeout()
        return super().exception()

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
            if self._holds():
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

    def _timer_fired(self, timer: object) -> None:
        """Is called before later signals reach the mailbox."""
        if timer is self._timer and not self._callbacks and self._has_signal():
            self._last_in_time = cast(Any, self._loop).delivered[self._signal]

    def _time_out(self) -> None:
        if not self.done():
            self._warn_if_unwatched()
            what = f"no signal {self._signal} came" if self._signal else "the condition did not hold"
            self.set_exception(WaitTimeout(f"{what} within {self._timeout} s"))

    def _warn_if_unwatched(self) -> None:
        if self._timer and not self._signal and not self._awaited:
            warn_here(
                "missing-await",
                f"flow.until times out even if its condition holds, because no code awaits it: {_REMEDY}",
            )

    def _refuse_false_timeout(self) -> None:
        """Is called when the code reads a timeout. It may have given the wait up, or another wait may have the signal."""
        copy: Any = self._loop
        if len(copy.mailbox[self._signal]) > copy.delivered[self._signal] - self._last_in_time:
            self._loop.refuse(
                f"flow.receive has timed out although signal {self._signal} came in time, because no code awaited it: "
                f"{_REMEDY}; to let this run go on, check flow.pending first, and receive the signal with a new call"
            )

    def _has_signal(self) -> bool:
        """Unlike flow.pending, it tells the host nothing."""
        return bool(getattr(self._loop, "mailbox", {}).get(self._signal))


def begin_race(futures: Sequence[asyncio.Future[Any]]) -> None:
    """Lets a wait whose signal has arrived beat a fired timer to its right. A run without the mark only gets a warning."""
    winner = next((index for index, future in enumerate(futures) if future.done()), 0)
    for index, future in enumerate(futures):
        if isinstance(future, Watch):
            future._awaited = True
            if index < winner and future._has_signal() and getattr(futures[winner], "_limit_ms", math.inf) != math.inf:
                if cast(Any, future._loop).adopts_from_level(8, _SIGNAL_WINS) and future._test():
                    winner = index
                    continue
                warn_here(
                    "signal-left-unread",
                    f"flow.first picks an expired timer, and leaves signal {future._signal} unread: check flow.pending",
                )
