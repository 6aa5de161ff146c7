"""Notices when a client moves to another epoch, and guards its expected revisions from then on.

A restored cluster gives old revisions to new changes. So a client that has moved may expect no higher revision
of a stream or key than it has seen in the new epoch. The cluster itself refuses a lower one.

A worker's code may read with any client. So its effects are checked against the revisions that the whole process has seen.
"""

from __future__ import annotations

import json
import logging
from collections import Counter
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from typing import NamedTuple

from ..._errors import Error
from ..._values import Message

logger = logging.getLogger("edri")

# Bounds each half of the remembered names. A forgotten name must be read again.
_MAX_SEEN = 50_000
# Before a remembered name, it stands for the refusal of its revision.
_REFUSED = "refused "


class _Expectation(NamedTuple):
    name: str
    revision: int  # 0 for none
    appends: bool


class Revisions:
    """The highest revision of each stream and key that was seen in one epoch."""

    def __init__(self, remedy: str) -> None:
        self._remedy = remedy
        self._seen: dict[str, int] = {}
        self._older: dict[str, int] = {}

    def saw(self, name: str, revision: int) -> None:
        if len(self._seen) >= _MAX_SEEN:
            self._older, self._seen = self._seen, {}
        self._seen[name] = max(revision, self._highest(name))

    def saw_empty_read(self, stream: str) -> None:
        """Notes a read that finds nothing, as after a snapshot.

        That allows only a revision which was refused before: the snapshot may be from the old epoch.
        """
        self.saw(stream_name(stream), self._highest(_REFUSED + stream_name(stream)))

    def refusal(self, expectations: Iterable[_Expectation]) -> Error | None:
        """Returns an error if a commit expects a revision that may be from another epoch."""
        error = None
        earlier: Counter[str] = Counter()  # appends of this commit
        for name, revision, appends in expectations:
            if revision > self._highest(name) + earlier[name]:
                self.saw(_REFUSED + name, revision)
                doubt = f"revision {revision} of {name} may mean another state"
                error = Error("epoch_changed", f"the cluster was restored or replaced, so {doubt}; {self._remedy}")
            elif appends:
                earlier[name] += 1
        return error

    def check_ops(self, ops: list[Message]) -> None:
        """Raises the refusal of a handler's effects."""
        self._check(list(map(_expectation, ops)))

    def check_effects(self, effects: Message) -> None:
        """Raises the refusal of effects in the form of the worker protocol."""
        self._check(list(_expectations_in(effects)))

    def _check(self, expectations: list[_Expectation]) -> None:
        """Also notes the revisions that the appends make. The code can count them, and no host reports them."""
        if error := self.refusal(expectations):
            raise error
        heads: Counter[str] = Counter()
        for name, revision, appends in expectations:
            if appends:
                heads[name] = max(heads[name], revision) + 1
                self.saw(name, heads[name])

    def _highest(self, name: str) -> int:
        return self._seen.get(name, self._older.get(name, 0))


seen_in_process: dict[str, Revisions] = {}
"""Has an entry for each epoch to which a client or a worker of this process has moved."""


def note_move(epoch: str) -> None:
    seen_in_process.setdefault(epoch, Revisions("read it again in this process, or restart the worker"))


@dataclass
class _Period:
    """The time in one epoch. A move replaces it as a whole, so threads and forks need no lock."""

    epoch: str
    moves: int
    seen: Revisions = field(default_factory=lambda: Revisions("read it again with this client"))


class Epochs:
    """Epochs are in hex."""

    def __init__(self) -> None:
        self._period = _Period("", 0)
        self.is_of_worker = False
        """The commits are the effects of a worker's handlers."""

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
            if before.epoch:
                note_move(epoch)
                logger.warning(
                    "the client has moved from epoch %s to %s: the cluster was restored or replaced, "
                    "or the addresses are of separate clusters",
                    before.epoch,
                    epoch,
                )
            self._period = _Period(epoch, before.moves + 1 if before.epoch else 0)
        return epoch or before.epoch

    def saw(self, epoch: str, name: str, revision: int) -> None:
        """Notes that the program gets a revision from an epoch."""
        if epoch in seen_in_process:
            for revisions in self._noting(epoch):
                revisions.saw(name, revision)

    def saw_empty_read(self, epoch: str, stream: str) -> None:
        if epoch in seen_in_process:
            for revisions in self._noting(epoch):
                revisions.saw_empty_read(stream)

    def saw_answer(self, epoch: str, procedure: str, request: bytes, answer: Message) -> None:
        if epoch in seen_in_process:
            for name, entry in _entries_in(procedure, json.loads(request), answer):
                self.saw(epoch, name, int(entry.get("revision", 0)))

    def saw_result(self, epoch: str, ops: list[bytes], result: Message) -> None:
        if epoch in seen_in_process:
            for op, done in zip(ops, result.get("results", [])):
                if revision := done.get("appended", done.get("keyChanged", {})).get("revision"):
                    self.saw(epoch, _expectation(json.loads(op)).name, int(revision))

    def refusal(self, epoch: str, ops: list[bytes]) -> Error | None:
        """Returns an error if a commit for an epoch expects a revision that may be from another."""
        period = self._period
        if not period.moves:
            return None
        if period.epoch != epoch:
            period = _Period(epoch, period.moves)
        revisions = seen_in_process.get(epoch, period.seen) if self.is_of_worker else period.seen
        return revisions.refusal(_expectation(json.loads(op)) for op in ops)

    def _noting(self, epoch: str) -> Iterator[Revisions]:
        yield seen_in_process[epoch]
        period = self._period
        if period.moves and period.epoch == epoch:
            yield period.seen


def stream_name(stream: str) -> str:
    return f'stream "{stream}"'


def key_name(bucket: str, key: str) -> str:
    return f'key "{key}" of bucket "{bucket or "default"}"'


def _expectation(op: Message) -> _Expectation:
    [(kind, body)] = op.items()
    if kind == "append":
        subject = body["event"].get("attributes", {}).get("subject", {}).get("ceString")
        name = stream_name(body["stream"] or subject or body["event"]["source"])
    elif kind == "checkStream":
        name = stream_name(body["stream"])
    elif kind in ("putKey", "deleteKey", "compareKey"):
        name = key_name(body["bucket"], body["key"])
    else:
        return _Expectation("", 0, False)
    return _Expectation(name, int(body.get("revision") or 0), kind == "append")


def _expectations_in(effects: Message) -> Iterator[_Expectation]:
    for item in effects.get("append", ()):
        if "stream" in item and "at" not in item:
            event = item.get("event", {})
            stream = item["stream"] or event.get("subject") or event.get("source", "")
            yield _Expectation(stream_name(stream), item.get("expected", 0), not item.get("checkOnly"))
    for item in *effects.get("put", ()), *effects.get("delete", ()):
        yield _Expectation(key_name(item.get("bucket", ""), item["key"]), item.get("expected", 0), False)


def _entries_in(procedure: str, request: Message, answer: Message) -> Iterator[tuple[str, Message]]:
    """Yields the keys and events of an answer, each after its name."""
    if procedure == "Keys/Get":
        yield key_name(request["bucket"], request["key"]), answer
    elif procedure == "Keys/List":
        yield from ((key_name(request["bucket"], entry["key"]), entry) for entry in answer.get("keys", []))
    elif procedure == "Subscriptions/Fetch":
        for delivery in answer.get("deliveries", []):
            yield stream_name(delivery["event"].get("stream", "")), delivery["event"]
