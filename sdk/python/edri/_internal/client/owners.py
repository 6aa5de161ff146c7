"""The calls that find and erase all data of one person or tenant."""

from __future__ import annotations

import time
from collections.abc import Sequence
from dataclasses import dataclass, fields
from datetime import datetime
from typing import Literal

from ..._errors import Error
from ..._values import Message, decode_time
from ..checks.options import checked
from ..values.duration import Seconds, in_seconds
from .events import Base

_POLL_SECONDS = 0.5


@dataclass(frozen=True)
class OwnerCounts:
    """Says how much data an owner has."""

    streams: int
    events: int
    keys: int
    runs: int
    open_runs: int
    histories: int
    """The run ids that have a stored history or output, even if their runs are deleted."""
    schedules: int
    delayed_events: int
    blobs: int
    blob_bytes: int


@dataclass(frozen=True)
class Unreached:
    """A place in which an erasure leaves data."""

    kind: str
    """Such as "archive", "link" or "backups"."""
    name: str
    count: int
    until: datetime | None
    """When the archive drops the data."""


@dataclass(frozen=True)
class OwnerReport:
    """The data of an owner, and the places that an erasure would not reach."""

    owner: str
    counts: OwnerCounts
    unreached: list[Unreached]


@dataclass(frozen=True)
class OwnerErasure:
    """The progress of an erasure. In the phase "done", it is the receipt."""

    owner: str
    phase: Literal["runs", "data", "disks", "done"]
    counts: OwnerCounts
    """What the owner had when the deletion began."""
    unreached: list[Unreached]
    started: datetime
    started_by: str
    finished: datetime | None
    position: int
    """The erasure covers the owner's data up to this position."""
    receipt: int
    """The position of the receipt in the stream edri/audit."""


@checked
class OwnerCalls(Base):
    async def show_owner(
        self, owner: str, *, streams: Sequence[str] = (), keys: Sequence[str] = (), runs: str = ""
    ) -> OwnerReport:
        """Counts the data whose name is the owner, such as "customer/c-3", or begins with the owner and a slash.

        streams: The names of further streams of the owner.
        keys: Further keys of the owner, each as BUCKET/KEY.
        runs: A filter that selects further runs of the owner.
        """
        request = {"owner": owner, "streams": list(streams), "keys": list(keys), "runs": runs}
        report = await self._transport.call("Owners/Show", request)
        return OwnerReport(report["owner"], _counts(report), _unreached(report))

    async def erase_owner(
        self,
        owner: str,
        *,
        streams: Sequence[str] = (),
        keys: Sequence[str] = (),
        runs: str = "",
        open_runs: Literal["cancel", "terminate"] | None = None,
        wait: bool = True,
    ) -> OwnerErasure:
        """Erases an owner's data from the disks of all nodes, and returns the receipt. See AsyncClient.show_owner.

        open_runs: How to end the owner's open runs. By default, an open run makes the call raise "check_failed".
        wait: If false, the call returns as soon as the erasure has started.
        """
        request = {"owner": owner, "streams": list(streams), "keys": list(keys), "runs": runs, "openRuns": open_runs}
        started = await self._transport.call("Owners/Erase", request)
        return await self.wait_erased(owner) if wait else _erasure(started)

    async def wait_erased(self, owner: str, *, timeout: Seconds | None = None) -> OwnerErasure:
        """Returns the receipt of an owner's latest erasure. Raises "check_failed" if the erasure needs a person.

        timeout: How long to wait before raising TimeoutError. The erasure goes on. By default, there is no limit.
        """
        began = time.monotonic()
        while True:
            found = await self._transport.call("Owners/GetErasure", {"owner": owner})
            if found["phase"] == "done":
                return _erasure(found)
            if found.get("blocked"):
                raise Error("check_failed", f"the erasure of {owner} is blocked: {found['blocked']}")
            if timeout is not None and time.monotonic() - began >= in_seconds(timeout):
                raise TimeoutError(f"the erasure of {owner} is still in the phase {found['phase']}")
            await self._transport.io.sleep(_POLL_SECONDS)


def _counts(message: Message) -> OwnerCounts:
    given = {name.lower(): int(count) for name, count in message.get("counts", {}).items()}
    return OwnerCounts(*(given.get(field.name.replace("_", ""), 0) for field in fields(OwnerCounts)))


def _unreached(message: Message) -> list[Unreached]:
    return [
        Unreached(place["kind"], place.get("name", ""), int(place.get("count", 0)), _time(place, "until"))
        for place in message.get("unreached", [])
    ]


def _time(message: Message, name: str) -> datetime | None:
    return decode_time(message[name]) if name in message else None


def _erasure(message: Message) -> OwnerErasure:
    return OwnerErasure(
        owner=message["owner"],
        phase=message["phase"],
        counts=_counts(message),
        unreached=_unreached(message),
        started=decode_time(message["started"]),
        started_by=message.get("startedBy", ""),
        finished=_time(message, "finished"),
        position=int(message.get("position", 0)),
        receipt=int(message.get("receipt", 0)),
    )
