"""Lets a replay repeat how an earlier SDK has changed a value, since the history follows from the changed value."""

from __future__ import annotations

from asyncio.events import _get_running_loop, _set_running_loop
from collections.abc import Callable
from contextvars import ContextVar
from typing import Any, TypeVar

T = TypeVar("T")

MARK = "edri.values"
"""The version mark from which on a run's values are corrected."""

_earlier = ContextVar("edri.earlier_rules", default=False)


def corrects(*, guess: bool = False) -> bool:
    """Call it only if the earlier SDK would act otherwise. It is false in a turn that the earlier SDK has played.

    guess: the earlier SDK would guess a union's member. Only a run with earlier rules repeats that. In another
    run, a deploy may have added the member.
    """
    copy: Any = _get_running_loop()
    if not hasattr(copy, "corrects_values") or copy.corrects_values or not copy.is_playing():
        return True
    if copy.turn.get("replay") and MARK not in copy.turn.get("marks", ()):
        return guess and bool(copy.start.get("rules"))
    copy.corrects_values = True
    copy.do({"op": "version", "name": MARK, "is": 1, "min": 0, "max": 1})
    return True


def has_earlier_rules() -> bool:
    """Reports whether the caller works for a run that began below feature level 5."""
    copy: Any = _get_running_loop()
    return not copy.start.get("rules") if hasattr(copy, "corrects_values") else _earlier.get()


def with_rules(earlier: bool, function: Callable[..., T], *args: Any) -> T:
    """Sets has_earlier_rules for a call outside workflow code."""
    token = _earlier.set(earlier)
    try:
        return function(*args)
    finally:
        _earlier.reset(token)


def outside_workflow(function: Callable[..., T], *args: Any) -> T:
    """Makes a trial. A constructor that it calls cannot change the run, as by drawing a random number."""
    loop = _get_running_loop()
    _set_running_loop(None)
    try:
        return function(*args)
    finally:
        _set_running_loop(loop)
