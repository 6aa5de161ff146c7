"""Keeps the unset fields of Pydantic models unset, so that a partial update stays one.

Only the inputs and results that a run writes are affected. Other JSON decides the digests of idempotency keys and the
effect ids of starts, which must not change with an upgrade.
"""

from __future__ import annotations

from collections.abc import Callable, Collection
from contextvars import ContextVar
from typing import Any, TypeVar

from ..warnings.scope import current_scope
from .set_order import members_of

T = TypeVar("T")

_in_run = ContextVar("edri.in_run", default=False)
keeps_unset = _in_run.get


def inside_run(encode: Callable[..., T], *args: Any) -> T:
    """Encodes an input or a result by the rules of the current run."""
    return encode(*args) if current_scope().is_older_run else keeping_unset(True, encode, *args)


def keeping_unset(keeps: bool, function: Callable[..., T], *args: Any) -> T:
    token = _in_run.set(keeps)
    try:
        return function(*args)
    finally:
        _in_run.reset(token)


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
