"""Runs workflow code that is not async. It has a thread, which runs only while the loop's thread waits for it."""

from __future__ import annotations

import contextvars
import sys
import threading
from collections.abc import Awaitable, Callable
from queue import SimpleQueue
from types import FrameType
from typing import TYPE_CHECKING, Any, TypeVar, cast

if TYPE_CHECKING:
    from ._loop import Loop

T = TypeVar("T")

_own = threading.local()


class _Baton:
    def __init__(self) -> None:
        self.to_loop: SimpleQueue[tuple[Awaitable[Any] | None, Any, BaseException | None]] = SimpleQueue()
        """What the code waits for, or else its result or its exception."""
        self.to_code: SimpleQueue[tuple[Any, BaseException | None]] = SimpleQueue()
        self.frame: FrameType | None = None
        """Where the code waits."""


def waiting_frame(frame: FrameType) -> FrameType | None:
    """If the frame is of call_on_thread, it returns the innermost frame of the thread."""
    baton: _Baton | None = frame.f_locals.get("baton") if frame.f_code is call_on_thread.__code__ else None
    return baton.frame if baton else None


def block_on(awaitable: Callable[[], Awaitable[T]]) -> T:
    baton: _Baton | None = getattr(_own, "baton", None)
    if baton is None:
        raise RuntimeError("get() works only in a workflow that is not async: use await")
    baton.frame = sys._getframe(1)
    baton.to_loop.put((awaitable(), None, None))
    value, error = baton.to_code.get()
    baton.frame = None
    if error is not None:
        raise error
    return cast(T, value)


async def call_on_thread(loop: Loop, prepare: Callable[[], None], function: Callable[[], T]) -> T:
    baton = _Baton()

    def main() -> None:
        _own.baton, loop.thread = baton, threading.get_ident()
        try:
            prepare()
            baton.to_loop.put((None, function(), None))
        except BaseException as error:  # noqa: BLE001
            baton.to_loop.put((None, None, error))

    thread = threading.Thread(target=contextvars.copy_context().run, args=[main], name="edri-run", daemon=True)
    thread.start()
    while True:
        awaitable, value, error = baton.to_loop.get()
        loop.thread = threading.get_ident()
        if error is not None:
            raise error
        if awaitable is None:
            return cast(T, value)
        try:
            value = await awaitable
        except BaseException as raised:  # noqa: BLE001
            error = raised
        loop.thread = thread.ident or 0
        baton.to_code.put((value, error))
