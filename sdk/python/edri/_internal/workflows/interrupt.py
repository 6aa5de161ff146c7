"""Ends workflow code that is stuck.

An exception at a random point could leave a lock held that other threads need, such as that of a log handler. So the
guard raises it when the application's code next makes a call. Only code that goes on after that is stopped by force.
"""

from __future__ import annotations

import threading
from asyncio.events import _get_running_loop
from contextlib import suppress
from types import FrameType
from typing import Any

from ..runtime.interpreter import caller_of, frame_of_thread, function_of
from ..runtime.user_lines import is_in_observer, is_in_runtime
from .loop import Loop
from .turns import Dropped

_FORCE_SECONDS = 1
_UNLOCKS = ("release", "__exit__")

stuck: set[Loop] = set()
"""The copies whose code is to end, and has not ended yet."""


def raise_if_stuck(frame: FrameType, event: str, function: Any) -> None:
    """Takes the arguments of a profile function."""
    if event not in ("call", "c_call") or _get_running_loop() not in stuck:
        return
    caller, name = (caller_of(frame), function_of(frame)) if event == "call" else (frame, function.__name__)
    if caller and name not in _UNLOCKS and not is_in_runtime(caller) and not is_in_observer(caller):
        raise Dropped


def interrupt(copy: Loop, ended: threading.Event) -> None:
    """Returns when the code has ended, which a call in C may prevent for ever."""
    stuck.add(copy)
    while not ended.wait(_FORCE_SECONDS):
        thread = copy.thread
        frame = frame_of_thread(thread)
        if frame is None:
            break
        if not is_in_observer(frame) and not ended.is_set():
            _raise_in(thread)
    stuck.discard(copy)


def _raise_in(thread: int) -> None:
    """Raises Dropped in a thread, as soon as it runs Python code."""
    with suppress(ImportError, AttributeError, Dropped):  # not each Python has this function
        import ctypes

        raise_in = ctypes.pythonapi.PyThreadState_SetAsyncExc
        raise_in(ctypes.c_ulong(thread), ctypes.py_object(Dropped))
        # Until some thread has got such an exception, Python 3.11 spins in each thread with a profile function.
        # The stuck thread may never get it, so this thread takes one too.
        if raise_in(ctypes.c_ulong(threading.get_ident()), ctypes.py_object(Dropped)):
            while True:
                pass
