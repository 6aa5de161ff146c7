"""Warns programmers, and refuses their mistakes. docs/reference/warnings.md has the codes.

An Event, an operation or a policy is built before any client sees it, so its constructor cannot know the declaration.
Such a value keeps its mistake until a client or a worker meets it.
"""

from __future__ import annotations

import logging
import os
import weakref
from collections.abc import Hashable, Sequence
from functools import partial
from typing import Any, SupportsIndex

from ..runtime.interpreter import frame_at
from ..runtime.user_lines import place_of_frame, with_place
from .corrections import outside_workflow, refuse_strictly
from .declaration import UNDECLARED, Declaration, Following, Mistake, current
from .warning_codes import ERROR_FROM, Code

_MAX_WARNINGS = 1000

_warned: set[Hashable] = set()
# The mistakes of living values, by id. They are no attributes, because programs pass vars(value) to constructors.
# PyPy can reuse an id before it reports the value's death, so each entry also refers to its value.
_mistakes: dict[int, tuple[weakref.ref[object], Mistake]] = {}


def warn(code: Code, text: str, *args: object, once: Hashable = False, with_line: bool = False) -> None:
    """Logs a warning, or raises if it is a mistake under the current defaults.

    args:      The values for the placeholders of text, as in logging.
    once:      True logs each text only once. Any other key stands for all warnings with that key.
    with_line: The warning begins with the line of the application.
    """
    message = text % args if args else text
    if code in ERROR_FROM:
        refuse_mistake(code, message)
    if code in current().silence:
        return
    if once:
        key = message if once is True else once
        if key in _warned or len(_warned) >= _MAX_WARNINGS:
            return
        _warned.add(key)
    if with_line or not args:
        text = "%s"
        args = (_with_line(message) if with_line else message,)
    outside_workflow(logging.getLogger("edri").warning, f"{text} [{code}]", *args)


def warn_here(code: Code, text: str) -> None:
    """Warns once, and names the line of the application."""
    warn(code, text, once=True, with_line=True)


def refuse_mistake(code: Code, text: str) -> None:
    """Raises under the defaults that make the mistake an error. Under earlier defaults, it logs nothing."""
    declaration = current()
    if declaration.has(ERROR_FROM[code]):
        refuse_strictly(f"{text} [{code}]")
    elif not declaration.tolerated:
        declaration.tolerated = Mistake(code, _with_line(text))


def is_strict() -> bool:
    return os.environ.get("EDRI_STRICT_VALUES") == "1"


def keep_mistake(value: object, mistake: Mistake | None) -> None:
    if mistake and hasattr(value, "__dict__"):
        _mistakes[id(value)] = weakref.ref(value, partial(_forget_mistake, id(value))), mistake


def _forget_mistake(key: int, dead: weakref.ref[object]) -> None:
    if (entry := _mistakes.get(key)) and entry[0] is dead:
        _mistakes.pop(key, None)


def mistake_in(value: object) -> Mistake | None:
    entry = _mistakes.get(id(value))
    return entry[1] if entry and entry[0]() is value else None


def reduce_with_mistake(value: object, protocol: SupportsIndex) -> str | tuple[Any, ...]:
    """Is the __reduce_ex__ of a class whose copies and pickles keep their mistakes."""
    if mistake := mistake_in(value):
        return _new_with_mistake, (type(value), mistake), vars(value)
    return object.__reduce_ex__(value, protocol)


def _new_with_mistake(cls: type[object], mistake: Mistake) -> object:
    value = object.__new__(cls)
    keep_mistake(value, mistake)
    return value


def meet(value: object) -> None:
    """Refuses a value that was built with a mistake, if the current defaults say so."""
    if _mistakes and (mistake := mistake_in(value)):
        declaration = current()
        declaration.tolerated = declaration.tolerated or mistake  # it names its line already
        refuse_mistake(*mistake)


def declaration_of(owner: object, defaults: str | None, silence: Sequence[str]) -> Declaration:
    """Returns the declaration of a new client or App, which also applies to the other options of its constructor."""
    declaration = Declaration(defaults, silence)
    UNDECLARED.silence |= declaration.silence  # for the values that code builds outside any client or worker
    with Following(declaration):
        meet(owner)
    return declaration


def _with_line(text: str) -> str:
    return with_place(place_of_frame(frame_at()), text)
