"""Turns decoded JSON into the type that an annotation names. to_plain.py goes the other way.

An annotation is compiled into a function once. Unknown fields are ignored, so a producer may add some.
"""

from __future__ import annotations

import base64
import re
from collections.abc import Callable
from contextlib import suppress
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from enum import Enum
from functools import cache, lru_cache
from typing import Any, Literal
from uuid import UUID

from .corrections_stored import corrects
from .exact_json import write
from .float_digits import digits_of
from .loss_warnings import has_schema
from .pydantic_aliases import has_renamed_fields, rename_fields
from .refusals import Mismatch, refuse
from .set_order import members_of
from .to_plain import is_model, to_plain
from .type_hints import (
    MAPPINGS,
    SEQUENCES,
    SETS,
    UNIONS,
    Field,
    fields,
    has_fields,
    hints,
    is_row,
    late_fields,
    scalar_base,
    split,
)
from .unions import Convert, union

__all__ = ["Mismatch", "from_plain", "hints", "to_plain"]


def from_plain(value: Any, hint: Any) -> Any:
    """Raises ValueError if the value does not fit, and TypeError for an annotation without a JSON form."""
    return value if hint is Any else converter(hint)(value)


def converter(hint: Any) -> Convert:
    try:
        hash(hint)
    except TypeError:
        return _compile.__wrapped__(hint)
    return _compile(hint)


@lru_cache(maxsize=4096)
def _compile(hint: Any) -> Convert:
    cls, args = split(hint)
    if cls is Any:
        return lambda value: value
    if cls in _SCALARS:
        return _checked(*_SCALARS[cls])
    if cls in UNIONS:
        return union(args, converter)
    if cls is Literal:
        return _literal(args)
    if cls is tuple and args and args[-1] is not ...:
        return _row([Field("", arg, True) for arg in args], lambda *items: items)
    if cls in SEQUENCES or cls in SETS:
        make = cls if cls in (tuple, frozenset) else set if cls in SETS else list
        return _array(args[0] if args else Any, make)
    if cls in MAPPINGS:
        return _mapping(*(args or (Any, Any)))
    if is_model(cls):
        return _checked(cls.__name__, (object,), _model(cls))
    if isinstance(cls, type) and issubclass(cls, Enum):
        return _checked("a member of " + cls.__name__, (object,), lambda value: _member(cls, value))
    if has_fields(cls):
        return _row(fields(cls, args), cls) if is_row(cls) else _object(cls, fields(cls, args), late_fields(cls, args))
    if base := scalar_base(cls):
        wanted, takes, plain = _SCALARS[base]
        return _checked(wanted, takes, lambda value: cls(plain(value)))
    raise TypeError(f"JSON has no form for {hint!r}: use a dataclass, a Pydantic model or a plain type")


def _mismatch(wanted: str, value: Any) -> Mismatch:
    return Mismatch(f"must be {wanted}, and is {value!r:.80}")


def _at(place: object, convert: Convert, value: Any) -> Any:
    try:
        return convert(value)
    except Mismatch as error:
        error.path = f"/{place}{error.path}"
        raise


def _checked(wanted: str, takes: tuple[type, ...], make: Convert) -> Convert:
    def convert(value: Any) -> Any:
        if not isinstance(value, takes) or (isinstance(value, bool) and int in takes):
            raise _mismatch(wanted, value)
        try:
            return make(value)
        except (ValueError, ArithmeticError) as error:
            raise Mismatch(f"must be {wanted}: {error}") from None

    return convert


def _whole(number: float) -> int:
    exact = number if isinstance(number, int) else Decimal(str(number))
    if exact != int(number):
        raise ValueError(f"{number} has a fraction, or more digits than a float")
    return int(number)


def _decimal(value: Any) -> Decimal:
    digits = digits_of(value)
    return Decimal(digits if digits == str(value) or corrects() else str(value))


def _iso(text: str) -> str:
    """Before Python 3.11, fromisoformat takes no Z, and fractions only of three or six digits."""
    return re.sub(r"\.(\d+)", lambda m: f".{m[1][:6]:0<6}", text.upper().replace("Z", "+00:00"))


def _duration(seconds: Any) -> timedelta:
    _refuse_nanoseconds(seconds)
    return timedelta(seconds=float(seconds))


def _refuse_nanoseconds(number: Any) -> None:
    """Refuses an integer that, as nanoseconds, would be whole milliseconds or at least a second. Python writes floats."""
    if type(number) is int and number != 0 and (number % 10**6 == 0 or abs(number) >= 10**9):
        refuse(
            f"{number} would be read as seconds, but looks like the nanoseconds of a Go time.Duration: "
            "send seconds, or annotate the value as int and convert it in your code"
        )


