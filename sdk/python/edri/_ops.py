"""The operations of a commit. A handler returns them as its effects."""

from __future__ import annotations

import uuid
from dataclasses import dataclass
from typing import Any, Union

from ._json import to_json
from ._values import Event, Message, Run, encode_data, encode_event, nanoseconds


@dataclass(frozen=True)
class Append:
    """Appends an event. expected is the revision that the stream must have; 0 for a new stream."""

    stream: str
    event: Event
    expected: int | None = None


@dataclass(frozen=True)
class Put:
    """Sets a key. expected is the revision that the key must have; 0 for a new key."""

    key: str
    value: Any
    """A str is stored as text, bytes as they are, and other values as JSON."""
    bucket: str = "default"
    expected: int | None = None
    ttl: float | None = None
    """The time to live; 0 for no expiry. By default the bucket's."""


@dataclass(frozen=True)
class Delete:
    """Deletes a key. A missing key is an error only if a revision is expected."""

    key: str
    bucket: str = "default"
    expected: int | None = None


@dataclass(frozen=True)
class Start:
    """Starts a run, by default with a new id. Fails with "exists" while a run with this id is under way."""

    workflow: str
    input: Any = None
    id: str = ""


@dataclass(frozen=True)
class Signal:
    """Sends a signal to a run, or to the last run with an id."""

    run: Run | str
    name: str
    input: Any = None


@dataclass(frozen=True)
class Respond:
    """Answers the request that a handler was given. The default type is the request's, plus ".response"."""

    data: Any = None
    type: str = ""


Op = Union[Append, Put, Delete, Start, Signal]


@dataclass(frozen=True)
class Appended:
    """Says where an appended event is in the history."""

    position: int
    revision: int
    duplicate: bool
    """The event was already stored at this position. Then revision is 0."""


def encode_op(op: Op, source: str) -> Message:
    """Returns an edri.v1.Op. In its JSON form, null is an absent field."""
    if isinstance(op, Append):
        return {"append": {"stream": op.stream, "revision": op.expected, "event": encode_event(op.event, source)}}
    if isinstance(op, Put):
        value, content_type = encode_data(op.value, "text/plain; charset=utf-8" if isinstance(op.value, str) else "")
        key = {"bucket": op.bucket, "key": op.key, "revision": op.expected}
        return {"putKey": {**key, "value": value, "contentType": content_type, "ttl": nanoseconds(op.ttl)}}
    if isinstance(op, Delete):
        return {"deleteKey": {"bucket": op.bucket, "key": op.key, "revision": op.expected}}
    if isinstance(op, Start):
        return {"startRun": {"type": op.workflow, "id": op.id or str(uuid.uuid4()), "input": to_json(op.input)}}
    if isinstance(op, Signal):
        return {"signalRun": {**encode_run(op.run), "signal": {"name": op.name, "input": to_json(op.input)}}}
    raise TypeError(f"{op!r} is not an operation: use Append, Put, Delete, Start or Signal")


def encode_run(run: Run | str) -> Message:
    return {"id": run} if isinstance(run, str) else {"id": run.id, "number": str(run.number)}
