"""Notices when a client moves to another epoch, and guards its expected revisions from then on.

A restored cluster gives old revisions to new changes. So a client that has moved may expect no higher revision
of a stream or key than it has seen in the new epoch. The cluster itself refuses a lower one.
"""

from __future__ import annotations

import json
import logging
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field

from ..._errors import Error
from ..._values import Message

logger = logging.getLogger("edri")

# Bounds each half of the remembered names. A forgotten name must be read again.
_MAX_SEEN = 50_000
# Before a remembered name, it stands for the refusal of its revision.
_REFUSED = "refused "


@dataclass
class _Period:
    """The time in one epoch. A move replaces it as a whole, so threads and forks need no lock."""

    epoch: str
    moves: int
    seen: dict[str, int] = field(default_factory=dict)
    older: dict[str, int] = field(default_factory=dict)


class Epochs:
    """Epochs are in hex."""

    def __init__(self) -> None:
        self._period = _Period("", 0)

    @property
    def current(self) -> str:
        return self._period.epoch

    @property
    def moves(self) -> int:
        return self._period.moves

    def meet(self, epoch: str | None) -> str:
        """Notes and returns the epoch of an answer."""
        before = self._period
        if epoch and epoch != before.epoch:
            self._period = _Period(epoch, before.moves + 1 if before.epoch else 0)
            if before.epoch:
                logger.warning(
                    "the client has moved from epoch %s to %s: the cluster was restored or replaced, "
                    "or the addresses are of separate clusters",
                    before.epoch,
                    epoch,
                )
        return epoch or before.epoch

    def saw(self, epoch: str, name: str, revision: int) -> None:
        """Notes that the program gets a revision from an epoch."""
        period = self._period
        if period.moves and period.epoch == epoch:
            if len(period.seen) >= _MAX_SEEN:
                period.older, period.seen = period.seen, {}
            period.seen[name] = max(revision, self._highest(epoch, name))

    def saw_empty_read(self, epoch: str, stream: str) -> None:
        """Notes a read that finds nothing, as after a snapshot.

        That allows only a revision which was refused before: the snapshot may be from the old epoch.
        """
        self.saw(epoch, stream_name(stream), self._highest(epoch, _REFUSED + stream_name(stream)))

    def saw_answer(self, epoch: str, procedure: str, request: bytes, answer: Message) -> None:
        if self.moves:
            for name, entry in _entries_in(procedure, json.loads(request), answer):
                self.saw(epoch, name, int(entry.get("revision", 0)))

    def saw_result(self, epoch: str, ops: list[bytes], result: Message) -> None:
        if self.moves:
            for op, done in zip(ops, result.get("results", [])):
                if revision := done.get("appended", done.get("keyChanged", {})).get("revision"):
                    self.saw(epoch, _expectation(op)[0], int(revision))

    def refusal(self, epoch: str, ops: list[bytes]) -> Error | None:
        """Returns an error if a commit for an epoch expects a revision that may be from another."""
        if not self.moves:
            return None
        error = None
        earlier: Counter[str] = Counter()  # appends of this commit
        for op in ops:
            name, revision = _expectation(op)
            if revision > self._highest(epoch, name) + earlier[name]:
                self.saw(epoch, _REFUSED + name, revision)
                error = Error(
                    "epoch_changed",
                    f"the cluster was restored or replaced, so revision {revision} of {name} may mean another state; "
                    "read it again with this client",
                )
            elif "append" in json.loads(op):
                earlier[name] += 1
        return error

    def _highest(self, epoch: str, name: str) -> int:
        period = self._period
        return period.seen.get(name, period.older.get(name, 0)) if period.epoch == epoch else 0


def stream_name(stream: str) -> str:
    return f'stream "{stream}"'


def key_name(bucket: str, key: str) -> str:
    return f'key "{key}" of bucket "{bucket or "default"}"'


def _expectation(op: bytes) -> tuple[str, int]:
    """Returns an operation's stream or key, and the revision that it expects; 0 for none."""
    [(kind, body)] = json.loads(op).items()
    if kind == "append":
        subject = body["event"].get("attributes", {}).get("subject", {}).get("ceString")
        name = stream_name(body["stream"] or subject or body["event"]["source"])
    elif kind == "checkStream":
        name = stream_name(body["stream"])
    elif kind in ("putKey", "deleteKey", "compareKey"):
        name = key_name(body["bucket"], body["key"])
    else:
        return "", 0
    return name, int(body.get("revision") or 0)


def _entries_in(procedure: str, request: Message, answer: Message) -> Iterator[tuple[str, Message]]:
    """Yields the keys and events of an answer, each after its name."""
    if procedure == "Keys/Get":
        yield key_name(request["bucket"], request["key"]), answer
    elif procedure == "Keys/List":
        yield from ((key_name(request["bucket"], entry["key"]), entry) for entry in answer.get("keys", []))
    elif procedure == "Subscriptions/Fetch":
        for delivery in answer.get("deliveries", []):
            yield stream_name(delivery["event"].get("stream", "")), delivery["event"]