def _check_durations(plain: Any, value: Any) -> None:
    """Pydantic also reads a number as seconds."""
    if getattr(type(value), "__pydantic_root_model__", False):
        value = value.root
    if isinstance(value, timedelta):
        _refuse_nanoseconds(plain)
    elif isinstance(plain, list) and isinstance(value, (list, tuple)):
        for pair in zip(plain, value):
            _check_durations(*pair)
    elif isinstance(plain, dict):
        for name, member in members_of(plain, value).items():
            _check_durations(plain[name], member)


_NUMBERS = (int, float, Decimal)
_SCALARS: dict[Any, tuple[str, tuple[type, ...], Convert]] = {
    type(None): ("null", (type(None),), lambda value: value),
    bool: ("true or false", (bool,), bool),
    str: ("a string", (str,), str),
    int: ("an integer", _NUMBERS, _whole),
    float: ("a number", _NUMBERS, float),
    Decimal: ("a decimal number", (str, *_NUMBERS), _decimal),
    bytes: ("base64", (str, bytes), lambda v: v if isinstance(v, bytes) else base64.b64decode(v, validate=True)),
    UUID: ("a UUID", (str,), UUID),
    datetime: ("a time in RFC 3339", (str,), lambda text: datetime.fromisoformat(_iso(text))),
    date: ("a date", (str,), date.fromisoformat),
    time: ("a time of day", (str,), lambda text: time.fromisoformat(_iso(text))),
    timedelta: ("a number of seconds", _NUMBERS, _duration),
}


def _member(cls: type[Enum], value: Any) -> Enum:
    for member in () if isinstance(value, int) else cls:  # its value may be a tuple or a Decimal
        if to_plain(member, True) == value:
            return member
    return cls(value)


def _literal(choices: tuple[Any, ...]) -> Convert:
    def convert(value: Any) -> Any:
        for choice in choices:
            plain = to_plain(choice, True)
            if plain == value and isinstance(plain, bool) == isinstance(value, bool):
                return choice
        raise _mismatch(" or ".join(map(repr, choices)), value)

    return convert


def _model(cls: Any) -> Convert:
    renames = cache(lambda: has_renamed_fields(cls, set()))

    def convert(value: Any) -> Any:
        if renames():
            renamed = rename_fields(value, cls)
            value = renamed if renamed != value and corrects() else value
        model = cls.model_validate_json(write(value))
        if has_schema(cls, "timedelta"):
            _check_durations(value, model)
        return model

    return convert


def _array(item: Any, make: Convert) -> Convert:
    each = cache(lambda: converter(item))  # an alias may contain itself

    def convert(value: Any) -> Any:
        if not isinstance(value, list):
            raise _mismatch("an array", value)
        one = each()
        return make([_at(i, one, item) for i, item in enumerate(value)])

    return convert


def _row(columns: list[Field], make: Callable[..., Any]) -> Convert:
    converters = cache(lambda: [converter(column.hint) for column in columns])
    least = sum(column.required for column in columns)

    def convert(value: Any) -> Any:
        if not isinstance(value, list) or not least <= len(value) <= len(columns):
            raise _mismatch(f"an array of {len(columns)} items", value)
        return make(*(_at(i, one, item) for i, (one, item) in enumerate(zip(converters(), value))))

    return convert


def _mapping(key: Any, item: Any) -> Convert:
    name, each = converter(key), cache(lambda: converter(item))

    def convert_key(text: str) -> Any:
        try:
            return name(text)
        except Mismatch:
            with suppress(ValueError):
                return name(int(text))
            raise

    def convert(value: Any) -> Any:
        if not isinstance(value, dict):
            raise _mismatch("an object", value)
        one = each()
        return {_at(k, convert_key, k): _at(k, one, v) for k, v in value.items()}

    return convert


def _object(cls: type, members: list[Field], late: list[Field]) -> Convert:
    # The fields are compiled at the first use, since a class may contain itself.
    converters = cache(lambda: [(field.name, converter(field.hint), field.required) for field in members])

    def convert(value: Any) -> Any:
        value = {} if value is None and not any(field.required for field in members) else value
        if not isinstance(value, dict):
            raise _mismatch(f"an object for {cls.__name__}", value)
        given = {}
        for name, one, required in converters():
            if name in value:
                given[name] = _at(name, one, value[name])
            elif required:
                raise Mismatch(f"lacks the field {name!r} of {cls.__name__}")
        try:
            instance = cls(**given)
        except ValueError as error:  # from __post_init__
            raise Mismatch(f"is no {cls.__name__}: {error}") from error
        for field in late:
            if field.name in value:
                _set_late(instance, field, value[field.name])
        return instance

    return convert


def _set_late(instance: Any, field: Field, value: Any) -> None:
    """Sets a field with init=False, unless the constructor has given it that value."""
    with suppress(AttributeError, TypeError, ValueError):
        if write(to_plain(getattr(instance, field.name), True)) == write(value):
            return
    if corrects():
        with suppress(AttributeError):  # a property calculates it
            object.__setattr__(instance, field.name, _at(field.name, converter(field.hint), value))
