"""Reads of the history that resume at another node, without gaps or repeats.

Behind a proxy, an answer that was cut may end like a whole one. So a read ends only when a cursor
says "end".
"""

from __future__ import annotations

import base64
import math
from collections.abc import AsyncGenerator, Callable
from datetime import datetime
from urllib.parse import urlencode

from ._internal.warnings.scope import Within
from ._internal.connection.revisions import current_seen, stream_name
from ._errors import Error
from ._internal.connection.http import Response
from ._internal.connection.io import Receiver
from ._internal.values.encode import from_json
from ._internal.client.read_warnings import warn_of_read
from ._transport import Attempt, Transport, Tries
from ._values import Batch, Message, Recorded

# A node sends a cursor this often, even without events.
_PROGRESS_SECONDS = 5

_LINES = {"Edri-Mark-End": "true"}


def read_events(transport: Transport, query: Message, limit: int | None) -> AsyncGenerator[Recorded, None]:
    return events_of(read_batches(transport, query, limit, ""))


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
    receiver: Receiver | None = None,
    stopping: Callable[[], bool] = lambda: False,
    on_mark: Callable[[str, Message], None] = warn_of_read,
) -> AsyncGenerator[Batch, None]:
    timeout = math.inf if query.get("follow") else transport.timeout
    tries = Tries(timeout, stopping)
    await transport.check_version(tries)
    ended = False
    while limit != 0 and not ended:
        path = _path({**query, "cursors": True, "cursor": cursor, "limit": limit})
        try:
            with Attempt(transport, tries) as attempt:
                async for events, mark in _batches(await attempt.send(path, None, _LINES, _PROGRESS_SECONDS, receiver)):
                    with Within(transport.scope):
                        on_mark(query.get("stream") or "the history", mark)
                    if seen := current_seen.get():
                        for event in events:
                            seen.saw(attempt.epoch, stream_name(event.stream), event.revision)
                    cursor = mark["cursor"]
                    yield Batch(list(events), cursor)
                    ended = bool(mark.get("end"))
                    limit = None if limit is None else limit - len(events)
                    tries = Tries(timeout, stopping)
            raise Error("unavailable", "the answer was cut")
        except Error as error:
            if limit != 0 and not ended:
                await transport.back_off(tries, error)


def _path(parameters: Message) -> str:
    return "/v1/events?" + urlencode({name: value for name, value in parameters.items() if value}, doseq=True)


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
