"""Remembers that a float was read as 2.50, so that it can still become Decimal("2.50").

JSON is parsed before its annotation is known. Without an annotation the number must be a plain float, which takes
neither an attribute nor a weak reference. So a table keeps the digits while anything else refers to the float.
"""

from __future__ import annotations

from ..runtime.interpreter import COUNTS_REFERENCES, is_only_in

_LEAST_LIMIT = 1024
_KEPT_WITHOUT_COUNTS = 250_000  # more numbers than fit into one value

_read: dict[int, tuple[float, str]] = {}  # by id, which is unique while the table keeps the float
_limit = _LEAST_LIMIT


def remember(number: float, digits: str) -> None:
    global _limit
    _read.pop(id(number), None)  # on PyPy, equal floats have one id, which must now count as new
    _read[id(number)] = number, digits
    if len(_read) > _limit:
        for key in _unneeded():
            _read.pop(key, None)
        _limit = _LEAST_LIMIT + 2 * len(_read)


def _unneeded() -> list[int]:
    if COUNTS_REFERENCES:
        return [key for key, entry in _read.copy().items() if is_only_in(entry, 0)]
    return list(_read.copy())[:-_KEPT_WITHOUT_COUNTS]


def digits_of(number: object) -> str:
    entry = _read.get(id(number))
    return entry[1] if entry else str(number)
