"""Reads the snapshot of a stream, and the events after it."""

from __future__ import annotations

from typing import TypeVar

from ..._async_client import Calls
from ..._errors import Error
from .aggregate import Aggregate, Rules
from .command_ids import read_quietly

S = TypeVar("S")


async def load(rules: Rules[S], calls: Calls, stream: str) -> Aggregate[S]:
    if not stream:
        raise Error("invalid", "the stream of an aggregate is empty: pass its name")
    aggregate, moves = rules.new_aggregate(stream), calls._transport.epochs.moves
    snapshot = await calls.get(stream, bucket=rules.snapshots) if rules.snapshots else None
    last = await _last_revision(calls, stream)  # a read alone would not show that the last events were deleted
    if snapshot:
        rules.restore(aggregate, snapshot.value, last)
    try:
        await _read(rules, calls, aggregate, aggregate.position + 1 if aggregate._saved else 0)
    except Error as error:
        if error.code != "compacted":
            raise
        await _read(rules, calls, aggregate, 0)  # retention may have passed the snapshot, and spared the later events
    if calls._transport.epochs.moves != moves:
        raise Error("epoch_changed", f"the cluster was restored or replaced while stream {stream!r} was loaded")
    if aggregate.revision < last:
        raise Error("compacted", f"stream {stream!r} cannot be loaded: its revision {aggregate.revision + 1} was deleted")
    return aggregate


async def _last_revision(calls: Calls, stream: str) -> int:
    """Returns 0 also for a stream that the caller may not read. Only a read tells the difference."""
    request = {"prefix": stream, "limit": 1}
    heads = (await calls._transport.call("Events/ListStreams", request)).get("streams", [])
    return int(heads[0]["revision"]) if heads and heads[0]["name"] == stream else 0


async def _read(rules: Rules[S], calls: Calls, aggregate: Aggregate[S], start: int) -> None:
    """Applies the events that follow the aggregate's revision, up to the first gap."""
    events = read_quietly(calls, {"stream": aggregate._stream, "from": start}, [])  # the revisions show what is missing
    try:
        async for event in events:
            if event.revision > aggregate.revision + 1:
                return
            if event.revision > aggregate.revision:
                rules.apply(aggregate, event.type, event.data)
                aggregate.position = event.position
                aggregate._ids.note(event.attributes, event.position)
    finally:
        await events.aclose()
