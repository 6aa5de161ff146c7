"""Reads of the history that resume at another node, without gaps or repeats.

Behind a proxy, an answer that was cut may end like a whole one. So a read ends only when a cursor
says "end". Some nodes do not mark the end. There the client asks for the read's last event, and goes
on until it has that event.
"""

from __future__ import annotations

import base64
import math
from collections.abc import Generator, Iterator
from datetime import datetime
from http.client import HTTPResponse, IncompleteRead
from urllib.parse import urlencode

from ._errors import Error
from ._json import from_json
from ._process import this_process
from ._transport import Transport, Tries
from ._values import Message, Recorded

# A node sends a cursor this often, even without events.
_PROGRESS_SECONDS = 5

_LINES = {"Edri-Mark-End": "true"}
_BATCH = {"Accept": "application/cloudevents-batch+json"}


def read_events(transport: Transport, query: Message, limit: int | None) -> Generator[Recorded, None, None]:
    timeout = math.inf if query.get("follow") else transport.timeout
    tries, cursor = Tries(timeout), ""
    reached, goal = -math.inf, math.inf  # see _place
    while limit != 0 and reached < goal:
        path = _path({**query, "cursors": True, "cursor": cursor, "limit": limit})
        try:
            with transport.attempt(path, None, _LINES, tries, _PROGRESS_SECONDS) as response:
                for i, (events, mark) in enumerate(_batches(response)):
                    if i == 0 and "end" not in mark and not query.get("follow"):
                        goal = min(goal, _last_place(transport, query, tries))
                    for event in events:
                        reached = _place(query, event.position)
                        if reached > goal:
                            return  # it was appended after the read began
                        yield event
                    cursor = mark["cursor"]
                    goal = reached if mark.get("end") else goal
                    limit = None if limit is None else limit - len(events)
                    tries = Tries(timeout)
            raise Error("unavailable", "the answer was cut")
        except Error as error:
            if limit != 0 and reached < goal:
                tries.back_off(error)


def _path(parameters: Message) -> str:
    return "/v1/events?" + urlencode({name: value for name, value in parameters.items() if value}, doseq=True)


def _place(query: Message, position: int) -> float:
    """Returns a number that grows in the direction of the read."""
    return -position if query.get("reverse") else position


def _last_place(transport: Transport, query: Message, tries: Tries) -> float:
    """Asks for the last event of a read. The answer is one JSON array, so a cut is noticed."""
    path = _path({**query, "reverse": not query.get("reverse"), "limit": 1})
    with transport.attempt(path, None, _BATCH, tries, transport.timeout) as response:
        events = from_json(response.read())
    return _place(query, int(events[0]["edriposition"])) if events else -math.inf


def _batches(response: HTTPResponse) -> Iterator[tuple[list[Recorded], Message]]:
    """Holds events back until the line of their cursor has come: a retry would bring them again."""
    events, rest, process = [], b"", this_process()
    while piece := response.read1(1 << 16):  # readline would take a broken connection for the end
        *lines, rest = (rest + piece).split(b"\n")
        for line in map(from_json, lines):
            if line.pop("specversion", None):
                events.append(_decode(line))
            else:
                yield events, line
                events = []
        if process != this_process():
            raise ConnectionError("the connection belongs to the parent process")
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
