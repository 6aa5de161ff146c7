"""Calls a function from workflow code as if no workflow were running."""

from __future__ import annotations

from asyncio.events import _get_running_loop, _set_running_loop
from collections.abc import Callable
from typing import Any, TypeVar

T = TypeVar("T")


def outside_workflow(function: Callable[..., T], *args: Any) -> T:
    """Calls a function so that it cannot change the run, as by drawing a random number."""
    loop = _get_running_loop()
    _set_running_loop(None)
    try:
        return function(*args)
    finally:
        _set_running_loop(loop)
