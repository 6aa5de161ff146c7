"""Turns instances of classes into the values that JSON has. from_plain.py goes the other way.

Nothing here reads the clock or depends on hashes, so a workflow may use it.
"""

from __future__ import annotations

import base64
import dataclasses
from collections.abc import Mapping
from datetime import date, time, timedelta
from decimal import Decimal
from enum import Enum
from functools import lru_cache
from typing import Any
from uuid import UUID

from .loss_warnings import check_iterables, check_repeated_keys, warn_of_partial_update
from .pydantic_unset import keeps_unset, without_unset
from .set_order import order, sort_sets

_SCALARS = frozenset({str, int, float, bool, type(None)})


def to_plain(value: Any, in_class: bool = False) -> Any:
    """Returns dicts, lists and scalars. Raises TypeError for a value without a JSON form.

    A field of a class has an annotation, which brings its value back. So only there do bytes, a Decimal
    and the keys of a dict become strings.
    """
    if type(value) in _SCALARS:
        return value
    if isinstance(value, Enum):
        return to_plain(value.value, in_class)
    if isinstance(value, Mapping):
        check_repeated_keys(value)
        return {_key(key) if in_class else key: to_plain(item, in_class) for key, item in value.items()}
    if isinstance(value, (list, tuple)):
        return [to_plain(item, in_class) for item in value]
    if isinstance(value, (set, frozenset)):
        return sorted((to_plain(item, in_class) for item in value), key=order)
    if is_model(type(value)):
        return sort_sets(dump_model(value), value)
    if dataclasses.is_dataclass(value) and not isinstance(value, type):
        kind: Any = type(value)
        return {name: to_plain(getattr(value, name), True) for name in _field_names(kind)}
    return _scalar(value, in_class)


def dump_model(model: Any) -> Any:
    dumped = model.model_dump(mode="json", by_alias=True, round_trip=True)
    check_iterables(model.__class__)
    if keeps_unset():
        return without_unset(dumped, model)
    if keeps_unset() is None:
        warn_of_partial_update(model, dumped)
    return dumped


def is_model(cls: Any) -> bool:
    """Recognizes a model of Pydantic 2, without an import."""
    return isinstance(cls, type) and hasattr(cls, "model_validate_json")


@lru_cache(maxsize=1024)
def _field_names(cls: type) -> tuple[str, ...]:
    return tuple(field.name for field in dataclasses.fields(cls))


def _scalar(value: Any, in_class: bool) -> Any:
    if isinstance(value, (str, int, float)):
        return value
    if isinstance(value, Decimal):
        if not value.is_finite():
            raise ValueError(f"JSON has no number {value}: send None or a string")
        return str(value) if in_class else value
    if isinstance(value, (date, time)):
        return value.isoformat()
    if isinstance(value, timedelta):
        return value.total_seconds()
    if isinstance(value, UUID):
        return str(value)
    if isinstance(value, (bytes, bytearray)):
        if not in_class:
            raise TypeError("JSON has no form for bytes without an annotation: put them into a field of a dataclass")
        return base64.b64encode(value).decode()
    raise TypeError(f"JSON has no form for a value of type {type(value).__name__}: convert it first")


def _key(key: Any) -> Any:
    plain = to_plain(key, True)
    return str(plain) if type(plain) is int else plain
