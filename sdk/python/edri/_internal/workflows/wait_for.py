"""Makes asyncio.wait_for of Python 3.9 to 3.11 act in a workflow as it does from 3.12 on.

The old function starts a task, and the new function awaits the coroutine itself. They order commands differently, and
the old function loses the result of a canceled step. The old function does only this:

    waiter = loop.create_future()
    loop.call_later(timeout, release, waiter)
    fut = ensure_future(fut)
    await waiter
    return fut.result()

So the loop gives it a waiter that runs the coroutine, and a plain future instead of a task.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Generator
from types import FrameType
from typing import Any, cast

from ..runtime.interpreter import locals_of
from .futures import Future, Task


def is_timeout(callback: object) -> bool:
    """Reports whether a timer's callback is that of wait_for or asyncio.timeout."""
    return callback is Waiter.expire or getattr(callback, "__module__", "") == "asyncio.timeouts"


class Waiter(Future[None]):
    caller: FrameType
    """The frame of wait_for."""
    coroutine: Awaitable[Any] | None = None
    _expired = False

    def __await__(self) -> Generator[Any, None, None]:
        return self._wait(locals_of(self.caller)["fut"]).__await__()

    def expire(self) -> None:
        self._expired = True
        self._task.cancel()

    async def _wait(self, outcome: asyncio.Future[Any]) -> None:
        del self.caller
        self._task = task = cast("Task[Any]", asyncio.current_task())
        level = task.cancelling()
        try:
            if self.coroutine is None:
                await outcome
            else:
                outcome.set_result(await self.coroutine)
        except asyncio.CancelledError as canceled:
            outcome.cancel()
            expired, self._expired = self._expired, False
            if expired and task.uncancel() <= level:
                raise asyncio.TimeoutError from canceled
            raise
        finally:
            if self._expired:
                task.uncancel()
