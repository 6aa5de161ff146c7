"""Events, keys and runs, and their JSON forms."""

from __future__ import annotations

import base64
import builtins
import re
import uuid
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import datetime, timedelta, timezone
from functools import lru_cache
from typing import TYPE_CHECKING, Any, ClassVar, Generic, Literal, Protocol, TypeVar, Union, cast

from ._internal.values.encode import from_json, to_json
from ._internal.checks.options import checked
from ._internal.values.constraints import check_constraints
from ._internal.values.duration import Seconds, in_seconds
from ._internal.values.from_plain import from_plain
from ._internal.operations.event_types import type_name

T = TypeVar("T")
if TYPE_CHECKING:
    import typing_extensions

    Result = typing_extensions.TypeVar("Result", default=Any, covariant=True)
else:
    Result = TypeVar("Result", covariant=True)

Message = dict[str, Any]
Attribute = Union[str, int, bool]
Expected = Union[int, Literal["exists"], None]

PROBLEM_TYPE = "application/problem+json"

_EPOCH = datetime.fromtimestamp(0, timezone.utc)


@checked
@dataclass(frozen=True)
class Event:
    """A CloudEvent to write. Its data is sent as JSON, unless it is bytes."""

    type: str
    data: Any = None
    id: str = ""
    """By default a new one. The cluster stores an event with the same source and id only once."""
    source: str = ""
    """By default the client's, or in a handler's effects the subscription's."""
    attributes: Mapping[str, Attribute] = field(default_factory=dict)
    """Such as subject, time (RFC 3339), datacontenttype, correlationid and your own."""

    @classmethod
    def of(cls, data: AnyEvent, *, id: str = "", source: str = "", **attributes: Attribute) -> Event:
        """Returns the event of a dataclass or a Pydantic model, with an id, a source or attributes."""
        return cls(type_name(type(data)), data, id, source, attributes)


class _Dataclass(Protocol):
    __dataclass_fields__: ClassVar[dict[str, Any]]


class _Model(Protocol):
    def model_dump(self) -> Any: ...


AnyEvent = Union[Event, _Dataclass, _Model]
"""An Event, or an instance of an event type."""


@dataclass(frozen=True)
class Recorded:
    """An event in the history. Its data is decoded JSON, text or bytes, as its content type says."""

    type: str
    data: Any
    id: str
    source: str
    attributes: Mapping[str, Attribute]
    stream: str
    revision: int
    position: int
    stamp: datetime
    """The time of its commit."""

    def decode(self, cls: builtins.type[T]) -> T:
        """Returns the data as an instance of a class. Raises ValueError if it does not fit."""
        return cast(T, check_constraints(from_plain(self.data, cls), cls))


@dataclass(frozen=True)
class Batch:
    """A part of a read, perhaps without events. Save the cursor once you have handled them."""

    events: list[Recorded]
    cursor: str


@dataclass(frozen=True)
class Entry:
    """A key with its value: decoded JSON, text or bytes."""

    key: str
    value: Any
    revision: int

    def decode(self, cls: type[T]) -> T:
        """Returns the value as an instance of a class. Raises ValueError if it does not fit."""
        return cast(T, check_constraints(from_plain(self.value, cls), cls))


@checked
@dataclass(frozen=True)
class Run(Generic[Result]):
    """Names a run of a workflow. Runs with the same id differ in their number, and 0 means the last of them."""

    id: str
    number: int = 0


def as_event(event: AnyEvent) -> Event:
    if isinstance(event, Event):
        return event
    if isinstance(event, Recorded):  # a dataclass too, but not an event type
        return Event(event.type, event.data, event.id, event.source, event.attributes)
    return Event(type_name(type(event)), event)


def encode_time(time: datetime | None) -> str | None:
    if time is not None and time.utcoffset() is None:
        raise ValueError(f"the time {time} has no zone: give it a tzinfo")
    return None if time is None else str((time - _EPOCH) // timedelta(microseconds=1) * 1000)


def decode_time(stamp: str | int) -> datetime:
    return _EPOCH + timedelta(microseconds=int(stamp) // 1000)


def nanoseconds(seconds: Seconds | None) -> str | None:
    # A tiny time must not become 0, which means "never" or "the default".
    return None if seconds is None else str(round(in_seconds(seconds) * 1e9) or int(in_seconds(seconds) > 0))


@lru_cache(maxsize=256)
def media_type(content_type: Attribute) -> str:
    return str(content_type).partition(";")[0].strip().lower()


def encode_data(data: Any, content_type: str) -> tuple[str, str]:
    """Returns the data in base64, and its content type."""
    if isinstance(data, (bytes, bytearray)):
        return base64.b64encode(data).decode(), content_type or "application/octet-stream"
    content_type = content_type or "application/json"
    text = data if isinstance(data, str) and not _is_json(content_type) else to_json(data)
    return base64.b64encode(text.encode()).decode(), content_type


def decode_data(data: bytes, content_type: Attribute) -> Any:
    """Data that does not fit its content type stays bytes: one bad event must not stop a reader."""
    with suppress(ValueError, RecursionError):
        if _is_json(content_type):
            return from_json(data)
        if media_type(content_type).startswith("text/") or media_type(content_type).endswith(("/xml", "+xml")):
            return data.decode()
    return data


def encode_event(event: AnyEvent, source: str) -> Message:
    event = as_event(event)
    message: Message = {
        "specVersion": "1.0",
        "type": event.type,
        "id": event.id or str(uuid.uuid4()),
        "source": event.source or source,
    }
    attributes = dict(event.attributes)
    if event.data is not None:
        content_type = str(attributes.get("datacontenttype", ""))
        message["binaryData"], attributes["datacontenttype"] = encode_data(event.data, content_type)
    message["attributes"] = {name: {_attribute_kind(name, value): value} for name, value in attributes.items()}
    return message


def decode_recorded(message: Message) -> Recorded:
    """Decodes an edri.v1.RecordedEvent."""
    event = message["event"]
    attributes = {name: value for name, typed in event.get("attributes", {}).items() for value in typed.values()}
    copied = "edriorigin" in attributes and re.fullmatch(r"[0-9a-fA-F]{32}:[0-9]+", str(attributes["edriorigin"]))
    for name in ("actor", "cause", "origin", "route"):
        if name in message:
            attributes["edri" + name] = ",".join(message[name]) if name == "route" else message[name]
        elif "origin" in message or (copied and name in ("origin", "route")):
            attributes.pop("edri" + name, None)  # of a link, only the server's word counts
    data = event.get("textData", "").encode() or base64.b64decode(event.get("binaryData", ""))
    has_data = "textData" in event or "binaryData" in event
    return Recorded(
        type=event["type"],
        data=decode_data(data, attributes.get("datacontenttype", "application/json")) if has_data else None,
        id=event["id"],
        source=event["source"],
        attributes=attributes,
        stream=message.get("stream", ""),
        revision=int(message.get("revision", 0)),
        position=int(message.get("position", 0)),
        stamp=decode_time(message.get("stamp", 0)),
    )


def decode_entry(message: Message) -> Entry:
    value = decode_data(base64.b64decode(message.get("value", "")), message.get("contentType", "text/plain"))
    return Entry(message["key"], value, int(message["revision"]))


def _is_json(content_type: Attribute) -> bool:
    return media_type(content_type).endswith(("/json", "+json"))


def _attribute_kind(name: str, value: Attribute) -> str:
    if isinstance(value, int):
        return "ceBoolean" if isinstance(value, bool) else "ceInteger"
    return {"time": "ceTimestamp", "dataschema": "ceUri"}.get(name, "ceString")
