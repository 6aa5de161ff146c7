"""Keeps a write from expecting a revision that was read before a restore.

A restored cluster gives old revisions to new changes. So a write may then expect no higher revision than its own piece of work
has seen: an attempt of a handler, tunnel or step, or a decider's call. The cluster itself refuses a lower one.
A read by other code says nothing about the origin of a revision.
"""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from typing import NamedTuple

from ..._errors import Error
from ..._values import Message, Recorded
from .epochs import Epochs, restored_epochs

# Bounds each half of the remembered names. A forgotten name must be read again.
_MAX_NAMES = 50_000


class _Expectation(NamedTuple):
    name: str
    revision: int  # 0 for none
    appends: bool


class Seen:
    """The highest revision of each stream and key that one piece of work has seen in a restored epoch."""

    def __init__(self, epoch: str, outer: Seen | None = None) -> None:
        self.epoch = epoch
        self._outer = outer
        self._has_ended = False
        self._newer: dict[str, int] = {}
        self._older: dict[str, int] = {}

    def saw(self, epoch: str, name: str, revision: int) -> None:
        if self._outer:
            self._outer.saw(epoch, name, revision)
        if epoch != self.epoch or self._has_ended:
            return
        if len(self._newer) >= _MAX_NAMES:
            self._older, self._newer = self._newer, {}
        self._newer[name] = max(revision, self.highest(name))

    def highest(self, name: str) -> int:
        return self._newer.get(name, self._older.get(name, 0))

    def end(self) -> None:
        """Forgets all revisions and notes no more, because a task may keep the work's context."""
        self._has_ended = True
        self._newer, self._older = {}, {}

    def check_ops(self, ops: list[Message]) -> None:
        """Raises the refusal of a handler's effects."""
        if error := _refusal(self, map(_expectation, ops)):
            raise error

    def check_effects(self, effects: Message) -> None:
        """Raises the refusal of effects in the form of the worker protocol.

        Also notes the revisions that the appends make. A tunnel's handler can count them for its next commit.
        """
        expectations = list(_expectations_in(effects))
        if error := _refusal(self, expectations):
            raise error
        heads: Counter[str] = Counter()
        for name, revision, appends in expectations:
            if appends:
                heads[name] = max(heads[name], revision) + 1
                self.saw(self.epoch, name, heads[name])


current_seen: ContextVar[Seen | None] = ContextVar("edri.seen", default=None)


def new_seen(epoch: str, outer: Seen | None = None) -> Seen | None:
    """Returns None if no restore is known, so that nothing is noted. The reads also count for the outer work."""
    return Seen(epoch, outer) if epoch in restored_epochs else outer


@contextmanager
def within(seen: Seen | None) -> Iterator[None]:
    """Makes the reads and writes of a with block part of a piece of work."""
    token = current_seen.set(seen)
    try:
        yield
    finally:
        with suppress(ValueError):  # the collector closes an abandoned coroutine in another context
            current_seen.reset(token)


@contextmanager
def handling(epoch: str, event: Recorded) -> Iterator[Seen | None]:
    """Makes a with block an attempt of a handler, which has seen the delivered event."""
    seen = new_seen(epoch)
    if not seen:
        yield None
        return
    seen.saw(epoch, stream_name(event.stream), event.revision)
    try:
        with within(seen):
            yield seen
    finally:
        seen.end()


class _OwnedOp(bytes):
    """An encoded operation that knows its piece of work. Another task may send it."""

    seen: Seen


def owned(ops: list[bytes]) -> list[bytes]:
    """Ties operations to the caller's piece of work."""
    if not (seen := current_seen.get()):
        return ops
    tied = [_OwnedOp(op) for op in ops]
    for op in tied:
        op.seen = seen
    return [*tied]


def refusal(epochs: Epochs, epoch: str, ops: list[bytes]) -> Error | None:
    """Returns an error if a commit for an epoch expects a revision that may be from another.

    Only a commit of plain writes can have operations of several pieces of work.
    """
    if not restored_epochs:
        return None
    by_work: dict[Seen | None, list[_Expectation]] = {}
    for op in ops:
        seen = op.seen if isinstance(op, _OwnedOp) and op.seen.epoch == epoch else None
        if seen or epochs.moves:
            by_work.setdefault(seen, []).append(_expectation(json.loads(op)))
    return next(filter(None, (_refusal(seen, expectations) for seen, expectations in by_work.items())), None)


def check_returned(epochs: Epochs, effects: list[Message]) -> None:
    """Raises the refusal of the effects that a consumer's handler has returned. The attempt may have begun before the restore."""
    if restored_epochs and (error := refusal(epochs, epochs.current, owned([json.dumps(op).encode() for op in effects]))):
        raise error


def saw_answer(epoch: str, procedure: str, request: bytes, answer: Message) -> None:
    if procedure.startswith("Keys/") and (seen := current_seen.get()):
        for name, entry in _entries_in(procedure, json.loads(request), answer):
            seen.saw(epoch, name, int(entry.get("revision", 0)))


def saw_result(epoch: str, ops: list[bytes], result: Message) -> None:
    if not restored_epochs:
        return
    for op, done in zip(ops, result.get("results", [])):
        if isinstance(op, _OwnedOp) and (revision := done.get("appended", done.get("keyChanged", {})).get("revision")):
            op.seen.saw(epoch, _expectation(json.loads(op)).name, int(revision))


def _refusal(seen: Seen | None, expectations: Iterable[_Expectation]) -> Error | None:
    remedy = "drop all cached revisions and make a new client, or restart the program"
    if seen:
        remedy = "read it in the same attempt, or restart the worker"
    earlier: Counter[str] = Counter()  # appends of this commit
    for name, revision, appends in expectations:
        if revision > (seen.highest(name) if seen else 0) + earlier[name]:
            doubt = f"revision {revision} of {name} may mean another state"
            return Error("epoch_changed", f"the cluster was restored or replaced, so {doubt}; {remedy}")
        if appends:
            earlier[name] += 1
    return None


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
    """Yields the keys of an answer, each after its name."""
    if procedure == "Keys/Get":
        yield key_name(request["bucket"], request["key"]), answer
    elif procedure == "Keys/List":
        yield from ((key_name(request["bucket"], entry["key"]), entry) for entry in answer.get("keys", []))
