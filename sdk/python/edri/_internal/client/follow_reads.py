"""Reads that wait for new events. They end when their client is closed."""

from __future__ import annotations

from collections.abc import AsyncGenerator

from ..._reader import events_of, read_batches
from ..._transport import Transport
from ..._values import Batch, Message, Recorded
from ..connection.open_watches import Lifetime


def follow_events(transport: Transport, query: Message) -> AsyncGenerator[Recorded, None]:
    events = events_of(follow_batches(transport, query, ""))
    return Lifetime(transport.watches).iterate(events)


def follow_batches(transport: Transport, query: Message, cursor: str) -> AsyncGenerator[Batch, None]:
    query = {**query, "follow": True}
    life = Lifetime(transport.watches)

    async def read() -> AsyncGenerator[Batch, None]:
        with life.receiver() as receive:
            batches = read_batches(transport, query, None, cursor, receiver=receive, stopping=life.has_ended)
            try:
                async for batch in batches:
                    yield batch
            finally:
                await batches.aclose()

    return life.iterate(read())
