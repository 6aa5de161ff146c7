"""Finds the order of writes that begin in one round of the event loop, as with asyncio.gather.

A write follows the round's earlier writes to the same target: a stream, a key or a run.
"""

from __future__ import annotations

import asyncio
import json

from ..._errors import Error, OutcomeUnknown
from ..._values import Message


class Write:
    """A transaction needs a commit of its own, as does a write with an idempotency key. Other writes are plain."""

    def __init__(self, ops: list[bytes], plain: bool) -> None:
        self.ops = ops
        self.plain = plain
        loop = asyncio.get_running_loop()
        self.outcome: asyncio.Future[Message] = loop.create_future()
        self.ended: asyncio.Future[bool] = loop.create_future()
        """True if an outage has ended the write. Unlike outcome, it outlasts the caller's cancel."""
        self.after: list[Write] = []
        """The previous write to each target."""
        self.follows_transaction = False
        self.lane = 0

    def end(self, outcome: Message | Exception) -> None:
        self.after = []
        self.ended.set_result(is_outage(outcome))
        self.answer(outcome)

    def answer(self, outcome: Message | Exception) -> None:
        if self.outcome.done():
            return
        if isinstance(outcome, Exception):
            self.outcome.set_exception(outcome)
        else:
            self.outcome.set_result(outcome)


class Round:
    """The writes that have begun in one round."""

    def __init__(self) -> None:
        self._last: dict[str, Write] = {}
        # Most rounds have no transaction, so plain writes are decoded only on demand.
        self._undecoded: list[Write] = []

    def add(self, write: Write) -> None:
        """Records a write, and sets the writes that it follows."""
        self._undecoded.append(write)
        if self._last or not write.plain:
            for undecoded in self._undecoded:
                self._link(undecoded)
            self._undecoded.clear()

    def _link(self, write: Write) -> None:
        targets = _targets(write.ops)
        write.after = [self._last[target] for target in targets if target in self._last]
        write.follows_transaction = any(not earlier.plain or earlier.follows_transaction for earlier in write.after)
        self._last.update(dict.fromkeys(targets, write))


def is_outage(outcome: Message | Exception) -> bool:
    return isinstance(outcome, OutcomeUnknown) or (isinstance(outcome, Error) and outcome.code == "unavailable")


def not_sent() -> Error:
    """The error of a write that has waited through an outage. Otherwise each write would add its own timeout."""
    return Error("unavailable", "not sent, because an earlier write to the same stream, key or run got no answer")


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
