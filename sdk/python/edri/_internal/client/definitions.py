"""The calls about subscriptions and schedules. A program may define them at each start."""

from __future__ import annotations

import time
from collections.abc import Mapping, Sequence
from contextlib import suppress
from datetime import datetime
from typing import Any, Literal

from ..._errors import Error
from ..._ops import Append, Delete, Put, Start, encode_op, encode_start
from ..._transport import Tries
from ..._values import Event, Message, encode_event, encode_time, nanoseconds
from ..checks.options import checked
from ..operations.event_types import Types, type_names, type_of
from ..values.duration import Seconds, in_seconds
from ..warnings.warn import warn
from .events import Base
from .subscribe import Selection, Target, subscribe, target_settings

# A long wait is made of several calls, so that a silent node is noticed.
_WAIT_SECONDS = 10


@checked
class DefiningCalls(Base):
    async def subscribe(
        self,
        name: str,
        *,
        types: Types = (),
        type_prefix: str | Sequence[str] = (),
        stream_prefix: str | None = None,
        start: Literal["first", "now"] | int | datetime | None = None,
        ordering_key: str = "",
        ack_wait: Seconds | None = None,
        max_deliver: int | None = None,
        backoff: Sequence[Seconds] = (),
        target: Target | None = None,
        filter: Mapping[str, Any] | None = None,
        where: str | None = None,
        stream: str | None = None,
        max_in_flight: int | None = None,
        max_pending: int | None = None,
        priority: int | None = None,
        on_dead: Literal["continue", "hold"] | None = None,
        dead_letter_stream: str | None = None,
        max_hold_age: Seconds | None = None,
        max_hold_bytes: int | None = None,
        description: str | None = None,
        version: int | None = None,
        on_loss: Literal["alarm", "allow"] | None = None,
    ) -> None:
        """Creates a subscription, or sets these settings of it. start applies only to a new one.

        Up to backoff, an option that is left out gets its default. From target on, it stays as it is.
        where is a condition as in read, without relative times. edri.ANY removes stored types, where, stream, stream_prefix or filter.
        The call is refused if it would remove a stored condition, the ordering key or a push's secret only by leaving it out.

        types: Selects the events that have one of these types.
        type_prefix: Also selects the events whose type starts with this prefix.
        stream_prefix: Selects the events of all streams whose names start with this prefix.
        start: Where a new subscription starts: `"first"` (the default), `"now"`, a position or a time. With
            `target`, there is no default if matching events are stored.
        ordering_key: Events with the same key are delivered one at a time, in order. Use `partitionkey`, `stream`,
            `subject` or a JSON pointer into the data.
        ack_wait: How long a consumer has to acknowledge an event. The default is 30 seconds.
        max_deliver: The number of attempts after which an event becomes a dead letter. The default is 10.
        backoff: The delays before the first, second and later retries. The last delay repeats.
        target: Lets the nodes handle the events without a consumer.
        filter: Compares event attributes with `exact`, `prefix` or `suffix`. Combine conditions with `all`, `any` and
            `not`.
        stream: Selects the events of this stream.
        max_in_flight: The maximum number of unacknowledged deliveries across all consumers. The default is 1,000.
        max_pending: The maximum number of pending events. At this limit, new events wait. The default is 100,000.
        priority: Subscriptions with a higher priority are served first. The range is -100 to 100.
        on_dead: After a dead letter, `"continue"` (the default) delivers later events with its ordering key, and
            `"hold"` holds them back.
        dead_letter_stream: The stream that records dead letters. The default is `dead/NAME`.
        max_hold_age: How long retention keeps pending events and dead letters. The default is 7 days.
        max_hold_bytes: Retention keeps a pending event or dead letter until this many bytes follow it. The default is
            10 GiB.
        description: A description of the subscription for operators.
        version: The version of this definition. If programs define the subscription differently, the highest version
            wins.
        on_loss: If retention deletes unhandled events, `"alarm"` raises an alarm, and `"allow"` only lists the loss.
            The default is `"alarm"`.
        """
        optional = {
            "where": where,
            "stream": stream,
            "maxInFlight": max_in_flight,
            "maxPending": max_pending,
            "priority": priority,
            "onDead": on_dead,
            "onLoss": on_loss,
            "deadLetterStream": dead_letter_stream,
            "maxHoldAge": nanoseconds(max_hold_age),
            "maxHoldBytes": None if max_hold_bytes is None else str(max_hold_bytes),
            "description": description,
            "version": version,
        }
        named = {
            "streamPrefix": stream_prefix or "",
            "orderingKey": ordering_key,
            "ackWait": nanoseconds(ack_wait),
            "maxDeliver": max_deliver,
            "backoff": [nanoseconds(wait) for wait in backoff],
            **{setting: value for setting, value in optional.items() if value is not None},
        }
        if target is not None:
            named.update(target_settings(target, ordering_key))
        first = _encode_first_event("first" if start is None and target is None else start)
        selection = Selection(type_names(types), [prefix for prefix in type_names(type_prefix) if prefix], filter, stream_prefix, types == [])
        await subscribe(self._transport, self._sessions, name, selection, named, first)

    async def unsubscribe(self, name: str) -> bool:
        """Deletes a subscription with its progress and dead letters, and reports whether it existed."""
        with suppress(Error):  # a caller may delete a subscription that it cannot read
            found = await self._transport.call("Subscriptions/Get", {"name": name}, Tries(2))
            if found.get("members") and not found["config"].get("target"):
                warn(
                    "subscription-has-members",
                    f"deleting subscription {name}, which has members; "
                    f"if their program creates it again, it may handle all events again",
                )
        return await self._remove({"deleteSubscription": {"name": name}})

    async def wait_handled(self, subscription: str, position: int = 0, *, timeout: Seconds = 30) -> list[int]:
        """Waits until a subscription has handled its events up to a position, by default all so far.

        Returns the positions of lost events, of dead letters, and of events that these hold back; at most 100 of each.

        timeout: How long the client waits before it raises `TimeoutError`. The default is 30 seconds.
        """
        tries = Tries(in_seconds(timeout))
        while True:
            wait = max(0.001, min(_WAIT_SECONDS, tries.left()))
            request = {"name": subscription, "position": position, "wait": nanoseconds(wait)}
            moves = self._transport.epochs.moves
            answer = await self._transport.call("Subscriptions/Wait", request, wait=wait)
            if position and moves != self._transport.epochs.moves:
                raise Error("epoch_changed", "the cluster was restored, so the position may belong to another event")
            position = int(answer.get("position", 0))
            if answer.get("handled"):
                return sorted({int(each) for kind in ("lost", "dead", "held") for each in answer.get(kind, [])})
            if tries.left() <= 0:
                raise TimeoutError(
                    f"subscription {subscription} has not handled position {position} within {timeout} s"
                )

    async def schedule(
        self,
        name: str,
        action: Append | Start | Put | Delete,
        *,
        cron: str = "",
        every: Seconds | None = None,
        at: datetime | None = None,
        zone: str | None = None,
        exclude_dates: Sequence[str] | None = None,
        exclude_cron: Sequence[str] | None = None,
        jitter: Seconds | None = None,
        start: datetime | None = None,
        end: datetime | None = None,
        limit: int | None = None,
        limit_counts: Literal["in_all", "from_now"] | None = None,
        overlap: Literal["skip", "buffer_one", "buffer_all", "cancel_other", "allow"] | None = None,
        catch_up: Literal["none", "last", "all"] | None = None,
        catch_up_cap: int | None = None,
        catch_up_window: Seconds | None = None,
        description: str | None = None,
    ) -> None:
        """Creates a schedule, or changes it. Give one of cron, every and at. An option that is left out stays.

        cron: A cron expression with five fields, or six with the seconds first.
        every: Fires at this interval, which must be at least one second.
        at: Fires once at this time.
        zone: The IANA time zone of the cron expression and the exclusions. The default is UTC.
        exclude_dates: Days to skip, such as `2026-12-24` or `2026-12-24/2026-12-31`.
        exclude_cron: Cron expressions for times to skip.
        jitter: Delays each action by up to this duration.
        start: The schedule does not fire before this time.
        end: The schedule does not fire after this time.
        limit: The schedule stops after it has fired this many times.
        limit_counts: Required to change the limit of a schedule that has fired. With `in_all` the limit includes the
            fires so far, and with `from_now` it does not.
        overlap: What to do if the previous run or request has not ended: `skip` (the default), `buffer_one`,
            `buffer_all`, `cancel_other` or `allow`.
        catch_up: Which missed times still fire after an outage: `none`, `last` (the default) or `all`.
        catch_up_cap: If `catch_up` is `all`, only this many of the latest missed times fire. The default is 100.
        catch_up_window: Missed times that are older than this duration do not fire.
        description: A description of the schedule for operators.
        """
        optional = {
            "zone": zone,
            "excludeDates": exclude_dates,
            "excludeCron": exclude_cron,
            "jitter": nanoseconds(jitter),
            "start": encode_time(start),
            "end": encode_time(end),
            "limit": limit,
            "overlap": overlap and overlap.upper(),
            "catchUp": catch_up and catch_up.upper(),
            "catchUpCap": catch_up_cap,
            "catchUpWindow": nanoseconds(catch_up_window),
            "description": description,
        }
        named: Message = {setting: value for setting, value in optional.items() if value is not None}
        named.update(cron=cron, every=nanoseconds(every), at=encode_time(at))
        tries = Tries(self._transport.timeout)
        while True:
            found = await self._transport.find("Schedules/Get", {"name": name})
            was = found.get("spec", {})
            spec = {**was, **named, "action": _encode_action(action, self._source, was.get("action", {}))}
            try:
                if found:
                    update = {"name": name, "spec": spec, "revision": found["revision"], "limitCounts": limit_counts and limit_counts.upper()}
                    await self._execute({"updateSchedule": update})
                else:
                    await self._execute({"createSchedule": {"name": name, "spec": spec}})
                _warn_of_schedule(name, spec, found)
                return
            except Error as error:
                if error.code not in ("exists", "revision_conflict"):
                    raise
            await self._transport.back_off(tries, Error("unavailable", f"schedule {name} was changed at the same time"))

    async def pause_schedule(self, name: str, paused: bool = True, *, note: str = "") -> None:
        """Stops a schedule, or lets it go on with the times after now.

        paused: Pass `False` to resume the schedule.
        note: A note that tells operators why you made this change.
        """
        await self._execute({"pauseSchedule": {"name": name, "paused": paused, "note": note}})

    async def trigger_schedule(self, name: str) -> bool:
        """Fires a schedule now, also a paused one. Raises Error if its action fails.

        Returns False if the overlap policy skips the fire, or if the conditions of the action do not hold.
        """
        result = await self._execute({"triggerSchedule": {"name": name}})
        reason = result["scheduleFired"].get("reason", "")
        if reason not in ("", "buffered", "overlap", "buffer is full", "conditions do not hold"):
            code, _, cause = reason.partition(": ")
            raise Error(code, f"the action of schedule {name} has failed" + (cause and f": {cause}"))
        return reason in ("", "buffered")

    async def delete_schedule(self, name: str) -> bool:
        """Deletes a schedule, and reports whether it existed."""
        return await self._remove({"deleteSchedule": {"name": name}})


