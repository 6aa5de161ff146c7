"""JSON that never changes a value. The module json rounds numbers, and makes strings of other keys."""

from __future__ import annotations

import json
import math
from collections.abc import Callable
from contextlib import suppress
from decimal import Decimal
from typing import Any

from .float_digits import remember
from .loss_warnings import check_repeated_keys
from .to_plain import to_plain

_quote = json.encoder.encode_basestring

# Python refuses to parse or print a longer int by default, since the time for that is quadratic.
_MAX_INT_DIGITS = 4300
# A program may lower that limit, but not below this length.
_SAFE_INT_DIGITS = 640


class ExactFloat(float):
    """A number that was read, and that a float would round. It calculates as a float.

    str() returns all its digits, and the client writes them back.
    """

    digits: str

    def __repr__(self) -> str:
        return self.digits


class Written(str):
    """JSON, which write copies as it is."""

    __slots__ = ()


def from_json(text: str | bytes) -> Any:
    if not isinstance(text, str):
        text = text.decode(json.detect_encoding(text), "surrogatepass")
    decoder = _short_decoder if len(text) <= _SAFE_INT_DIGITS else _decoder
    if text and text[0] == "{" and text[-1] == "}":  # decode would search both ends for white space
        value, end = decoder.raw_decode(text)
        if end == len(text):
            return value
    return decoder.decode(text)


def write(value: Any, other: Callable[[Any], str] | None = None) -> str:
    """Raises TypeError or ValueError for a value that JSON cannot hold. other writes the types that JSON lacks."""
    try:
        return _encode(value, other)
    except RecursionError:
        raise ValueError("the value contains itself, or is nested too deeply") from None


def _parse_int(text: str) -> int | Decimal:
    if len(text) <= _SAFE_INT_DIGITS:
        return int(text)
    if len(text.lstrip("-")) <= _MAX_INT_DIGITS:
        with suppress(ValueError):  # the program has lowered the limit
            return int(text)
    return Decimal(text)


def _parse_float(text: str) -> float:
    number = float(text)
    with suppress(ArithmeticError):  # the exponent is too large even for a Decimal
        if repr(number) == text:
            return number
        if Decimal(repr(number)) == Decimal(text):
            remember(number, text)
            return number
    exact = ExactFloat(number)
    exact.digits = text
    return exact


_decoder = json.JSONDecoder(parse_int=_parse_int, parse_float=_parse_float)
_short_decoder = json.JSONDecoder(parse_float=_parse_float)


def _encode(value: Any, other: Callable[[Any], str] | None) -> str:
    kind = type(value)  # unlike isinstance, it does not call a workflow's guard
    if kind is str:
        return _quote(value)
    if kind is int or kind is Written:
        return str(value)
    # Loops, since a comprehension would halve the depth that fits on the stack.
    parts = []
    if isinstance(value, dict):
        if kind is not dict:
            check_repeated_keys(value)
        for key, item in value.items():
            if not isinstance(key, str):
                raise TypeError(f"the key {key!r} is not a str: JSON has no other keys, so convert it first")
            parts.append(f"{_quote(key)}:{_encode(item, other)}")
        return "{" + ",".join(parts) + "}"
    if isinstance(value, (list, tuple)):
        for item in value:
            parts.append(_encode(item, other))
        return "[" + ",".join(parts) + "]"
    return _encode_scalar(value, other)


def _encode_scalar(value: Any, other: Callable[[Any], str] | None) -> str:
    if isinstance(value, str):
        return _quote(value)
    if value is None:
        return "null"
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, int):
        return int.__repr__(value)  # not the name of an IntEnum
    if isinstance(value, ExactFloat):
        return value.digits
    if isinstance(value, (float, Decimal)):
        if not (math.isfinite(value) if isinstance(value, float) else value.is_finite()):
            raise ValueError(f"JSON has no number {value}: send None or a string")
        return float.__repr__(value) if isinstance(value, float) else str(value)
    return other(value) if other else _encode(to_plain(value), None)
