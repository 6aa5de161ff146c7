"""Checks that keep workflow code from taking a wrong path in silence."""

from __future__ import annotations

import inspect
from asyncio.events import _get_running_loop
from collections.abc import Callable

from ..operations.failures import describe
from .futures import Operation
from .loop import Loop
from .waits import Watch

_MAX_REPORTS = 100
_MAX_REPORT_CHARACTERS = 1000


def report_undecoded(message: str) -> None:
    """Tells the host of a value that workflow code cannot decode. It pauses the run if earlier code could."""
    loop = _get_running_loop()
    if isinstance(loop, Loop) and loop.is_playing() and len(loop.undecoded) < _MAX_REPORTS:
        of = next((kind for kind in ("signal", "update") if message.startswith(f"input of {kind} ")), "")
        loop.undecoded.append({"of": of, "message": describe(message[:_MAX_REPORT_CHARACTERS])})


def condition_holds(loop: Loop, condition: Callable[[], object]) -> object:
    """Refuses a condition that waits: its coroutine or future would count as true."""
    value = condition()
    if value is True or value is False:
        return value
    if inspect.iscoroutine(value):
        value.close()
    elif not isinstance(value, (Operation, Watch)):
        return value
    if loop.adopts("edri.until"):
        raise TypeError("the condition of flow.until cannot wait: make it a plain function that returns a bool")
    return True
