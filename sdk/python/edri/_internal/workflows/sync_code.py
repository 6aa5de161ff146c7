"""Runs workflow code that is not async. It has a thread, which runs only while the loop's thread waits for it."""

from __future__ import annotations

import contextvars
import threading
from collections.abc import Awaitable, Callable
from queue import SimpleQueue
from types import FrameType
from typing import Any, TypeVar, cast

from ..runtime.interpreter import frame_at
from .turns import TurnLoop

T = TypeVar("T")

_own = threading.local()


class _Handoff:
    def __init__(self) -> None:
        self.to_loop: SimpleQueue[tuple[Awaitable[Any] | None, Any, BaseException | None]] = SimpleQueue()
        """What the code waits for, or else its result or its exception."""
        self.to_code: SimpleQueue[tuple[Any, BaseException | None]] = SimpleQueue()
        self.frame: FrameType | None = None
        """Where the code waits. runtime/interpreter.py finds it through the variable handoff of call_on_thread."""


def block_on(awaitable: Callable[[], Awaitable[T]]) -> T:
    handoff: _Handoff | None = getattr(_own, "handoff", None)
    if handoff is None:
        raise RuntimeError("get() works only in a workflow that is not async: use await")
    handoff.frame = frame_at(1)
    handoff.to_loop.put((awaitable(), None, None))
    value, error = handoff.to_code.get()
    handoff.frame = None
    if error is not None:
        raise error
    return cast(T, value)


async def call_on_thread(loop: TurnLoop, prepare: Callable[[], None], function: Callable[[], T]) -> T:
    handoff = _Handoff()

    def main() -> None:
        _own.handoff, loop.thread = handoff, threading.get_ident()
        try:
            prepare()
            handoff.to_loop.put((None, function(), None))
        except BaseException as error:  # noqa: BLE001
            handoff.to_loop.put((None, None, error))

    thread = threading.Thread(target=contextvars.copy_context().run, args=[main], name="edri-run", daemon=True)
    thread.start()
    while True:
        awaitable, value, error = handoff.to_loop.get()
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
        handoff.to_code.put((value, error))
