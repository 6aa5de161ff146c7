"""A state may have one object in two places, such as a list and an index.

JSON makes two objects of it, and evolve would then change only one. So a snapshot lists such places.
A path has the index of each part on the way.
"""

from __future__ import annotations

import dataclasses
from collections import deque
from functools import cached_property
from typing import Any

from ..values.to_plain import is_model

Path = list[int]


def find_shared(state: object) -> list[list[Path]]:
    """Returns the path of each repeated object, together with its first path."""
    first: dict[int, Path] = {}
    shared: list[list[Path]] = []

    def visit(value: object, path: Path) -> None:
        parts = _parts(value)
        if parts is None:
            return
        if not isinstance(value, tuple) and first.setdefault(id(value), path) is not path:
            shared.append([path, first[id(value)]])
            return
        for index, (_, part) in enumerate(parts):
            visit(part, [*path, index])

    visit(state, [])
    return shared


def share_again(state: Any, shared: list[list[Path]]) -> Any:
    """Returns a decoded state with the result of find_shared restored."""
    known: dict[tuple[int, ...], list[tuple[Any, Any]]] = {}  # so that a long list is taken apart only once

    def part_at(path: Path) -> tuple[Any, Any]:
        if not path:
            return None, state
        parent = tuple(path[:-1])
        if parent not in known:
            known[parent] = _parts(part_at(path[:-1])[1]) or []
        return known[parent][path[-1]]

    def put(path: Path, value: object) -> None:
        nonlocal state
        if not path:
            state = value
            return
        owner, name = part_at(path[:-1])[1], part_at(path)[0]
        known[tuple(path[:-1])][path[-1]] = name, value
        if isinstance(owner, tuple):
            put(path[:-1], tuple.__new__(type(owner), (*owner[:name], value, *owner[name + 1 :])))
        elif isinstance(owner, (list, deque, dict)):
            owner[name] = value
        else:
            object.__setattr__(owner, name, value)  # a dataclass may be frozen

    for path, first in shared:
        put(path, part_at(first)[1])
    return state


def find_hidden_change(value: Any, restored: Any) -> str:
    """Says how two values differ although they are equal, with the remedy, or returns ""."""
    parts, restored_parts = _parts(value), dict(_parts(restored) or [])
    if parts is None:
        return ""
    kind = type(value)
    if kind is not type(restored):
        return f"a {kind.__name__} would become a {type(restored).__name__}, so use that type"
    if isinstance(value, deque) and value.maxlen != restored.maxlen:
        return "a deque would lose its maxlen, so use a list"
    for name, part in getattr(value, "__dict__", {}).items():
        is_extra = name not in restored_parts and not isinstance(getattr(kind, name, None), cached_property)
        if is_extra and getattr(restored, name, None) != part:
            return f"{kind.__name__} would lose its attribute {name}, so make that a field"
    return next(filter(None, (find_hidden_change(part, restored_parts.get(name, part)) for name, part in parts)), "")


def _parts(value: Any) -> list[tuple[Any, Any]] | None:
    """Returns the names and values of the parts, or None for a value that cannot change."""
    if isinstance(value, (list, tuple, deque)):
        return list(enumerate(value))
    if isinstance(value, dict):
        return list(value.items())
    if dataclasses.is_dataclass(value):
        return [(field.name, getattr(value, field.name)) for field in dataclasses.fields(value)]
    if is_model(type(value)):
        return list(vars(value).items())
    return [] if isinstance(value, set) else None
