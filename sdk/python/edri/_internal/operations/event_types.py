"""Classes as event types."""

from __future__ import annotations

import dataclasses
import os
import sys
from collections.abc import Callable, Iterable, Sequence
from typing import Any, Literal, TypeVar, Union

from ..checks.options import checked
from ..values.json_schema import json_schema
from ..values.refusals import refuse
from ..values.to_plain import is_model
from ..warnings.scope import PROCESS, current_scope

C = TypeVar("C", bound=type)

Types = Union[str, type, Sequence[Union[str, type]]]
"""One event type or several, by name or by class."""

_MARK = "__edri_type__"


@dataclasses.dataclass(frozen=True)
class EventType:
    name: str
    kind: str = "notification"
    response: Any = None
    recorded: bool = True
    kept: bool = False


@checked
def event(
    name: str,
    *,
    kind: Literal["notification", "request", "tunnel"] | None = None,
    response: Any = None,
    recorded: bool = True,
    kept: bool = False,
) -> Callable[[C], C]:
    """Names the event type of a dataclass or a Pydantic model. Without it, the name is the class's.

    kind:     by default "request" with a response or without recorded, and "tunnel" with kept.
    response: the class of a request's answer.
    recorded: False keeps a request and its answer out of the history.
    kept:     a tunnel's messages are events.

    The cluster learns of the options from Client.apply_types.
    """
    if not isinstance(name, str):
        raise TypeError('edri.event needs the name of the type, as in @edri.event("order.placed")')
    implied = "request" if response is not None or not recorded else "tunnel" if kept else "notification"

    def mark(cls: C) -> C:
        setattr(cls, _MARK, EventType(name, kind or implied, response, recorded, kept))
        return cls

    return mark


def is_event_class(cls: Any) -> bool:
    return isinstance(cls, type) and (dataclasses.is_dataclass(cls) or is_model(cls))


def type_of(cls: type) -> EventType:
    if not is_event_class(cls):
        raise TypeError(f"{cls!r} is no event type: use edri.Event, a dataclass or a Pydantic model")
    generic = getattr(cls, "__pydantic_generic_metadata__", {}).get("origin")
    if generic and _MARK not in vars(cls):
        refuse(
            f"{cls.__name__} is another event type than {generic.__name__}, whose handlers would not get it: use "
            f'{generic.__name__} without brackets, or a subclass with @edri.event("{cls.__name__}") to keep this type'
        )
    if _MARK not in vars(cls):  # a subclass is another type
        _claim_name(cls)
    found: EventType = vars(cls).get(_MARK) or EventType(cls.__name__)
    return found


def _claim_name(cls: type) -> None:
    """Refuses the second class that a client or an App would give the same event type by accident."""
    scope = current_scope()
    first = cls if scope is PROCESS else scope.event_classes.setdefault(cls.__name__, cls)
    if first is not cls and _definition_place(first) != _definition_place(cls):
        refuse(
            f"{first.__module__}.{first.__qualname__} and {cls.__module__}.{cls.__qualname__} would both be the event type "
            f'{cls.__name__}: give one another type with @edri.event("NAME"), or mark one with '
            f'@edri.event("{cls.__name__}") if they are the same event'
        )


def _definition_place(cls: type) -> tuple[str, str]:
    """A program may import its main module a second time, or reload a module."""
    file = getattr(sys.modules.get(cls.__module__), "__file__", None)
    return os.path.abspath(file) if file else cls.__module__, cls.__qualname__


def type_name(named: str | type) -> str:
    """Returns a plain str: in a URL, the member of an enum would appear by its name."""
    return str.__str__(named) if isinstance(named, str) else type_of(named).name


def type_names(types: Types) -> list[str]:
    return [type_name(t) for t in ([types] if isinstance(types, (str, type)) else types)]


def check_pointers(cls: Any, pointers: Iterable[str]) -> None:
    """Refuses a JSON pointer to a field that the event's model writes under an alias."""
    aliases = {name: field.serialization_alias or name for name, field in cls.model_fields.items()} if is_model(cls) else {}
    for name, alias in aliases.items():
        if name not in aliases.values() and any(f"{pointer}/".startswith(f"/{name}/") for pointer in pointers):
            refuse(f"the events of {cls.__name__} have no field /{name}: match its alias /{alias}")


def definition(cls: type) -> dict[str, Any]:
    """Returns the entry of a class in a types file."""
    found = type_of(cls)
    entry: dict[str, Any] = {"kind": found.kind, "data": json_schema(cls)}
    if found.response is not None:
        entry["response"] = json_schema(found.response)
    if not found.recorded:
        entry["recorded"] = False
    if found.kept:
        entry["kept"] = True
    return entry
