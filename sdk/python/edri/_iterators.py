"""Pydantic keeps an Iterable field as an iterator, which a dump exhausts. The SDK may dump a value several times."""

from __future__ import annotations

import itertools
from collections.abc import Iterator
from contextlib import contextmanager
from functools import lru_cache
from typing import Any

ITERABLES = "edri.iterables"
"""The version mark of a run whose code sends the items of such fields. An earlier run may have sent empty lists."""


@lru_cache(maxsize=1024)
def has_iterators(model: Any) -> bool:
    return "'type': 'generator'" in repr(model.__pydantic_core_schema__)


@contextmanager
def keeping_iterators(model: Any) -> Iterator[None]:
    """Lets a block exhaust the iterators in a model, and then puts unread copies in their places."""
    unread = []
    for owner, key in list(_places(model, set())):
        owner[key], spare = itertools.tee(owner[key])
        unread.append((owner, key, spare))
    try:
        yield
    finally:
        for owner, key, spare in unread:
            owner[key] = spare


def _places(value: Any, seen: set[int]) -> Iterator[tuple[Any, Any]]:
    if hasattr(type(value), "model_fields") or hasattr(type(value), "__dataclass_fields__"):
        value = getattr(value, "__dict__", None)
    if not isinstance(value, (dict, list, tuple)) or id(value) in seen:
        return
    seen.add(id(value))
    for key, item in value.items() if isinstance(value, dict) else enumerate(value):
        if isinstance(item, Iterator) and not isinstance(value, tuple):
            yield value, key
        yield from _places(item, seen)
