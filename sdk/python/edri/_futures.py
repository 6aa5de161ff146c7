"""What workflow code waits for.

asyncio keeps futures in sets. So their hashes are numbers that are equal in each replay, on each version of Python.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Coroutine
from typing import TYPE_CHECKING, Any, TypeVar, Union

from ._baton import block_on
from ._failure import decode_failure
from ._values import Message

if TYPE_CHECKING:
    from ._loop import Loop

T = TypeVar("T")

Command = Union[Message, str]
"""A command, or its JSON. Frequent commands are written as text, since the guard slows each call of the encoder."""


class WaitTimeout(*{asyncio.TimeoutError: 0, TimeoutError: 0}):  # type: ignore[misc]
    """Has both bases, which are two classes before Python 3.11."""


class Future(asyncio.Future[T]):
    """An asyncio.Future of a workflow. Await it, or call get in a workflow that is not async."""

    _loop: Loop
    _number = 0

    def __hash__(self) -> int:
        if not self._number:  # late, since the versions of asyncio create different numbers of private futures
            self._loop.hashed += 1
            self._number = self._loop.hashed
        return self._number

    def get(self, timeout: float | None = None) -> T:
        """Waits for the result. After the timeout it cancels the future, as asyncio.wait_for does."""
        return block_on(lambda: self if timeout is None else asyncio.wait_for(self, timeout))


class Task(asyncio.Task[T]):
    """An asyncio.Task of a workflow."""

    _loop: Loop
    _fut_waiter: asyncio.Future[Any] | None
    _canceler: Task[Any] | None = None
    """The task that was canceled while it waited for this task."""
    _cancels = 0
    _level: tuple[object, int] = None, 0
    """The last wait that was canceled, and how many cancels the task had before."""

    def __init__(self, coroutine: Coroutine[Any, Any, T], loop: Loop, number: int, **options: Any) -> None:
        self._number = number
        super().__init__(coroutine, loop=loop, **options)
        self._log_destroy_pending = False

    def __hash__(self) -> int:
        return self._number

    def get(self, timeout: float | None = None) -> T:
        """See Future.get."""
        return block_on(lambda: self if timeout is None else asyncio.wait_for(self, timeout))

    def cancel(self, msg: Any = None) -> bool:
        if self._level[0] is not self._fut_waiter:
            self._level = self._fut_waiter, self._cancels
        self._cancels += 1
        return self._cancel(msg)

    def cancelling(self) -> int:
        return self._cancels

    def uncancel(self) -> int:
        """A timeout or a group takes its cancel back. Then the next wait is no longer owed that cancel."""
        self._cancels = max(0, self._cancels - 1)
        if self._cancels <= self._level[1]:
            self._loop.owing.pop(self, None)
        return self._cancels

    def _cancel(self, msg: Any = None) -> bool:
        if isinstance(self._fut_waiter, (Task, Operation)):
            self._fut_waiter._canceler = self
        self._level = self._fut_waiter, self._level[1]
        return super().cancel(msg)


class Operation(Future[T]):
    """A step, timer, request, event or child. A step or a child reports its end, also after a cancel."""

    _canceler: Task[Any] | None = None

    def __init__(self, loop: Loop, command: Command, decode: Callable[[Any], T], reports: bool = False) -> None:
        super().__init__(loop=loop)
        self._decode, self._reports, self._asked = decode, reports, False
        self._number = loop.begin(command, self._settle)

    def cancel(self, msg: Any = None) -> bool:
        if self.done():
            return False
        if not self._asked:
            self._loop.cancel_operation(self._number, forget=not self._reports)
            self._asked = True
        return self._reports or super().cancel(msg)

    def _withdraw(self) -> bool:
        """Cancels the operation if the host has not heard of it."""
        return self._loop.withdraw(self._number) and super().cancel()

    def _settle(self, news: Message) -> None:
        error = news.get("error")
        if self._asked and error and error["type"] == "edri.canceled":
            super().cancel()
            return
        self._loop.pass_cancel_on(self)
        try:
            if error:
                raise decode_failure(error)
            self.set_result(self._decode(news.get("value")))
        except Exception as failure:  # noqa: BLE001
            self.set_exception(failure)


class Sending(Operation[T]):
    """A start, a signal or a delayed event. Nothing takes it back, so a cancel reaches the next wait."""

    def cancel(self, msg: Any = None) -> bool:
        return not self.done()


class Watch(Future[T]):
    """Waits for a condition. The loop tests it whenever all code waits, and only while some code waits for it.

    So the loser of a race takes no signal.
    """

    def __init__(
        self, loop: Loop, holds: Callable[[], object], take: Callable[[], T], timeout: float | None, signal: str = ""
    ) -> None:
        loop.check_playing()
        super().__init__(loop=loop)
        loop.watched += 1
        self._number, self._signal = loop.watched, signal
        self._holds, self._take, self._timeout = holds, take, timeout
        self._timer: asyncio.TimerHandle | None = None
        if timeout is not None and not holds():
            self._set_timer()

    def add_done_callback(self, fn: Callable[[Any], object], /, *, context: Any = None) -> None:
        self._loop.watches[self._number] = self
        super().add_done_callback(fn, context=context)

    def cancel(self, msg: Any = None) -> bool:
        if self._timer:
            self._timer.cancel()
        return super().cancel(msg)

    def _is_awaited(self) -> bool:
        return not self.done() and bool(self._callbacks)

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
        return self.done()

    def _set_timer(self) -> None:
        if self._timeout is not None and self._timeout > 0:
            self._timer = self._loop.call_later(self._timeout, Watch._time_out, self)
        else:
            self._time_out()

    def _time_out(self) -> None:
        if not self.done():
            what = f"no signal {self._signal} came" if self._signal else "the condition did not hold"
            self.set_exception(WaitTimeout(f"{what} within {self._timeout} s"))
