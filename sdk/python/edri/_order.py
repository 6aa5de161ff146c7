"""Keeps the order of writes that begin in one round of the event loop, as with asyncio.gather.

The batcher orders its own writes. A transaction or a write with an idempotency key needs a separate commit. Such a
commit waits only for the round's earlier writes to the same stream, key or run. All other commits run in parallel.
"""

from __future__ import annotations

import asyncio
import json
from collections.abc import Awaitable, Callable
from typing import Any

from ._errors import Error, OutcomeUnknown
from ._values import Message


class Round:
    """The writes that have begun in one round. A target is a stream, a key or a run."""

    def __init__(self) -> None:
        # The last separate commit of each target. Its result is true if an outage has ended the commit.
        self._commits: dict[str, asyncio.Future[bool]] = {}
        # The batched writes of each target since that commit.
        self._writes: dict[str, list[asyncio.Future[Message]]] = {}
        # Most rounds have no separate commit, so batched writes are decoded only on demand.
        self._undecoded: list[tuple[list[bytes], asyncio.Future[Message]]] = []

    def add_batched(self, ops: list[bytes], outcome: asyncio.Future[Message]) -> list[asyncio.Future[bool]]:
        """Records a batched write, and returns the commits for which it must wait."""
        self._undecoded.append((ops, outcome))
        return self._last_commits(_targets(ops)) if self._commits else []

    async def commit(self, ops: list[bytes], send: Callable[[list[bytes]], Awaitable[Message]]) -> Message:
        """Sends a separate commit after the earlier writes to its targets."""
        for batched, outcome in self._undecoded:
            for target in _targets(batched):
                self._writes.setdefault(target, []).append(outcome)
        self._undecoded.clear()

        targets = _targets(ops)
        commits = self._last_commits(targets)
        earlier: list[asyncio.Future[Any]] = [*commits]
        ended: asyncio.Future[bool] = asyncio.get_running_loop().create_future()
        for target in targets:
            earlier += self._writes.pop(target, [])
            self._commits[target] = ended

        outage = False
        try:
            if earlier:
                await asyncio.wait(earlier)
            if error := outage_of(commits):
                raise error
            return await send(ops)
        except (Error, OutcomeUnknown) as failure:
            outage = not isinstance(failure, Error) or failure.code == "unavailable"
            raise
        finally:
            if all(write.done() for write in earlier):
                ended.set_result(outage)
            else:  # this commit was canceled, but later writes must still wait for the earlier writes
                asyncio.gather(*earlier, return_exceptions=True).add_done_callback(lambda _: ended.set_result(False))

    def _last_commits(self, targets: set[str]) -> list[asyncio.Future[bool]]:
        return [self._commits[target] for target in targets if target in self._commits]


def outage_of(commits: list[asyncio.Future[bool]]) -> Error | None:
    """Returns the error for a write that has waited through an outage. Otherwise each write would add its own timeout."""
    if any(commit.result() for commit in commits):
        return Error("unavailable", "not sent, because an earlier write to the same stream, key or run got no answer")
    return None


def _targets(ops: list[bytes]) -> set[str]:
    targets = set()
    for op in ops:
        for kind, body in json.loads(op).items():
            if kind in ("append", "checkStream"):
                targets.add(f"stream {body.get('stream') or _default_stream(body.get('event', {}))}")
            elif kind.endswith("Key"):
                targets.add(f"key {body.get('bucket')}/{body.get('key')}")
            elif kind.endswith("Run"):
                targets.add(f"run {body.get('id')}")
    return targets


def _default_stream(event: Message) -> object:
    """An append without a stream goes to the stream that the event's subject or source names."""
    return event.get("attributes", {}).get("subject", {}).get("ceString") or event.get("source")
