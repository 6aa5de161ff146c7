"""The key with a stream's snapshots. The comment of Go's package decider has its form."""

from __future__ import annotations

from dataclasses import dataclass, field

from ..._async_client import Calls
from ..._errors import Error, OutcomeUnknown
from ..._ops import CheckStream, Put
from ..._values import Message
from ..warnings.warn import warn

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
        others = [
            each
            for each in self.snapshots
            if each.get("code") != snapshot["code"] and 0 <= snapshot["revision"] - each["revision"] < _MAX_OTHERS_AGE
        ]
        try:
            await self._put_or_shrink(snapshot, others[:_MAX_OTHERS])
        except (Error, OutcomeUnknown) as error:
            if not isinstance(error, Error) or cause_of(error) not in ("revision_conflict", "epoch_changed"):
                self.warn(error)

    def warn(self, error: Exception) -> None:
        kind = cause_of(error) if isinstance(error, Error) else type(error)
        text = "a decider cannot read or store the snapshot of stream %r in bucket %r, so its loads read more events: %s"
        warn("snapshot-skipped", text, self.stream, self.bucket, error, once=("snapshot", self.bucket, kind))

    async def _put_or_shrink(self, snapshot: Message, others: list[Message]) -> None:
        try:
            await self._put({**snapshot, "others": others} if others else snapshot)
        except Error as error:
            if cause_of(error) == "not_found":
                await self._create_bucket()
            elif cause_of(error) != "too_large" or not others:
                raise
            await self._put(snapshot)

    async def _create_bucket(self) -> None:
        """Client.create_bucket would replace the limits of a bucket that somebody has just created."""
        try:
            await self.calls._execute({"createBucket": {"name": self.bucket, "config": {}}})
        except Error as error:
            if error.code != "exists":
                raise

    async def _put(self, value: Message) -> None:
        """Has no effect if the key has changed since the load, or the cluster was restored."""
        check = CheckStream(self.stream, await last_revision(self.calls, self.stream))  # the client refuses it after a later restore
        if self.calls._transport.epochs.moves == self.moves:
            self.revision = await self.calls.commit(check, Put(self.stream, value, self.bucket, self.revision))
