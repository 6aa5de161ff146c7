"""Classes as event types."""

from __future__ import annotations

import dataclasses
from collections.abc import Callable, Iterable, Sequence
from typing import Any, Literal, TypeVar, Union

from ..checks.options import checked
from ..values.json_schema import json_schema
from ..values.loss_warnings import warn_about
from ..values.to_plain import is_model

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
    if generic and _MARK not in vars(cls):  # subscriptions may select this name, so it must stay
        warn_about(
            "generic-event-type",
            cls.__name__,
            f"this class is a separate event type, which the handlers of {type_name(generic)} do not get: "
            f"use {generic.__name__} without brackets, or a subclass with its own @edri.event",
        )
    found: EventType = vars(cls).get(_MARK) or EventType(cls.__name__)  # a subclass is another type
    return found


def type_name(named: str | type) -> str:
    """Returns a plain str: in a URL, the member of an enum would appear by its name."""
    return str.__str__(named) if isinstance(named, str) else type_of(named).name


def type_names(types: Types) -> list[str]:
    return [type_name(t) for t in ([types] if isinstance(types, (str, type)) else types)]


def warn_of_renamed_pointers(cls: Any, pointers: Iterable[str]) -> None:
    """Warns of a JSON pointer to a field that the event's model writes under an alias."""
    for name, field in cls.model_fields.items() if is_model(cls) else ():
        alias = field.serialization_alias or name
        if alias != name and any(f"{pointer}/".startswith(f"/{name}/") for pointer in pointers):
            warn_about("aliased-field", cls.__name__, f"its events have no field /{name}: match the alias /{alias}")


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
