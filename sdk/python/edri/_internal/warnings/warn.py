"""Warns programmers. docs/reference/warnings.md has the codes."""

from __future__ import annotations

import logging
from collections.abc import Hashable

from ..runtime.interpreter import frame_at
from ..runtime.outside_workflow import outside_workflow
from ..runtime.user_lines import place_of_frame, with_place
from .scope import current_scope
from .warning_codes import Code

_MAX_WARNINGS = 1000

_warned: set[Hashable] = set()


def warn(code: Code, text: str, *args: object, once: Hashable = False, with_line: bool = False) -> None:
    """Logs a warning, unless the current scope silences its code.

    args:      The values for the placeholders of text, as in logging.
    once:      True logs each text only once. Any other key stands for all warnings with that key.
    with_line: The warning begins with the line of the application.
    """
    if code in current_scope().silence:
        return
    message = text % args if args else text
    if once:
        key = message if once is True else once
        if key in _warned or len(_warned) >= _MAX_WARNINGS:
            return
        _warned.add(key)
    if with_line or not args:
        text = "%s"
        args = (with_place(place_of_frame(frame_at()), message) if with_line else message,)
    outside_workflow(logging.getLogger("edri").warning, f"{text} [{code}]", *args)


def warn_here(code: Code, text: str) -> None:
    """Warns once, and names the line of the application."""
    warn(code, text, once=True, with_line=True)
