"""The calls about the queues of runs and steps."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime

from ..._values import Message, decode_time, nanoseconds
from ..checks.options import checked
from ..values.duration import Seconds
from .events import Base

_LIMITS = {
    "at_once": "atOnce",
    "at_once_per_key": "atOncePerKey",
    "rate": "rate",
    "rate_per_key": "ratePerKey",
    "per": "per",
    "max_waiting": "maxWaiting",
    "alarm_after": "alarmAfter",
    "weight": "weight",
}
_DURATIONS = ("per", "alarm_after")


@dataclass(frozen=True)
class QueueKey:
    """The work with one key in a queue."""

    key: str
    limits: Mapping[str, float]
    held: int
    waiting: int


@dataclass(frozen=True)
class QueueInfo:
    """A queue as it stands."""

    name: str
    limits: Mapping[str, float]
    """By the names of the options of set_queue."""
    paused: bool
    held: int
    waiting: int
    oldest: datetime | None
    """Since when the oldest work waits."""
    keys: list[QueueKey]


@checked
class QueueCalls(Base):
    async def set_queue(
        self,
        name: str,
        *,
        at_once: int | None = None,
        at_once_per_key: int | None = None,
        rate: int | None = None,
        rate_per_key: int | None = None,
        per: Seconds | None = None,
        max_waiting: int | None = None,
        alarm_after: Seconds | None = None,
    ) -> None:
        """Creates a queue, or changes these limits. A limit that is left out stays, and 0 removes one.

        at_once: How many runs or steps may execute at a time (the concurrency limit).
        at_once_per_key: How many runs or steps with the same key may execute at a time.
        rate: How many runs or steps may begin in any period of length `per` (the rate limit).
        rate_per_key: The rate limit for each key.
        per: The period of the rate limits. The default is one second.
        max_waiting: How many runs and steps may wait in the queue. The default is 1,000,000.
        alarm_after: The cluster raises an alarm if work waits longer than this duration. The default is one hour.
        """
        limits: Message = {"atOnce": at_once, "atOncePerKey": at_once_per_key, "rate": rate, "ratePerKey": rate_per_key}
        limits.update(per=nanoseconds(per), maxWaiting=max_waiting, alarmAfter=nanoseconds(alarm_after))
        await self._execute({"setQueue": {"name": name, "limits": limits}})

    async def set_queue_key(
        self, name: str, key: str, *, at_once: int | None = None, rate: int | None = None, weight: int | None = None
    ) -> None:
        """Gives one key of a queue its own limits, or a larger share.

        at_once: How many runs or steps with this key may execute at a time.
        rate: The rate limit for this key.
        weight: The key's share of the queue, relative to other keys. The default is 1.
        """
        limits = {"atOnce": at_once, "rate": rate, "weight": weight}
        await self._execute({"setQueue": {"name": name, "key": key, "keyLimits": limits}})

    async def pause_queue(self, name: str, paused: bool = True) -> None:
        """Stops a queue's grants, or lets them go on. Work that has begun goes on.

        paused: Pass `False` to resume the queue.
        """
        await self._execute({"pauseQueue": {"name": name, "paused": paused}})

    async def delete_queue(self, name: str) -> bool:
        """Deletes a queue without work, and reports whether it existed."""
        return await self._remove({"deleteQueue": {"name": name}})

    async def describe_queue(self, name: str, *, key: str = "") -> QueueInfo | None:
        """Returns a queue with its busiest keys or with one key, or None if it does not exist."""
        message = await self._transport.find("Queues/Get", {"name": name, "key": key})
        return _decode_queue(message) if message else None

    async def queues(self) -> list[QueueInfo]:
        """Returns all queues, without their keys."""
        return [_decode_queue(queue) for queue in (await self._transport.call("Queues/List", {})).get("queues", [])]


def _decode_queue(message: Message) -> QueueInfo:
    return QueueInfo(
        name=message["name"],
        limits=_decode_limits(message),
        paused=message.get("paused", False),
        held=int(message.get("held", 0)),
        waiting=int(message.get("waiting", 0)),
        oldest=decode_time(message["oldest"]) if "oldest" in message else None,
        keys=[
            QueueKey(key.get("key", ""), _decode_limits(key), int(key.get("held", 0)), int(key.get("waiting", 0)))
            for key in message.get("keys", [])
        ],
    )


def _decode_limits(owner: Message) -> dict[str, float]:
    given = {name: int(owner.get("limits", {}).get(field, 0)) for name, field in _LIMITS.items()}
    return {name: value / 1e9 if name in _DURATIONS else value for name, value in given.items() if value}
