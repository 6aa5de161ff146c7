"""Puts the writes that tasks make at the same time into few requests.

A lane is a queue of writes. It has one request under way at a time, and the next takes all writes that came
meanwhile. So a lone write waits for no timer, and writes keep their order. Each entry is a task that waits.

All plain writes use lane 0, and share commits. A transaction gets a new lane, so that it runs in parallel with other
writes. But if it follows a write that already waits for a transaction, it joins that lane, and shares its requests.
"""

from __future__ import annotations

import asyncio
import copy
import itertools
from collections import deque
from collections.abc import Awaitable, Callable, Sequence

from ..._errors import Error
from ..._values import Message
from .commit_many import SharingSessions, has_failed
from .write_order import Round, Write, is_outage, not_sent

_MAX_OPS = 500
_MAX_BYTES = 512 << 10
# For a request with several commits. A session keeps 64 KiB of their results for a retry.
_MAX_SEPARATE_OPS = 128

# The rounds of the event loop in which a task fails, and its TaskGroup cancels the other tasks.
_ROUNDS_TO_CANCEL = 3

# No single write is to blame for these.
_COMMON_FAILURES = {"unavailable", "unauthenticated", "no_space"}

Send = Callable[[list[list[bytes]]], Awaitable[Sequence["Message | Error"]]]
"""Commits plain writes, each a list of operations, and returns their outcomes. Raises Error if none took effect."""


class Batcher:
    """Belongs to one loop. Transactions need sessions."""

    def __init__(self, send: Send, sessions: SharingSessions | None = None) -> None:
        self._send = send
        self._sessions = sessions
        self._lanes: dict[int, tuple[deque[Write], asyncio.Task[None]]] = {}
        self._new_lanes = itertools.count(1)
        self._round: Round | None = None

    async def write(self, ops: list[bytes], plain: bool = True) -> Message:
        """Returns a plain write's edri.v1.OpResult, or a transaction's CommitResult. A canceled write may take effect."""
        write = Write(ops, plain)
        if not self._round:
            self._round = Round()
            asyncio.get_running_loop().call_soon(self._end_round)
        self._round.add(write)
        self._enqueue(write)
        return await write.outcome

    def _end_round(self) -> None:
        self._round = None

    def _enqueue(self, write: Write) -> None:
        if not write.plain:
            waiting = [earlier.lane for earlier in write.after if earlier.follows_transaction]
            write.lane = min(waiting) if waiting else next(self._new_lanes)
        if write.lane in self._lanes and not self._lanes[write.lane][1].done():
            self._lanes[write.lane][0].append(write)
        else:
            queue = deque([write])
            self._lanes[write.lane] = queue, asyncio.create_task(self._send_all(write.lane, queue))

    async def _send_all(self, lane: int, queue: deque[Write]) -> None:
        batch: list[Write] = []
        try:
            while queue:
                if earlier := _waits_for(queue[0]):
                    await asyncio.wait(earlier)
                batch = _take(queue)
                if not all(write.plain for write in batch):
                    await self._commit_separately(batch)
                elif batch:
                    await self._commit_together(batch)
                await asyncio.sleep(0)  # the tasks that were just answered join the next request
        finally:
            self._lanes.pop(lane, None)
            for write in (*batch, *queue):
                if not write.ended.done():  # only if this task was canceled
                    write.outcome.cancel()
                    write.end(not_sent())

    async def _commit_together(self, batch: list[Write]) -> None:
        outcomes: Sequence[Message | Exception]
        try:
            outcomes = await self._send([write.ops for write in batch])
        except Exception as error:  # noqa: BLE001 (the writers raise it)
            if len(batch) > 1 and isinstance(error, Error) and error.code not in _COMMON_FAILURES:
                await self._commit_together(batch[: len(batch) // 2])  # finds the write that was refused
                await self._commit_together(batch[len(batch) // 2 :])
                return
            outcomes = _for_each(batch, error)
        await _end(batch, outcomes)

    async def _commit_separately(self, batch: list[Write]) -> None:
        """Gives each write a commit of its own."""
        window = len(batch)
        while batch:
            wanted = list(itertools.takewhile(lambda write: not write.outcome.done(), batch[:window]))
            if not wanted:
                batch[0].end({})
                batch = batch[1:]
                continue
            outcomes = await self._send_commits(wanted)
            if is_outage(outcomes[-1]):
                outcomes += _for_each(batch[len(outcomes) :], not_sent())
            await _end(batch, [o["results"][0] if write.plain and isinstance(o, dict) else o for write, o in zip(batch, outcomes)])
            batch = batch[len(outcomes) :]
            window = 2 * len(outcomes)  # a node that refuses many commits does not get the whole rest each time

    async def _send_commits(self, batch: list[Write]) -> list[Message | Exception]:
        assert self._sessions
        commits = [write.ops for write in batch]
        try:
            return await self._sessions.commit_many(commits, lambda: all(write.outcome.done() for write in batch))
        except Exception as error:  # noqa: BLE001 (the writers raise it)
            return _for_each(batch, error)


async def _end(batch: list[Write], outcomes: Sequence[Message | Exception]) -> None:
    """Ends the first writes of a batch. After a failure, its caller can cancel the later writes before they are sent."""
    if any(map(has_failed, outcomes)):
        for write, outcome in zip(batch, outcomes):
            write.answer(outcome)
        for _ in range(_ROUNDS_TO_CANCEL):
            await asyncio.sleep(0)
    for write, outcome in zip(batch, outcomes):
        write.end(outcome)


def _waits_for(write: Write) -> list[asyncio.Future[bool]]:
    return [earlier.ended for earlier in write.after if not earlier.ended.done()]


def _take(queue: deque[Write]) -> list[Write]:
    """Removes the writes of the next request from a lane. On the way it ends the writes that must not be sent."""
    batch: list[Write] = []
    taken: set[asyncio.Future[bool]] = set()
    ops = size = 0
    max_ops = _MAX_OPS
    while queue:
        write = queue[0]
        ops += len(write.ops)
        size += sum(map(len, write.ops))
        if not write.plain:
            max_ops = _MAX_SEPARATE_OPS
        if batch and (ops > max_ops or size > _MAX_BYTES):
            break
        failed = False
        if write.after:
            failed = any(earlier.ended.done() and earlier.ended.result() for earlier in write.after)
            # A canceled write must not end before the writes that it follows, because others may follow it.
            if (waiting := _waits_for(write)) and (write.outcome.done() or not taken.issuperset(waiting)):
                break
        queue.popleft()
        if failed or write.outcome.done():
            write.end(not_sent() if failed else {})
        else:
            batch.append(write)
            taken.add(write.ended)
    return batch


def _for_each(batch: list[Write], error: Exception) -> list[Message | Exception]:
    """Each write gets its own error, and so its own traceback."""
    return [copy.copy(error) if i else error for i in range(len(batch))]
