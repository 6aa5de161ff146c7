"""Refuses or warns of data that is lost between a sender and its reader."""

from __future__ import annotations

from contextlib import suppress
from functools import lru_cache
from typing import Any

from ..runtime.interpreter_bytecode import mentions
from ..runtime.outside_workflow import outside_workflow
from ..warnings.scope import current_scope
from ..warnings.warn import warn
from ..warnings.warning_codes import Code
from .pydantic_unset import is_only_compared
from .refusals import refuse

_UNSET = (
    "the unset fields of a model arrive as set, so the receiver's exclude_unset keeps them: "
    "for a partial update, send model_dump(mode='json', exclude_unset=True) as a dict"
)


def report(what: str, change: str) -> None:
    """Refuses a change, if there is one. A run with older rules only warns of it."""
    if current_scope().is_older_run:
        warn_about("lossy-value", what, change)
    elif change:
        refuse(f"{what}: {change}")


def warn_about(code: Code, what: str, change: str) -> None:
    """Warns once of each kind of change at a place. A path does not count, since it may have any index or key."""
    key = what, change.partition(": ")[2] if change.startswith("/") else change
    if change:
        warn(code, f"{what}: {change}", once=key)


def fingerprint(value: object) -> int:
    """Lets a caller notice that a value has changed. Encoding the value instead would exhaust its iterators."""
    with suppress(Exception):  # of a class's own __repr__
        return hash(outside_workflow(repr, value))
    return 0


def check_iterables(cls: Any) -> None:
    """Pydantic keeps an Iterable field as an iterator, and the SDK may dump a model several times."""
    if has_schema(cls, "generator") and not is_only_compared():
        report(cls.__name__, "an Iterable field can be read only once, so it may arrive empty: annotate it as a list")


def check_repeated_keys(mapping: Any) -> None:
    """The form data of a web framework may have several values for a key, of which a reader gets only one."""
    cls = type(mapping)
    values_of = getattr(cls, "getlist", None) or getattr(cls, "getall", None)
    repeats = False
    if values_of:
        with suppress(Exception):  # another class's method of this name may take other arguments
            repeats = any(len(values_of(mapping, key)) > 1 for key in mapping)
    if repeats and not is_only_compared():
        report(cls.__name__, "only one value of a repeated key would arrive: send a dict of lists")


def warn_of_partial_update(model: Any, dumped: Any) -> None:
    """Most unset fields do no harm. A model in which every default is None probably describes a partial update."""
    fields = type(model).model_fields
    writes_unset = isinstance(dumped, dict) and len(model.model_fields_set) < len(fields) <= len(dumped)
    if writes_unset and all(field.default is None for field in fields.values()):
        warn_about("unset-fields", type(model).__name__, _UNSET)


def warn_of_reading_unset(function: Any, hints: list[Any]) -> None:
    """Warns if a function asks which fields of a model are set, although an unset field may arrive as set."""
    fields = [field for hint in hints if hasattr(hint, "model_validate_json") for field in hint.model_fields.values()]
    arrives_set = any(not field.is_required() and field.default is not None for field in fields)
    if arrives_set and mentions(function, ("exclude_unset", "model_fields_set")):
        warn_about("unset-fields", function.__qualname__, _UNSET)


@lru_cache(maxsize=1024)
def has_schema(cls: Any, kind: str) -> bool:
    """Reports whether a Pydantic model has a part with this kind of core schema."""
    return f"'type': '{kind}'" in repr(getattr(cls, "__pydantic_core_schema__", None))