def _encode_first_event(start: str | int | datetime | None) -> Message | None:
    """Returns an edri.v1.Start."""
    if start is None:
        return None
    if isinstance(start, datetime):
        return {"time": encode_time(start)}
    return {start: True} if isinstance(start, str) else {"position": start}


def _warn_of_schedule(name: str, spec: Message, before: Message) -> None:
    """Warns if a schedule will not fire."""
    limit = int(spec.get("limit", 0))
    if limit and limit == int(before.get("spec", {}).get("limit", 0)) and not int(before.get("left", 0)):
        warn("schedule-ended", f"schedule {name} does not fire, because it has reached its limit: limit=0 removes the limit")
    if 0 < int(spec.get("end", 0)) < time.time_ns():
        warn("schedule-ended", f"schedule {name} does not fire, because its end has passed: give a later end")


def _encode_action(action: Append | Start | Put | Delete, source: str, was: Message) -> Message:
    if isinstance(action, Start):
        kept = {name: value for name, value in was.get("start", {}).items() if name != "sameWorkflow"}  # the node sets it
        return {"start": {**kept, **encode_start(action)}}
    if isinstance(action, (Put, Delete)):
        [change] = encode_op(action, source).values()
        return {"keys": {"then": [{"put" if isinstance(action, Put) else "delete": change}]}}
    if not isinstance(action, Append) or action.expected is not None:
        raise TypeError(f"{action!r} is no action of a schedule: use Start, Put, Delete, or Append without expected")
    event = action.event
    kind = event.attributes.get("edrikind") if isinstance(event, Event) else type_of(type(event)).kind
    name = "request" if kind == "request" else "append"
    return {name: {**was.get(name, {}), "stream": action.stream, "event": {**encode_event(event, source), "id": ""}}}
