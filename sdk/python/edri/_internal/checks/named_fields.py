"""Tells the fields that a program has given to a frozen dataclass from those that merely have their defaults."""

from __future__ import annotations

import functools
from dataclasses import fields
from typing import Any, TypeVar, cast

from ..runtime.interpreter import caller_of_sdk, first_argument, module_of

C = TypeVar("C", bound=type)


def noting_named_fields(cls: C) -> C:
    """Makes the constructor note the names of its arguments."""
    construct, names = vars(cls)["__init__"], [field.name for field in fields(cast(Any, cls))]

    @functools.wraps(construct)
    def noting(self: Any, *args: Any, **kwargs: Any) -> None:
        construct(self, *args, **kwargs)
        caller = caller_of_sdk()
        is_copy = module_of(caller) == "dataclasses"  # replace passes every field
        named = named_fields(first_argument(caller)) if is_copy else {*names[: len(args)], *kwargs}
        object.__setattr__(self, "_named", named)

    cast(Any, cls).__init__ = noting
    return cls


def named_fields(instance: Any) -> set[str]:
    """Returns the fields that the constructor was given, or that differ from their defaults."""
    changed = {field.name for field in fields(instance) if getattr(instance, field.name) != field.default}
    return changed.union(getattr(instance, "_named", ()))
