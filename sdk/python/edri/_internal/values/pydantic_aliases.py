"""Pydantic may write a field under one name, and read it under another. Then the field would get its default."""

from __future__ import annotations

from functools import lru_cache
from typing import Any

from .to_plain import is_model
from .type_hints import MAPPINGS, SEQUENCES, SETS, alternatives, split


def has_renamed_fields(hint: Any, seen: set[type]) -> bool:
    cls, args = split(hint)
    if not is_model(cls):
        return any(has_renamed_fields(arg, seen) for arg in getattr(hint, "__args__", ()) and args)
    if cls in seen:
        return False
    seen.add(cls)
    return any(written != read or has_renamed_fields(inner, seen) for written, (read, inner) in _fields(cls).items())


def rename_fields(value: Any, hint: Any) -> Any:
    """Returns JSON with the names that its models read."""
    choices = [choice for choice in alternatives(hint) if choice[0] is not type(None)]
    cls, args = choices[0] if len(choices) == 1 else (Any, ())
    if isinstance(value, list) and cls in (*SEQUENCES, *SETS) and args and args[1:] in ((), (...,)):
        return [rename_fields(item, args[0]) for item in value]
    if isinstance(value, dict) and cls in MAPPINGS and args:
        return {key: rename_fields(item, args[1]) for key, item in value.items()}
    if not isinstance(value, dict) or not is_model(cls):
        return value
    renamed = {}
    for written, item in value.items():
        read, inner = _fields(cls).get(written, (written, Any))
        renamed[written if read in value else read] = rename_fields(item, inner)
    return renamed


@lru_cache(maxsize=1024)
def _fields(cls: Any) -> dict[str, tuple[str, Any]]:
    """Returns the name that is read and the annotation, by the name that is written."""
    found = {}
    for name, field in cls.model_fields.items():
        written = field.serialization_alias or name
        alias = field.validation_alias or name
        names = [choice for choice in getattr(alias, "choices", [alias]) if isinstance(choice, str)]
        found[written] = names[0] if names and written not in names else written, field.annotation
    return found
