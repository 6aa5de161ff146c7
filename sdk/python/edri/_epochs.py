"""Notices when a client moves to another epoch, and guards its expected revisions from then on.

A restored cluster gives old revisions to new changes. So a client that has moved may expect a revision
only of a stream or key that it has seen in the new epoch.
"""

from __future__ import annotations

import json
import logging
from collections.abc import Iterator
from dataclasses import dataclass, field

from ._errors import Error
from ._values import Message

logger = logging.getLogger("edri")

# Bounds each half of the remembered names. A forgotten name must be read again.
_MAX_SEEN = 50_000
# Before a remembered name, it stands for the refusal of its revision.
_REFUSED = "refused "


@dataclass
class _Visit:
    """The time in one epoch. A move replaces it as a whole, so threads and forks need no lock."""

    epoch: str
    moves: int
    seen: set[str] = field(default_factory=set)
    older: set[str] = field(default_factory=set)


class Epochs:
    """Epochs are in hex."""

    def __init__(self) -> None:
        self._visit = _Visit("", 0)

    @property
    def current(self) -> str:
        return self._visit.epoch

    @property
    def moves(self) -> int:
        return self._visit.moves

    def meet(self, epoch: str | None) -> str:
        """Notes and returns the epoch of an answer. Older nodes name it only in their status."""
        before = self._visit
        if epoch and epoch != before.epoch:
            self._visit = _Visit(epoch, before.moves + 1 if before.epoch else 0)
            if before.epoch:
                logger.warning(
                    "the client has moved from epoch %s to %s: the cluster was restored or replaced, "
                    "or the addresses are of separate clusters",
                    before.epoch,
                    epoch,
                )
        return epoch or before.epoch

    def saw(self, epoch: str, name: str) -> None:
        """Notes that the program gets a revision from an epoch."""
        visit = self._visit
        if visit.moves and visit.epoch == epoch:
            if len(visit.seen) >= _MAX_SEEN:
                visit.older, visit.seen = visit.seen, set()
            visit.seen.add(name)

    def saw_read(self, epoch: str, stream: str) -> None:
        """Notes a read that may find nothing, as after a snapshot.

        That counts only after a refusal: the snapshot may be from the old epoch, so the program must hear of it once.
        """
        if self._has_seen(epoch, _REFUSED + stream_name(stream)):
            self.saw(epoch, stream_name(stream))

    def saw_answer(self, epoch: str, procedure: str, request: bytes, answer: Message) -> None:
        if self.moves:
            for name in _names_in(procedure, json.loads(request), answer):
                self.saw(epoch, name)

    def saw_result(self, epoch: str, ops: list[bytes], result: Message) -> None:
        if self.moves:
            for op, done in zip(ops, result.get("results", [])):
                if "revision" in done.get("appended", done.get("keyChanged", {})):
                    self.saw(epoch, _expectation(op)[0])

    def refusal(self, epoch: str, ops: list[bytes]) -> Error | None:
        """Returns an error if a commit for an epoch expects a revision that may be from another."""
        if not self.moves:
            return None
        error = None
        for name, revision in map(_expectation, ops):
            if revision and not self._has_seen(epoch, name):
                self.saw(epoch, _REFUSED + name)
                error = Error(
                    "epoch_changed",
                    f"the cluster was restored or replaced, so revision {revision} of {name} may mean another state; "
                    "read it again with this client",
                )
        return error

    def _has_seen(self, epoch: str, name: str) -> bool:
        visit = self._visit
        return visit.epoch == epoch and (name in visit.seen or name in visit.older)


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
    elif kind in ("putKey", "deleteKey", "compareKey"):
        name = key_name(body["bucket"], body["key"])
    else:
        return "", 0
    return name, int(body.get("revision") or 0)


def _names_in(procedure: str, request: Message, answer: Message) -> Iterator[str]:
    if procedure == "Keys/Get":
        yield key_name(request["bucket"], request["key"])
    elif procedure == "Keys/List":
        yield from (key_name(request["bucket"], entry["key"]) for entry in answer.get("keys", []))
    elif procedure == "Subscriptions/Fetch":
        yield from (stream_name(delivery["event"].get("stream", "")) for delivery in answer.get("deliveries", []))
