"""Notices workflow code that is valid Python, but lacks an await or a raise."""

from __future__ import annotations

from asyncio.events import _get_running_loop
from types import FrameType

from ..runtime.interpreter import caller_of_sdk, frame_at, function_of
from ..runtime.interpreter_bytecode import use_of_result
from ..runtime.user_lines import is_in_runtime
from ..warnings.warn import warn_here
from .turns import TurnLoop

_MISTAKES = {
    "discarded": "{} does not wait by itself: add await or get(), or remove the call",
    "tested": "{} returns a future, which is always true: add await or get() to test its result",
    "formatted": "{} returns a future: add await or get() to put its result into a string",
}


def check_wait(call: str) -> None:
    """Pauses the run if the application discards the future of its current call, or takes it for the result."""
    frame = caller_of_sdk()
    if use := use_of_result(frame):
        _refuse(frame, _MISTAKES[use].format(call))


def check_work(call: str) -> None:
    """Is check_wait for work that has its effect even if no code waits for it."""
    frame = caller_of_sdk()
    if (use := use_of_result(frame)) and use != "discarded":
        _refuse(frame, _MISTAKES[use].format(call))


def check_raised(exception: str) -> None:
    """Pauses the run if the application discards the exception that it is creating."""
    frame = caller_of_sdk()
    if use_of_result(frame) == "discarded":
        _refuse(frame, f"{exception} has no effect without raise: add it")


def warn_of_missing_await(mistake: str, more: str = "") -> None:
    """Is called by a method of a future. It only warns, since code may test a variable that holds a future or None."""
    caller = frame_at(2)
    if not is_in_runtime(caller):
        warn_here("missing-await", f"in {function_of(caller)}, {mistake}: use await or get() for its result{more}")


def _refuse(frame: FrameType, message: str) -> None:
    loop = _get_running_loop()
    if isinstance(loop, TurnLoop) and not is_in_runtime(frame):
        loop.refuse(message)
