"""Keeps the unset fields of Pydantic models unset, so that a partial update stays one.

A run with older rules writes all fields. A replay compares the signals, requests and events of workflow code with a
history that may have all fields, so these need a version mark: see workflows/sent_values.py.
"""

from __future__ import annotations

from collections.abc import Callable, Collection
from contextvars import ContextVar
from typing import Any, TypeVar

from ..warnings.scope import current_scope
from .corrections_stored import is_workflow_code
from .set_order import members_of

T = TypeVar("T")

_keeps: ContextVar[bool | None] = ContextVar("edri.keeps_unset", default=None)
keeps_unset = _keeps.get
"""Returns True inside keeping_unset, False inside with_all_fields, and None elsewhere."""


def keeping_unset(encode: Callable[..., T], *args: Any) -> T:
    """Encodes an input or a result. A run with older rules writes all fields."""
    if current_scope().is_older_run or _keeps.get() is False:
        return encode(*args)
    return _within(True, encode, *args)


def keeps_unset_by_default() -> bool:
    """Reports whether a value should be encoded with keeping_unset, although its caller has not asked for that."""
    return _keeps.get() is None and not is_workflow_code() and not current_scope().is_older_run


def with_all_fields(encode: Callable[..., T], *args: Any) -> T:
    """Is for JSON that is only compared, and never sent."""
    return _within(False, encode, *args)


def is_only_compared() -> bool:
    return _keeps.get() is False


def _within(keeps: bool, encode: Callable[..., T], *args: Any) -> T:
    token = _keeps.set(keeps)
    try:
        return encode(*args)
    finally:
        _keeps.reset(token)


def without_unset(plain: Any, value: Any) -> Any:
    """Returns Pydantic's dump of a value, without the unset fields whose default is None.

    Other defaults are written, because a later deploy may change them.
    """
    if getattr(type(value), "__pydantic_root_model__", False):
        return without_unset(plain, value.root)
    if isinstance(plain, list) and isinstance(value, Collection) and len(plain) == len(value):
        return [without_unset(dumped, item) for dumped, item in zip(plain, value)]
    if not isinstance(plain, dict):
        return plain
    unset = {
        field.serialization_alias or name
        for name, field in getattr(type(value), "model_fields", {}).items()
        if field.default is None and name not in value.model_fields_set and getattr(value, name, None) is None
    }
    members = members_of(plain, value)
    return {name: without_unset(dumped, members.get(name)) for name, dumped in plain.items() if name not in unset}
