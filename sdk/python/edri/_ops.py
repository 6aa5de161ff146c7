"""The operations of a commit. A handler returns them as its effects."""

from __future__ import annotations

import uuid
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Literal, Union

from ._internal.operations.delayed import AppendLater as AppendLater
from ._internal.operations.delayed import CancelLater as CancelLater
from ._internal.operations.delayed import encode_later
from ._internal.values.encode import encode_input, encode_message, to_json
from ._internal.checks.options import checked
from ._internal.operations.run_names import encode_followed, encode_run
from ._internal.operations.start import Conflict as Conflict
from ._internal.operations.start import Named as Named
from ._internal.operations.start import Reuse as Reuse
from ._internal.operations.start import Start as Start
from ._values import (
    AnyEvent,
    Expected,
    Message,
    Run,
    encode_data,
    encode_event,
    nanoseconds,
)


@checked
@dataclass(frozen=True)
class Append:
    """Appends an event. expected is the revision that the stream must have; 0 for a new stream."""

    stream: str
    event: AnyEvent
    expected: Expected = None


@checked
@dataclass(frozen=True)
class Put:
    """Sets a key in a bucket. expected is the revision that the key must have; 0 for a new key."""

    key: str
    value: Any
    """A str is stored as text, bytes as they are, and other values as JSON."""
    bucket: str = "default"
    expected: int | None = None
    ttl: float | None = None
    """The time to live; 0 for no expiry. By default the bucket's."""


@checked
@dataclass(frozen=True)
class Delete:
    """Deletes a key from a bucket. A missing key is an error only if a revision is expected."""

    key: str
    bucket: str = "default"
    expected: int | None = None


@checked
@dataclass(frozen=True)
class Check:
    """Fails the commit unless a key in a bucket has this revision; 0 for a key that must not exist."""

    key: str
    expected: int
    bucket: str = "default"


@checked
@dataclass(frozen=True)
class CheckStream:
    """Fails the commit unless a stream has this revision; 0 for a stream that must not exist. Appends nothing."""

    stream: str
    expected: int | Literal["exists"]


@checked
@dataclass(frozen=True)
class Signal:
    """Sends a signal to a run, or to the last run with an id. The input is sent as JSON."""

    run: Run | str
    name: str
    input: Any = None


@checked
@dataclass(frozen=True)
class Cancel:
    """Asks a run to clean up and end. edri records the reason with the run."""

    run: Run | str
    reason: str = ""


@checked
@dataclass(frozen=True)
class Terminate:
    """Ends a run at once, without its code. edri records the reason with the run."""

    run: Run | str
    reason: str = ""


@checked
@dataclass(frozen=True)
class Respond:
    """Answers the request that a handler was given. The default type is the request's, plus ".response".

    A gateway sends the status, the headers and the cookies (values of Set-Cookie) with its answer.
    content_type is the media type of the data.
    """

    data: Any = None
    type: str = ""
    status: int = 0
    headers: Mapping[str, str] = field(default_factory=dict, hash=False)
    cookies: Sequence[str] = ()
    content_type: str = ""


Op = Union[Append, AppendLater, CancelLater, Put, Delete, Check, CheckStream, Start, Signal, Cancel, Terminate]


@dataclass(frozen=True)
class Appended:
    """Says where an appended event is in the history."""

    position: int
    revision: int
    duplicate: bool
    """The event was already stored at this position. Then revision is 0."""


def encode_op(op: Op, source: str) -> Message:
    """Returns an edri.v1.Op. In its JSON form, null is an absent field."""
    if isinstance(op, (Append, CheckStream)):
        expected: Message = {"exists": True} if op.expected == "exists" else {"revision": op.expected}
        if isinstance(op, CheckStream):
            return {"checkStream": {"stream": op.stream, **expected}}
        return {"append": {"stream": op.stream, **expected, "event": encode_event(op.event, source)}}
    if isinstance(op, Put):
        value, content_type = encode_data(op.value, "text/plain; charset=utf-8" if isinstance(op.value, str) else "")
        key = {"bucket": op.bucket, "key": op.key, "revision": op.expected}
        return {"putKey": {**key, "value": value, "contentType": content_type, "ttl": nanoseconds(op.ttl)}}
    if isinstance(op, (Delete, Check)):
        key = {"bucket": op.bucket, "key": op.key, "revision": op.expected}
        return {"deleteKey" if isinstance(op, Delete) else "compareKey": key}
    if isinstance(op, AppendLater):
        return {"appendLater": encode_later(op, source)}
    if isinstance(op, CancelLater):
        return {"cancelLater": {"source": op.source or source, "id": op.id, "missingOk": True}}
    if isinstance(op, Start):
        root = "effect/" if op.cause else ""  # effect ids begin with the run's id up to its first slash
        return {"startRun": {**encode_start(op), "id": op.id or f"{root}{uuid.uuid4()}"}}
    if isinstance(op, Signal):
        return {"signalRun": {**encode_followed(op.run), "signal": {"name": op.name, "input": str(encode_message(op.input))}}}
    if isinstance(op, (Cancel, Terminate)):
        run = encode_followed(op.run) if isinstance(op, Cancel) else encode_run(op.run)
        return {"cancelRun" if isinstance(op, Cancel) else "terminateRun": {**run, "reason": op.reason}}
    raise TypeError(f"{op!r} is not an operation: use Append, Put, Start or another class of edri.Op")


def encode_start(op: Start) -> Message:
    return {
        "type": op.workflow if isinstance(op.workflow, str) else op.workflow.name,
        "id": op.id,
        "input": str(start_input(op)),
        "version": op.version,
        "reuse": op.reuse.upper(),
        "conflict": op.conflict.upper(),
        "delay": nanoseconds(op.delay),
        "timeout": nanoseconds(op.timeout),
        "attributes": to_json(op.attributes) if op.attributes else None,
        "memo": None if op.memo is None else to_json(op.memo),
        "correlation": op.correlation,
        "signal": op.signal and {"name": op.signal[0], "input": str(encode_message(op.signal[1]))},
        **({"priority": op.priority} if op.priority else {}),  # an empty field would change the digests of idempotency keys
        **({"cause": op.cause} if op.cause else {}),
        **({"passSignal": True} if op.pass_signal else {}),
    }


def start_input(op: Start) -> str:
    """Another version of the workflow may have another annotation."""
    same = not op.version or op.version == getattr(op.workflow, "version", 0)
    return encode_input(op.workflow if same else "", op.input)
