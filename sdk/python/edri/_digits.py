"""Remembers that a float was read as 2.50, so that it can still become Decimal("2.50").

JSON is parsed before its annotation is known. Without an annotation the number must be a plain float, which takes
neither an attribute nor a weak reference. So a table keeps the digits while anything else refers to the float.
"""

from __future__ import annotations

import sys

_LEAST_LIMIT = 1024

_read: dict[int, tuple[float, str]] = {}  # by id, which is unique while the table keeps the float
_limit = _LEAST_LIMIT


def remember(number: float, digits: str) -> None:
    global _limit
    _read[id(number)] = number, digits
    if len(_read) > _limit:
        for key, entry in _read.copy().items():
            if sys.getrefcount(entry[0]) <= 2:  # the entry and the argument
                _read.pop(key, None)
        _limit = _LEAST_LIMIT + 2 * len(_read)


def digits_of(number: object) -> str:
    entry = _read.get(id(number))
    return entry[1] if entry else str(number)
