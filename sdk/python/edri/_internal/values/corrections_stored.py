"""Lets a replay repeat how an earlier SDK has changed a value, since the history follows from the changed value."""

from __future__ import annotations

from asyncio.events import _get_running_loop
from collections.abc import Callable
from contextvars import ContextVar
from typing import Any, TypeVar

T = TypeVar("T")

MARK = "edri.values"
"""The version mark from which on a run's values are corrected."""
_REFUSING = 1
"""The version of the mark in a run whose SDK has refused most lossy values. Its code may have caught that."""
_WARNING = 2

_earlier = ContextVar("edri.earlier_rules", default=False)


def corrects(*, guess: bool = False) -> bool:
    """Call it only if the earlier SDK would act otherwise. It is false in a turn that the earlier SDK has played.

    guess: the earlier SDK would guess a union's member. Only a run with earlier rules repeats that. In another
    run, a deploy may have added the member.
    """
    copy: Any = _get_running_loop()
    if not hasattr(copy, "values_mark") or copy.values_mark or not copy.is_playing():
        return True
    if copy.turn.get("replay") and MARK not in copy.turn.get("marks", ()):
        return guess and bool(copy.start.get("rules"))
    copy.values_mark = copy.turn.get("marks", {}).get(MARK, _WARNING)
    copy.do({"op": "version", "name": MARK, "is": copy.values_mark, "min": 0, "max": _WARNING})
    return True


def replays_refusals() -> bool:
    """Reports whether the caller is the code of a run that keeps the refusals of an earlier SDK."""
    copy: Any = _get_running_loop()
    if not hasattr(copy, "values_mark") or not copy.is_playing():
        return False
    return bool((copy.values_mark or copy.turn.get("marks", {}).get(MARK)) == _REFUSING)


def is_workflow_code() -> bool:
    return hasattr(_get_running_loop(), "values_mark")


def is_code_of_older_run() -> bool:
    """Reports whether the caller is workflow code, and its run has older rules."""
    return bool(getattr(_get_running_loop(), "is_older_run", False))


def has_earlier_rules() -> bool:
    """Reports whether the caller works for a run that began below feature level 5."""
    copy: Any = _get_running_loop()
    return not copy.start.get("rules") if hasattr(copy, "values_mark") else _earlier.get()


def with_rules(earlier: bool, function: Callable[..., T], *args: Any) -> T:
    """Sets has_earlier_rules for a call outside workflow code."""
    token = _earlier.set(earlier)
    try:
        return function(*args)
    finally:
        _earlier.reset(token)
