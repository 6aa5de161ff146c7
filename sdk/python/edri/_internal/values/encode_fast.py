"""Writes the common values that surely come back, without the full trial of encode.py.

It makes few calls, since a workflow's guard slows each call.
"""

from __future__ import annotations

import dataclasses
import json
from collections.abc import Callable
from datetime import date, datetime
from decimal import Decimal
from enum import Enum
from functools import cache, lru_cache
from operator import attrgetter
from typing import Any, Literal
from uuid import UUID

from ..runtime.interpreter_bytecode import generated_parameters
from ..runtime.outside_workflow import outside_workflow
from .round_trip import find_uncompared
from .time_zones import find_lost_zone, has_zone
from .to_plain import dump_model, is_model, to_plain
from .type_hints import UNIONS, fields, split

Plain = Callable[[Any], Any]
"""Returns the plain form of a simple value, and raises for any other value."""

SCALARS = frozenset({str, int, float, bool, type(None)})

_write = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":")).encode


def write_scalar(value: Any, hint: Any) -> str:
    """Returns the JSON of a string, an integer of up to 64 bits, a bool or None that fits its annotation, or else "".

    No rules of a run apply to these values, so the caller need not set them.
    """
    kind = type(value)
    if hint is not Any and hint is not kind:
        return ""
    if kind is str:
        return json.encoder.encode_basestring(value)
    if kind is int and -(1 << 64) < value < 1 << 64:
        return str(value)
    if kind is bool:
        return "true" if value else "false"
    return "null" if value is None else ""


def write_simple(value: Any, hint: Any) -> str:
    """Returns the JSON of a simple value, or else ""."""
    try:
        return _writer(hint)(value)
    except Exception:  # noqa: BLE001 - the full trial finds the reason
        return ""


@lru_cache(maxsize=4096)
def _writer(hint: Any) -> Callable[[Any], str]:
    if is_model(hint) and "set'" not in repr(hint.__pydantic_core_schema__):  # sets must be sorted
        has_times = "time'" in repr(hint.__pydantic_core_schema__)
        has_dataclasses = "'dataclass'" in repr(hint.__pydantic_core_schema__)
        return lambda value: outside_workflow(_write_model, value, hint, has_times, has_dataclasses)
    plain = _compile(hint, False)
    return lambda value: _write(plain(value))


def _write_model(value: Any, cls: Any, has_times: bool, has_dataclasses: bool) -> str:
    text = _write(dump_model(value))
    got = cls.model_validate_json(text)
    if has_dataclasses and find_uncompared(value, got):
        return ""
    return text if type(value) is cls and got == value and not (has_times and find_lost_zone(value, got)) else ""


def _not_simple(_: Any) -> Any:
    raise ValueError


@lru_cache(maxsize=4096)
def _compile(hint: Any, in_class: bool) -> Plain:
    cls, args = split(hint)
    if cls is Any:
        return _json
    if cls is float:
        return lambda v: v if type(v) is float or (type(v) is int and abs(v) <= 1 << 53) else _not_simple(v)
    if cls in SCALARS:
        return lambda v: v if type(v) is cls else _not_simple(v)
    if cls is Decimal and in_class:
        return lambda v: str(v) if type(v) is cls and v.is_finite() else _not_simple(v)
    if cls is datetime:
        return lambda v: v.isoformat() if type(v) is cls and not has_zone(v) else _not_simple(v)
    if cls in (date, UUID, bytes) or _is_text_enum(cls):
        return lambda v: to_plain(v, in_class) if type(v) is cls else _not_simple(v)
    if cls is Literal and all(type(arg) is str for arg in args):
        return lambda v: v if type(v) is str and v in args else _not_simple(v)
    if cls in UNIONS:
        other = _one_of([arg for arg in args if arg is not type(None)], in_class)
        return lambda v: None if v is None and type(None) in args else other(v)
    item = cache(lambda: _compile(args[-1] if args else Any, in_class))  # an alias may contain itself
    if cls is list:
        return lambda v: list(map(item(), v)) if type(v) is list else _not_simple(v)
    if cls is dict and args[:1] in ((), (str,)):
        return lambda v: _object(v, item())
    return _instance(cls, args) if _only_stores_fields(cls) else _not_simple


def _json(value: Any) -> Any:
    if type(value) in SCALARS:
        return value
    return list(map(_json, value)) if type(value) is list else _object(value, _json)


def _object(value: Any, item: Plain) -> Any:
    if type(value) is dict and set(map(type, value)) <= {str}:
        return dict(zip(value, map(item, value.values())))
    return _not_simple(value)


def _one_of(members: list[Any], in_class: bool) -> Plain:
    """Dataclasses cannot be mistaken for each other if their fields have other names."""
    if len(members) == 1:
        return _compile(members[0], in_class)
    names = {frozenset(field.name for field in dataclasses.fields(m)) for m in members if _only_stores_fields(m)}
    if len(names) < len(members):
        return _not_simple
    by_class = {member: _compile(member, in_class) for member in members}
    return lambda value: by_class[type(value)](value)


def _is_text_enum(cls: Any) -> bool:
    return isinstance(cls, type) and issubclass(cls, Enum) and all(type(member.value) is str for member in cls)


def _only_stores_fields(cls: Any) -> bool:
    if not dataclasses.is_dataclass(cls) or hasattr(cls, "__post_init__"):
        return False
    parameters = generated_parameters(vars(cls).get("__init__"))
    return parameters == {field.name for field in dataclasses.fields(cls)}  # it has no InitVar, and no field with init=False


def _instance(cls: type, args: tuple[Any, ...]) -> Plain:
    members = cache(lambda: [(f.name, attrgetter(f.name), _compile(f.hint, True)) for f in fields(cls, args)])
    return lambda v: {name: plain(get(v)) for name, get, plain in members()} if type(v) is cls else _not_simple(v)
