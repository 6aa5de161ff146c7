"""Gives the items of a set the same order in every process. The effect id of a step depends on its input."""

from __future__ import annotations

from decimal import Decimal
from typing import Any


def order(item: Any) -> tuple[bool, Any]:
    """The sort key of a set's item, once it is plain."""
    return (False, item) if isinstance(item, (int, float, Decimal)) else (True, repr(item))


def sort_sets(plain: Any, value: Any) -> Any:
    """Returns Pydantic's dump of a value, with the lists sorted that were sets. Pydantic orders them by their hashes."""
    if getattr(type(value), "__pydantic_root_model__", False):
        return sort_sets(plain, value.root)
    if isinstance(plain, list) and isinstance(value, (list, tuple, set, frozenset)) and len(plain) == len(value):
        items = [sort_sets(dumped, item) for dumped, item in zip(plain, value)]
        return sorted(items, key=order) if isinstance(value, (set, frozenset)) else items
    if isinstance(plain, dict):
        members = members_of(plain, value)
        return {name: sort_sets(dumped, members.get(name)) for name, dumped in plain.items()}
    return plain


def members_of(plain: dict[str, Any], value: Any) -> dict[str, Any]:
    """Returns the members of a dict, model or dataclass by their names in the dump."""
    if isinstance(value, dict):
        return dict(zip(plain, value.values()))
    fields = getattr(type(value), "model_fields", {})
    names = {field.serialization_alias: name for name, field in fields.items()}
    return {name: getattr(value, names.get(name, name), None) for name in plain}
