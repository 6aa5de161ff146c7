"""Reads a snapshot of a stream, and the events after it."""

from __future__ import annotations

import math
from typing import TypeVar

from ..._async_client import Calls
from ..._errors import Error
from .aggregate import Aggregate, Rules
from .command_ids import read_quietly
from .snapshot_key import SnapshotKey, last_revision

S = TypeVar("S")


async def load(rules: Rules[S], calls: Calls, stream: str, until: float = math.inf, saves_any: bool = False) -> Aggregate[S]:
    """until is the last revision to apply. With saves_any it stores any snapshot that is due, and otherwise a rebuilt one."""
    if not stream:
        raise Error("invalid", "the stream of an aggregate is empty: pass its name")
    key, last = await _begin(calls, rules.snapshots, stream)
    if calls._transport.epochs.moves != key.moves:  # these were the client's first calls after a restore
        key, last = await _begin(calls, rules.snapshots, stream)
    missing = 0
    for aggregate in rules.starts(stream, [each for each in key.snapshots if each["revision"] <= min(last - 1, until)]):
        aggregate._key = key if key.is_usable and until == math.inf else None
        save_before = last if saves_any or (key.snapshots and not aggregate._saved) else 0
        starts = [aggregate.position + 1, 0] if aggregate._saved else [0]  # retention may have passed the snapshot, and spared later events
        for start in starts:
            if await _read(rules, calls, aggregate, start, until, save_before):
                break
        if calls._transport.epochs.moves != key.moves:
            raise Error("epoch_changed", f"the cluster was restored or replaced while stream {stream!r} was loaded")
        if aggregate.revision >= min(last, until):
            await aggregate._save_due_snapshot()
            return aggregate
        missing = missing or aggregate.revision + 1
    raise Error("compacted", f"stream {stream!r} cannot be loaded: its revision {missing} was deleted")


async def _begin(calls: Calls, bucket: str, stream: str) -> tuple[SnapshotKey, int]:
    """Reads the snapshots, and the stream's last revision. Its events alone would not show that the last ones were deleted."""
    key = SnapshotKey(calls, bucket, stream, calls._transport.epochs.moves)
    await key.read()
    return key, await last_revision(calls, stream)


async def _read(rules: Rules[S], calls: Calls, aggregate: Aggregate[S], start: int, until: float, save_before: int) -> bool:
    """Applies the events that follow the aggregate's revision, up to the first gap. Returns False if start is compacted.

    It takes a due snapshot before the event with the revision save_before.
    """
    events = read_quietly(calls, {"stream": aggregate._stream, "from": start}, [])  # the revisions show what is missing
    try:
        with rules.guard.watching():
            async for event in events:
                if event.revision > min(aggregate.revision + 1, until):
                    break
                if event.revision <= aggregate.revision:
                    continue
                if event.revision == save_before:
                    rules.take_due_snapshot(aggregate, save_before)
                rules.apply(aggregate, event.type, event.data)
                aggregate.position = event.position
                aggregate._ids.note(event.attributes, event.position)
    except Error as error:
        if error.code != "compacted":
            raise
        return False
    finally:
        await events.aclose()
    return True
