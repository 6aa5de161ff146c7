"""Rules for single options. options.py chooses them by annotation.

A rule gets a value and its name. It returns the value in the annotated type, or refuses it with the remedy.
A value that has that type stays the same object, so ids and digests do not change.
"""

from __future__ import annotations

import math
import operator
from collections.abc import Callable, Hashable, Iterable, Mapping, Sequence
from contextlib import suppress
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from enum import Enum
from numbers import Integral, Real
from pathlib import PurePath
from typing import Any
from uuid import UUID

from ..values.corrections_stored import is_code_of_older_run
from ..values.refusals import Unsendable, refuse
from ..values.round_trip import find_secret
from ..values.to_plain import is_model, to_plain

Rule = Callable[[Any, str], Any]

_MAX_EXACT_FLOAT = 2**53


class Refused(Unsendable):
    """An option has a value that its call cannot use."""

    value: object = None
    """The option's value, or the wrong item in it."""


class Converted(int):
    """An integer that was given as a float or a string. The digest of an idempotency key has it as it was given."""

    given: object


def refusal(value: object, name: str, remedy: str) -> Refused:
    """It shows only simple values, since others may hold a secret."""
    is_simple = value is None or isinstance(value, (str, int, float, Decimal, Enum))
    shown = f"is {value!r:.60}" if is_simple else f"has the type {type(value).__name__}"
    error = Refused(f"{name} {shown}: {remedy}")
    error.value = value
    return error


def doubt(error: Refused) -> None:
    """Refuses a value with which the call could work, but would probably not do what the program means."""
    if not is_code_of_older_run():
        refuse(str(error))


def convert(rule: Rule, value: Any, name: str) -> Any:
    """Converts a value or refuses it, and keeps None. A replay gets the value as it is."""
    try:
        return value if value is None else rule(value, name)
    except Refused as error:
        refuse(str(error))
        return value


def anything(value: Any, _name: str) -> Any:
    return value


def text(value: Any, name: str) -> str:
    if isinstance(value, str):
        return value
    if isinstance(value, Enum):
        return text(value.value, name)
    if isinstance(value, (UUID, PurePath)):
        return str(value)
    if isinstance(value, (date, time)):
        return value.isoformat()
    if _is_whole(value):
        return str(int(value))
    if type(plain := _wrapped(value)) in (str, int):
        return str(plain)
    raise refusal(value, name, "pass a str")


def url_text(value: Any, name: str) -> Any:
    """A read also takes bytes, fractions, and ids of any class that has its own str()."""
    if isinstance(value, (bytes, Decimal)) or (isinstance(value, float) and math.isfinite(value) and value % 1):
        return value
    if is_model(type(value)) and not type(value).__str__.__module__.startswith("pydantic."):
        return str(value)
    try:
        return text(value, name)
    except Refused as error:
        if isinstance(value, (list, tuple, set)) and len(value) == 1:
            doubt(error)
            return url_text(next(iter(value)), name)
        if not any("__str__" in vars(cls) for cls in type(value).__mro__[:-1]):
            raise
        return str(value)


def integer(value: Any, name: str) -> int:
    if isinstance(value, Enum):
        return integer(value.value, name)
    if type(plain := _wrapped(value)) in (int, float, str):
        return integer(plain, name)
    if not isinstance(value, int) and hasattr(value, "__index__") and not is_mock(value):
        with suppress(TypeError):  # an array has __index__ too
            return operator.index(value)
    if isinstance(value, bytes) and value.isdigit():  # as a position that comes from Redis
        return int(value)
    if not _is_whole(value) and not (isinstance(value, str) and value.removeprefix("-").isdecimal()):
        raise refusal(value, name, "pass an int")
    if not isinstance(value, (str, float)):
        return value if isinstance(value, int) else int(value)
    converted = Converted(value)
    converted.given = value
    return converted


def number(value: Any, name: str, remedy: str = "pass a number") -> float:
    if isinstance(value, Enum):
        return number(value.value, name, remedy)
    if not _is_number(value) or math.isnan(value):
        raise refusal(value, name, remedy)
    return value if isinstance(value, (int, float)) else float(value)


def seconds(value: Any, name: str) -> float:
    if isinstance(value, timedelta):
        return value.total_seconds()
    return number(value, name, "pass seconds as a number, or a timedelta")


def flag(value: Any, name: str) -> bool:
    if isinstance(plain := value.value if isinstance(value, Enum) else _wrapped(value), bool):
        return plain
    word = value.lower() if isinstance(value, str) else value
    if word not in (False, True, "false", "true", "0", "1"):
        raise refusal(value, name, "pass True or False")
    return word in (True, "true", "1")


def moment(value: Any, name: str) -> datetime:
    if not isinstance(value, datetime) or value.utcoffset() is None:
        raise refusal(value, name, "pass a datetime with a time zone")
    return value


