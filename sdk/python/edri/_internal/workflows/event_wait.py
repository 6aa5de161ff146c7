"""The wait for an event."""

from __future__ import annotations

import asyncio
from typing import Any

from ..._reader import decode_structured
from ..._values import Message, Recorded
from ..values.duration import Seconds, in_seconds
from .futures import Operation, TaskLoop, WaitTimeout


class EventWait(Operation[Recorded]):
    """With a timeout it has a timer too. The first of the two to end cancels the other."""

    def __init__(self, loop: TaskLoop, command: Message, timeout: Seconds | None) -> None:
        super().__init__(loop, command, decode_structured)
        self._timer: asyncio.TimerHandle | None = None
        if timeout is not None:
            error = WaitTimeout(f"no event {command['name']} came within {timeout} s")
            self._timer = loop.call_later(in_seconds(timeout), EventWait.set_exception, self, error)

    def set_exception(self, exception: type | BaseException, /) -> None:
        if self._number in self._loop.operations:
            self._loop.cancel_operation(self._number, forget=True)
        super().set_exception(exception)

    def cancel(self, msg: Any = None) -> bool:
        if self._timer:
            self._timer.cancel()
        return super().cancel(msg)

    def _settle(self, news: Message) -> None:
        if self._timer:
            self._timer.cancel()
        super()._settle(news)
