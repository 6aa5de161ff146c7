"""Puts the writes that tasks make at the same time into one commit.

One commit is under way at a time, and the next takes all writes that came meanwhile. So a lone
write waits for no timer, and writes keep their order. Each entry of the queue is a task that waits.
"""

from __future__ import annotations

import asyncio
import copy
from collections import deque
from collections.abc import Awaitable, Callable, Sequence
from typing import NamedTuple

from ._errors import Error
from ._order import Round, outage_of
from ._values import Message

_MAX_OPS = 500
_MAX_BYTES = 512 << 10

# No single write is to blame for these.
_COMMON_FAILURES = {"unavailable", "unauthenticated", "no_space"}

Send = Callable[[list[list[bytes]]], Awaitable[Sequence["Message | Error"]]]
"""Commits writes, each a list of operations, and returns their outcomes. Raises Error if none took effect."""


class _Write(NamedTuple):
    ops: list[bytes]
    outcome: asyncio.Future[Message]
    after: list[asyncio.Future[bool]]  # the separate commits that must end first


class Batcher:
    """Belongs to one loop."""

    def __init__(self, send: Send) -> None:
        self._send = send
        self._queue: deque[_Write] = deque()
        self._sender: asyncio.Task[None] | None = None
        self._round: Round | None = None

    def current_round(self) -> Round:
        if not self._round:
            self._round = Round()
            asyncio.get_running_loop().call_soon(self._end_round)
        return self._round

    def _end_round(self) -> None:
        self._round = None

    async def write(self, ops: list[bytes]) -> Message:
        """A write that is canceled may take effect."""
        outcome: asyncio.Future[Message] = asyncio.get_running_loop().create_future()
        self._queue.append(_Write(ops, outcome, self.current_round().add_batched(ops, outcome)))
        if not self._sender or self._sender.done():
            self._sender = asyncio.create_task(self._send_all())
        return await outcome

    async def _send_all(self) -> None:
        batch: list[_Write] = []
        try:
            while self._queue:
                if after := self._queue[0].after:
                    await asyncio.wait(after)
                if batch := self._take():
                    await self._commit(batch)
                await asyncio.sleep(0)  # the tasks that were just answered join the next commit
        finally:
            for write in (*batch, *self._queue):  # only if this task was canceled
                write.outcome.cancel()

    def _take(self) -> list[_Write]:
        batch: list[_Write] = []
        ops = size = 0
        while self._queue:
            write = self._queue[0]
            ops, size = ops + len(write.ops), size + sum(map(len, write.ops))
            if batch and (ops > _MAX_OPS or size > _MAX_BYTES):
                break
            if write.after:
                if not all(commit.done() for commit in write.after):
                    break
                if (error := outage_of(write.after)) and not write.outcome.done():
                    write.outcome.set_exception(error)
            if not self._queue.popleft().outcome.done():
                batch.append(write)
        return batch

    async def _commit(self, batch: list[_Write]) -> None:
        outcomes: Sequence[Message | Exception]
        try:
            outcomes = await self._send([write.ops for write in batch])
        except Exception as error:  # noqa: BLE001 (the writers raise it)
            if len(batch) > 1 and isinstance(error, Error) and error.code not in _COMMON_FAILURES:
                await self._commit(batch[: len(batch) // 2])  # finds the write that was refused
                await self._commit(batch[len(batch) // 2 :])
                return
            outcomes = [error, *(copy.copy(error) for _ in batch[1:])]  # each gets its own traceback
        for write, outcome in zip(batch, outcomes):
            if write.outcome.done():
                continue
            if isinstance(outcome, Exception):
                write.outcome.set_exception(outcome)
            else:
                write.outcome.set_result(outcome)
