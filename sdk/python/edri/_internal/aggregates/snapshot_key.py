"""The key with a stream's snapshots. The comment of Go's package decider has its form."""

from __future__ import annotations

from dataclasses import dataclass, field

from ..._async_client import Calls
from ..._errors import Error, OutcomeUnknown
from ..._ops import CheckStream, Put
from ..._values import Message
from ..warnings.warn import warn
from .command_ids import read_quietly

# A key also keeps this many snapshots of other code, until they are this many events old.
_MAX_OTHERS = 3
_MAX_OTHERS_AGE = 1000


def cause_of(error: Error) -> str:
    """Returns the code of an error, or that of its first failed operation."""
    return error.violations[min(error.violations)].code if error.violations else error.code


async def last_revision(calls: Calls, stream: str) -> int:
    """Returns 0 also for a stream that the caller may not read. Only a read tells the difference."""
    request = {"prefix": stream, "limit": 1}
    heads = (await calls._transport.call("Events/ListStreams", request)).get("streams", [])
    return int(heads[0]["revision"]) if heads and heads[0]["name"] == stream else 0


@dataclass
class SnapshotKey:
    calls: Calls
    bucket: str
    stream: str
    moves: int
    """How often the client had moved to another epoch when the load began."""
    is_usable: bool = False
    """The decider has a bucket, and may read it."""
    revision: int = 0
    snapshots: list[Message] = field(default_factory=list)
    """The newest first."""

    async def read(self) -> None:
        if not self.bucket:
            return
        try:
            entry = await self.calls.get(self.stream, bucket=self.bucket)
        except Error as error:
            if error.code in ("denied", "invalid"):
                return self.warn(error)
            if error.code != "not_found":
                raise
            entry = None
        self.is_usable = True
        self.revision = entry.revision if entry else 0
        if entry and isinstance(entry.value, dict):
            others = entry.value.pop("others", None) or []
            self.snapshots = [each for each in (entry.value, *others) if isinstance(each, dict) and isinstance(each.get("revision"), int)]

    async def save(self, snapshot: Message) -> None:
        """Stores a snapshot if it can. An event must follow the snapshot in its stream."""
        try:
            await self._store(snapshot)
        except (Error, OutcomeUnknown) as error:
            if not isinstance(error, Error) or cause_of(error) not in ("revision_conflict", "epoch_changed"):
                self.warn(error)

    def warn(self, error: Exception) -> None:
        kind = cause_of(error) if isinstance(error, Error) else type(error)
        text = "a decider cannot read or store the snapshot of stream %r in bucket %r, so its loads read more events: %s"
        warn("snapshot-skipped", text, self.stream, self.bucket, error, once=("snapshot", self.bucket, kind))

    async def _store(self, snapshot: Message) -> None:
        is_whole = await self._has_first_event()
        if not is_whole and not self.revision:  # the stream was erased after the load
            return
        of_other_code = [each for each in self.snapshots if each.get("code") != snapshot["code"]]
        recent = [each for each in of_other_code if 0 <= snapshot["revision"] - each["revision"] < _MAX_OTHERS_AGE][:_MAX_OTHERS]
        # The oldest snapshot of each shape stands for the deleted events.
        bases = list({each.get("shape"): each for each in self.snapshots}.values()) if of_other_code and not is_whole else []
        try:
            await self._put(snapshot, [each for each in self.snapshots if each in recent or each in bases])
        except Error as error:
            if cause_of(error) == "not_found":
                await self._create_bucket()
            elif cause_of(error) != "too_large":
                raise
            await self._put(snapshot, [each for each in bases if each.get("shape") != snapshot["shape"]])

    async def _has_first_event(self) -> bool:
        events = read_quietly(self.calls, {"stream": self.stream}, [], limit=1)
        try:
            return [event.revision async for event in events] == [1]
        except Error as error:
            if error.code != "compacted":
                raise
            return False

    async def _create_bucket(self) -> None:
        """Client.create_bucket would replace the limits of a bucket that somebody has just created."""
        try:
            await self.calls._execute({"createBucket": {"name": self.bucket, "config": {}}})
        except Error as error:
            if error.code != "exists":
                raise

    async def _put(self, snapshot: Message, others: list[Message]) -> None:
        """Has no effect if the key has changed since the load, or the cluster was restored."""
        value = {**snapshot, "others": others} if others else snapshot
        check = CheckStream(self.stream, await last_revision(self.calls, self.stream))  # the client refuses it after a later restore
        if self.calls._transport.epochs.moves == self.moves:
            self.revision = await self.calls.commit(check, Put(self.stream, value, self.bucket, self.revision))
