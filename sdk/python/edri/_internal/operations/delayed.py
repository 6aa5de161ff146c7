"""The operations on delayed events."""

from __future__ import annotations

import time
from dataclasses import dataclass
from datetime import datetime

from ..._values import AnyEvent, Message, as_event, encode_event, encode_time, nanoseconds
from ..checks.options import checked

test_clusters: list[str] = []
"""The URLs of the test clusters that this process has open. Their clocks jump, so they must count a delay themselves."""

_TOO_LATE_SECONDS = 9 * 10**9
"""Replaces a later time or a longer delay, whose nanoseconds may not fit 64 bits. The cluster refuses it and names its limit."""


@checked
@dataclass(frozen=True)
class AppendLater:
    """Appends an event at a time, or after a delay. Give the event an id if you may want to cancel it."""

    stream: str
    event: AnyEvent
    at: datetime | None = None
    delay: float | None = None


@checked
@dataclass(frozen=True)
class CancelLater:
    """Takes back the delayed events with an id. The default source is the writer's own."""

    id: str
    source: str = ""


def delay_for_cluster(delay: float | None) -> float | None:
    """Returns the delay if the cluster is to count it."""
    return min(delay, _TOO_LATE_SECONDS) if test_clusters and delay and delay > 0 else None


def encode_due(op: AppendLater) -> str | None:
    if (op.at is None) == (op.delay is None):
        raise ValueError("a delayed event needs either at or delay")
    due = encode_time(op.at) if op.delay is None else nanoseconds(time.time() + op.delay)
    return str(min(int(due or 0), _TOO_LATE_SECONDS * 10**9))


def encode_later(op: AppendLater, source: str) -> Message:
    """Returns an edri.v1.AppendLater."""
    event = as_event(op.event)
    later: Message = {"stream": op.stream, "event": encode_event(event, source), "at": encode_due(op)}
    if event.id:
        later["idPerTime"] = True
    if delay := delay_for_cluster(op.delay):
        later["delay"] = nanoseconds(delay)
    return later
