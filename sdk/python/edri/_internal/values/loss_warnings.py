"""Warns of data and checks that are lost between a sender and its reader."""

from __future__ import annotations

from contextlib import suppress
from functools import lru_cache
from typing import Any, get_args

from ..runtime.interpreter_bytecode import mentions
from ..runtime.outside import outside_workflow
from ..warnings.scope import current_scope
from ..warnings.warn import warn
from ..warnings.warning_codes import Code
from .pydantic_unset import keeps_unset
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


def warn_of_iterables(cls: Any) -> None:
    """Pydantic keeps an Iterable field as an iterator, and the SDK may dump a model several times."""
    if _has_iterable(cls):
        warn_about(
            "changed-value",
            cls.__name__,
            "an Iterable field can be read only once, so it may arrive empty: annotate it as a list",
        )


def warn_of_repeated_keys(mapping: Any) -> None:
    """The form data of a web framework may have several values for a key, of which a reader gets only one."""
    cls = type(mapping)
    values_of = getattr(cls, "getlist", None) or getattr(cls, "getall", None)
    if not values_of:
        return
    with suppress(Exception):  # another class's method of this name may take other arguments
        if any(len(values_of(mapping, key)) > 1 for key in mapping):
            warn_about("changed-value", cls.__name__, "only one value of a repeated key arrives: send a dict of lists")


def warn_of_partial_update(model: Any, dumped: Any) -> None:
    """Most unset fields do no harm. A model in which every default is None probably describes a partial update."""
    fields = type(model).model_fields
    writes_unset = isinstance(dumped, dict) and len(model.model_fields_set) < len(fields) <= len(dumped)
    if writes_unset and all(field.default is None for field in fields.values()):
        warn_about("unset-fields", type(model).__name__, _UNSET)


def warn_of_reading_unset(function: Any, hint: Any) -> None:
    """Warns if a function receives a model with this annotation, and asks which fields of a model are set."""
    models = [part for part in _parts(hint) if hasattr(part, "model_validate_json")]
    if keeps_unset():
        models = [m for m in models if any(not f.is_required() and f.default is not None for f in m.model_fields.values())]
    if models and mentions(function, ("exclude_unset", "model_fields_set")):
        warn_about("unset-fields", function.__qualname__, _UNSET)


def warn_of_constraints(what: str, hint: Any) -> None:
    """Warns of an annotation such as PositiveInt, whose constraint the SDK does not check."""
    if any(_is_constraint(item) for part in _parts(hint) for item in getattr(part, "__metadata__", ())):
        warn_about(
            "unchecked-constraint",
            what,
            "the constraints of an annotation are checked only inside a Pydantic model: put the value into a model",
        )


@lru_cache(maxsize=1024)
def _has_iterable(cls: Any) -> bool:
    return "'type': 'generator'" in repr(getattr(cls, "__pydantic_core_schema__", None))


def _parts(hint: Any) -> list[Any]:
    return [hint, *(part for arg in get_args(hint) for part in _parts(arg))]


def _is_constraint(item: Any) -> bool:
    is_known = any(cls.__module__.partition(".")[0] in ("pydantic", "annotated_types") for cls in type(item).__mro__)
    return is_known and bool(getattr(item, "metadata", True))  # a Field may have only a description
