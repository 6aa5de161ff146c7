"""Checks annotations such as PositiveInt outside a Pydantic model. A model checks its own fields."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from functools import lru_cache
from importlib import import_module
from typing import Any, TypeVar

from ..runtime.outside_workflow import outside_workflow
from .exact_json import from_json
from .from_plain import from_plain
from .refusals import refuse
from .type_hints import MAPPINGS, SEQUENCES, SETS, UNIONS, alternatives, fields, has_fields, is_constrained, split

T = TypeVar("T")


def check_constraints(value: T, hint: Any, what: str = "") -> T:
    """Returns a decoded value, or refuses it. It is no part of decoding, so it never changes what a replay gets."""
    if _cached(_has_constraints, hint) and (violation := outside_workflow(_find_violation, value, hint, "")):
        refuse(f"{what}: {violation}" if what else violation)
    return value


def check_sent(text: str, hint: Any, what: str) -> None:
    """Refuses JSON whose reader would refuse it for a constraint. Other faults are the encoder's matter."""
    if not _cached(_has_constraints, hint):
        return
    try:
        value = outside_workflow(from_plain, from_json(text), hint)
    except Exception:  # noqa: BLE001 - a constructor may work only at its reader
        return
    check_constraints(value, hint, what)


def _cached(function: Any, hint: Any) -> Any:
    try:
        hash(hint)
    except TypeError:
        return function.__wrapped__(hint)
    return function(hint)


@lru_cache(maxsize=4096)
def _has_constraints(hint: Any) -> bool:
    hints = [hint]
    for each in hints:
        if is_constrained(each):
            return True
        cls, args = split(each)
        try:
            inner = [field.hint for field in fields(cls, args)] if _has_unchecked_fields(cls) else args
        except TypeError:  # decoding reports an annotation that cannot be read
            continue
        hints += [part for part in inner if part not in hints]
    return False


def _has_unchecked_fields(cls: Any) -> bool:
    return has_fields(cls) and not hasattr(cls, "__pydantic_validator__")


def _find_violation(value: Any, hint: Any, path: str) -> str:
    if is_constrained(hint) and (violation := _validate(value, hint)):
        return f"{path}: {violation}" if path else violation
    cls, args = split(hint)
    if cls in UNIONS:
        found = [_find_violation(value, member, path) for member in args if _may_be(value, member)]
        return found[0] if found and all(found) else ""
    found = [_find_violation(item, inner, f"{path}/{key}") for key, item, inner in _parts(value, cls, args)]
    return next(filter(None, found), "")


def _may_be(value: Any, hint: Any) -> bool:
    classes = [dict if hasattr(cls, "__total__") else cls for cls, _ in alternatives(hint)]
    literals = [arg for cls, args in alternatives(hint) if not isinstance(cls, type) for arg in args]
    return Any in classes or value in literals or any(isinstance(cls, type) and isinstance(value, cls) for cls in classes)


def _parts(value: Any, cls: Any, args: tuple[Any, ...]) -> Iterator[tuple[Any, Any, Any]]:
    """Yields the key, the value and the annotation of each item or field."""
    if _has_unchecked_fields(cls):
        members = value if isinstance(value, Mapping) else {f.name: getattr(value, f.name) for f in fields(cls, args)}
        yield from ((f.name, members[f.name], f.hint) for f in fields(cls, args) if f.name in members)
    elif cls in MAPPINGS and args:
        for key, item in value.items():
            yield key, key, args[0]
            yield key, item, args[1]
    elif cls in (*SEQUENCES, *SETS) and args:
        is_row = cls is tuple and args[-1] is not ...
        yield from ((i, item, args[i] if is_row else args[0]) for i, item in enumerate(value))


def _validate(value: Any, hint: Any) -> str:
    try:
        validated = _cached(_validator, hint)(value)
    except ImportError:
        return "the annotation has constraints, which only Pydantic can check: install it, or remove them"
    except Exception as error:  # noqa: BLE001 - a validator may raise anything
        reason = error.errors()[0]["msg"] if hasattr(error, "errors") else error
        return f"does not meet the constraints of its annotation: {reason}"
    return "" if validated == value else "its annotation would change it, which works only in a field of a Pydantic model"


@lru_cache(maxsize=1024)
def _validator(hint: Any) -> Callable[[Any], Any]:
    validate: Callable[[Any], Any] = import_module("pydantic").TypeAdapter(hint).validate_python
    return validate
