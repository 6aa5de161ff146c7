"""The digest of an idempotency key's operations."""

from __future__ import annotations

import base64
import hashlib
from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Any

from ..._ops import Append, AppendLater, Op, Start, encode_op
from ..._values import Event, as_event, nanoseconds
from ..checks.rules import Converted
from ..values.encode import to_json
from ..values.pydantic_unset import with_all_fields


def with_event(op: Op, change: Callable[[Event], Event]) -> Op:
    """Returns the operation with its event changed, if it has an event."""
    return replace(op, event=change(as_event(op.event))) if isinstance(op, (Append, AppendLater)) else op


def digest(ops: Sequence[Op], source: str) -> str:
    """Returns the data that an idempotency key stands for. Generated ids, the clock and the client's own options do not count."""
    sha = hashlib.sha256()
    for op in ops:
        op = with_event(op, lambda event: replace(event, id=event.id or "-"))
        encoded = with_all_fields(encode_op, replace(op, id=op.id or "-") if isinstance(op, Start) else op, source)
        if isinstance(op, AppendLater) and op.at is None:
            encoded["appendLater"]["at"] = nanoseconds(op.delay)
            encoded["appendLater"].pop("delay", None)
        [fields] = encoded.values()
        for option in "follow", "idPerTime", "missingOk":
            fields.pop(option, None)
        sha.update(to_json(_filled(encoded)).encode())
    return base64.b64encode(sha.digest()).decode()


def _filled(message: Any) -> Any:
    """Sorts the fields and drops absent ones, so that a digest outlasts an upgrade of the client."""
    if not isinstance(message, dict):
        return message.given if isinstance(message, Converted) else message
    return {name: _filled(message[name]) for name in sorted(message) if message[name] is not None}
