"""Reads of the history that resume at another node, without gaps or repeats.

Behind a proxy, an answer that was cut may end like a whole one. So a read ends only when a cursor
says "end". Some nodes do not mark the end. There the client asks for the read's last event, and goes
on until it has that event.
"""

from __future__ import annotations

import base64
import math
from collections.abc import AsyncGenerator, Callable
from datetime import datetime
from urllib.parse import urlencode

from ._internal.defaults.declaration import Following
from ._internal.connection.epochs import stream_name
from ._errors import Error
from ._internal.connection.http import Response
from ._internal.connection.io import Receiver
from ._internal.values.encode import from_json
from ._internal.connection.older_nodes import skip_older_node
from ._internal.client.read_warnings import warn_of_read
from ._transport import Attempt, Transport, Tries
from ._values import Batch, Message, Recorded

# A node sends a cursor this often, even without events.
_PROGRESS_SECONDS = 5

_LINES = {"Edri-Mark-End": "true"}
_BATCH = {"Accept": "application/cloudevents-batch+json"}


def read_events(transport: Transport, query: Message, limit: int | None) -> AsyncGenerator[Recorded, None]:
    return events_of(read_batches(transport, query, limit, "", whole=False))


async def events_of(batches: AsyncGenerator[Batch, None]) -> AsyncGenerator[Recorded, None]:
    try:
        async for batch in batches:
            for event in batch.events:
                yield event
    finally:
        await batches.aclose()


async def read_batches(
    transport: Transport,
    query: Message,
    limit: int | None,
    cursor: str,
    whole: bool = True,
    receiver: Receiver | None = None,
    stopping: Callable[[], bool] = lambda: False,
    on_mark: Callable[[str, Message], None] = warn_of_read,
) -> AsyncGenerator[Batch, None]:
    """whole keeps the events that were appended after the read began: the batch's cursor has passed them."""
    timeout = math.inf if query.get("follow") else transport.timeout
    tries = Tries(timeout, stopping)
    await transport.require_level(tries)
    reached, goal = -math.inf, math.inf  # see _place
    while limit != 0 and reached < goal:
        path = _path({**query, "cursors": True, "cursor": cursor, "limit": limit})
        try:
            with Attempt(transport, tries) as attempt:
                first = True
                async for events, mark in _batches(await attempt.send(path, None, _LINES, _PROGRESS_SECONDS, receiver)):
                    if first and "end" not in mark and not query.get("follow"):
                        goal = min(goal, await _last_place(transport, query, tries))
                    if first and not events:
                        transport.epochs.saw_empty_read(attempt.epoch, query.get("stream", ""))
                    first = False
                    with Following(transport.declaration):
                        on_mark(query.get("stream") or "the history", mark)
                    for event in events:
                        reached = _place(query, event.position)
                        transport.epochs.saw(attempt.epoch, stream_name(event.stream), event.revision)
                    cursor = mark["cursor"]
                    if reached > goal:
                        yield Batch([e for e in events if whole or _place(query, e.position) <= goal], cursor)
                        return
                    yield Batch(list(events), cursor)
                    goal = reached if mark.get("end") else goal
                    limit = None if limit is None else limit - len(events)
                    tries = Tries(timeout, stopping)
            raise Error("unavailable", "the answer was cut")
        except Error as error:
            if limit != 0 and reached < goal:
                await transport.back_off(tries, skip_older_node(transport, tries, error))


def _path(parameters: Message) -> str:
    return "/v1/events?" + urlencode({name: value for name, value in parameters.items() if value}, doseq=True)


def _place(query: Message, position: int) -> float:
    """Returns a number that grows in the direction of the read."""
    return -position if query.get("reverse") else position


async def _last_place(transport: Transport, query: Message, tries: Tries) -> float:
    """Asks for the last event of a read. The answer is one JSON array, so a cut is noticed."""
    path = _path({**query, "reverse": not query.get("reverse"), "limit": 1})
    with Attempt(transport, tries) as attempt:
        events = from_json(await (await attempt.send(path, None, _BATCH, transport.timeout)).read())
    return _place(query, int(events[0]["edriposition"])) if events else -math.inf


async def _batches(response: Response) -> AsyncGenerator[tuple[list[Recorded], Message], None]:
    """Holds events back until the line of their cursor has come: a retry would bring them again."""
    events, rest = [], b""
    while piece := await response.read_some():
        *lines, rest = (rest + piece).split(b"\n")
        for line in map(from_json, lines):
            if line.pop("specversion", None):
                events.append(decode_structured(line))
            else:
                yield events, line
                events = []
    if events or rest:
        raise ConnectionError("the answer was cut")


def decode_structured(event: Message) -> Recorded:
    seconds, _, fraction = event.pop("edristamp").rstrip("Z").partition(".")
    return Recorded(
        type=event.pop("type"),
        data=base64.b64decode(event.pop("data_base64")) if "data_base64" in event else event.pop("data", None),
        id=event.pop("id"),
        source=event.pop("source"),
        stream=event.pop("edristream"),
        revision=int(event.pop("edrirevision")),
        position=int(event.pop("edriposition")),
        stamp=datetime.fromisoformat(f"{seconds}.{fraction[:6]:0<6}+00:00"),
        attributes=event,
    )