def compared(value: Any, name: str) -> Any:
    """Returns the string that the cluster compares with an event's value. A number has its plain form."""
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, float) and abs(value) < _MAX_EXACT_FLOAT and value % 1:
        return format(Decimal(str(value)), "f")
    if isinstance(value, Decimal):  # 1.50 may stand for the number 1.5 or for the string "1.50"
        raise refusal(value, name, "pass str(x) if the event has a string, else int(x) or float(x)")
    return one_of("pass the str, number or bool that the event must have", text)(value, name)


def choice(*words: str) -> Rule:
    def rule(value: Any, name: str) -> Any:
        word = value.value if isinstance(value, Enum) else value
        if isinstance(word, str) and (usual := word.lower().replace("-", "_")) in words:
            return usual
        raise refusal(value, name, "pass one of " + ", ".join(map(repr, words)))

    return rule


def such_that(holds: Callable[[Any], object], remedy: str = "") -> Rule:
    def rule(value: Any, name: str) -> Any:
        if not holds(value):
            raise refusal(value, name, remedy)
        return value

    return rule


def having(attribute: str, remedy: str = "") -> Rule:
    """Takes any instance with an attribute, so that a test may pass a stand-in."""
    return such_that(lambda value: hasattr(value, attribute) and not isinstance(value, type), remedy)


def one_of(remedy: str, *rules: Rule) -> Rule:
    def rule(value: Any, name: str) -> Any:
        for each in rules:
            try:
                return each(value, name)
            except Refused:
                continue
        raise refusal(value, name, remedy)

    return rule


def list_of(item: Rule) -> Rule:
    """A single item stands for a list of one."""

    def rule(value: Any, name: str) -> Any:
        if isinstance(plain := _wrapped(value), (list, str)):
            value = plain
        if isinstance(value, (str, bytes)) or not isinstance(value, Iterable):
            return (item(value, name),)
        if isinstance(value, Mapping):
            doubt(refusal(value, name, "pass a list"))
            return value
        items = tuple(item(each, "an item of " + name) for each in value)
        is_same = isinstance(value, (list, tuple, set, frozenset)) and all(a is b for a, b in zip(items, value))
        return value if is_same else items

    return rule


def mapping_of(item: Rule, special: Mapping[str, Rule] | None = None) -> Rule:
    """special has the rules of single keys."""
    by_key = {} if special is None else special

    def rule(value: Any, name: str) -> Any:
        items = {}
        is_same = True
        for key, given in _as_mapping(value, name).items():
            named = key if type(key) is str else text(key, "a key of " + name)
            items[named] = by_key.get(named, item)(given, f"{named} in {name}")
            is_same = is_same and named is key and items[named] is given
        return value if is_same and isinstance(value, Mapping) else items

    return rule


def is_record(value: Any) -> bool:
    """Reports whether a value is an instance of a dataclass or a Pydantic model."""
    return hasattr(type(value), "__dataclass_fields__") or is_model(type(value))


def is_mock(value: object) -> bool:
    """Reports whether a value is a Mock, ANY or sentinel of a unit test."""
    return any(cls.__module__ in ("unittest.mock", "mock.mock") for cls in type(value).__mro__)


def is_matcher(value: object) -> bool:
    """Reports whether a value may exist only to be compared, as pytest.approx does. Defining __eq__ removes the hash."""
    return not isinstance(value, (Hashable, Iterable)) and not is_record(value)


def _as_mapping(value: Any, name: str) -> Any:
    if isinstance(value, (dict, Mapping)):
        return value
    if is_record(value) and isinstance(plain := to_plain(value), dict):
        return plain
    if is_record(value) or is_mock(value) or isinstance(value, (str, bytes, type)):
        raise refusal(value, name, "pass a dict")
    if hasattr(value, "keys") and hasattr(value, "__getitem__"):  # such as a database's row
        return dict(value)
    if hasattr(value, "items"):
        return dict(value.items())
    if isinstance(value, Iterable) and (not isinstance(value, (list, tuple)) or value):
        pairs = list(value)
        if all(isinstance(pair, Sequence) and not isinstance(pair, (str, bytes)) and len(pair) == 2 for pair in pairs):
            return dict(pairs)
    raise refusal(value, name, "pass a dict")


def _wrapped(value: Any) -> Any:
    """Returns the JSON form of a model, which for a RootModel may be a single value. A secret's form is only a mask."""
    return to_plain(value) if is_model(type(value)) and not find_secret(value, "") else None


def _is_number(value: Any) -> bool:
    return isinstance(value, (int, float, Real, Decimal)) and not isinstance(value, bool)


def _is_whole(value: Any) -> bool:
    """A larger float may have lost digits."""
    if not _is_number(value):
        return False
    return isinstance(value, Integral) or (math.isfinite(value) and abs(value) < _MAX_EXACT_FLOAT and not value % 1)
