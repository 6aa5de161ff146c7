"""Reads of the history that resume at another node, without gaps or repeats."""

from __future__ import annotations

import base64
import json
import math
from collections.abc import Generator, Iterator
from datetime import datetime
from http.client import HTTPResponse, IncompleteRead
from urllib.parse import urlencode

from ._errors import Error
from ._transport import Transport, Tries
from ._values import Message, Recorded

# A node sends a cursor this often, even without events.
_PROGRESS_SECONDS = 5


def read_events(transport: Transport, query: Message, limit: int | None) -> Generator[Recorded, None, None]:
    timeout = math.inf if query.get("follow") else transport.timeout
    tries, cursor = Tries(timeout), ""
    while limit != 0:
        parameters = {**query, "cursors": True, "cursor": cursor, "limit": limit}
        path = "/v1/events?" + urlencode({name: value for name, value in parameters.items() if value}, doseq=True)
        try:
            with transport.attempt(path, None, tries, _PROGRESS_SECONDS) as response:
                for events, cursor in _batches(response):
                    yield from events
                    limit = None if limit is None else limit - len(events)
                    tries = Tries(timeout)
            if query.get("follow"):  # a proxy may end the answer cleanly
                raise Error("unavailable", "the stream of events ended")
            return
        except Error as error:
            tries.back_off(error)


def _batches(response: HTTPResponse) -> Iterator[tuple[list[Recorded], str]]:
    """Holds events back until their cursor has come: a retry would bring them again."""
    events, rest = [], b""
    while piece := response.read1(1 << 16):  # readline would take a broken connection for the end
        *lines, rest = (rest + piece).split(b"\n")
        for line in map(json.loads, lines):
            if line.pop("specversion", None):
                events.append(_decode(line))
            else:
                yield events, line["cursor"]
                events = []
    if events or rest or response.length:
        raise IncompleteRead(rest)


def _decode(event: Message) -> Recorded:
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
