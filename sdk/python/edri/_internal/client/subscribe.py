"""Defines a subscription, and keeps the settings that the client cannot name.

The cluster replaces a config as a whole. So the client reads it, and sends the other settings back.
It writes only if a named setting differs: a restart cannot undo a change made at the same moment.
"""

from __future__ import annotations

import json
import math
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from ..._errors import Error
from ..._sessions import Sessions
from ..._transport import Transport, Tries, encode
from ..._values import Message, nanoseconds
from ..checks.options import checked
from ..values.encode import to_json
from ..warnings.warn import warn

# The cluster shows these in the place of missing settings. If they were wrong, each call would write.
_DEFAULTS = {"ackWait": nanoseconds(30), "maxDeliver": 10, "backoff": [nanoseconds(s) for s in (1, 5, 30, 60, 300)]}


@checked
@dataclass(frozen=True)
class Target:
    """Lets the nodes push a subscription's events to a URL, or start and signal runs. See docs/guides/delivery/push.md.

    push: The URL to which the nodes post each event.
    secret: The file in each node's secrets directory that holds the key for signing pushes.
    binary: Pushes the data as the body and the attributes as headers. You cannot combine this option with `secret`.
    headers: The file in each node's secrets directory that holds extra HTTP headers, one on each line.
    start_workflow: The workflow to start with each event's data.
    signal: The name of the signal that carries each event's data to a run.
    run_id: The part of the event that holds the run's id: `partitionkey`, `stream`, `subject` or a JSON pointer into
        the data.
    """

    push: str = ""
    secret: str = ""
    binary: bool = False
    start_workflow: str = ""
    signal: str = ""
    run_id: str = ""
    headers: str = ""


@dataclass(frozen=True)
class Selection:
    """The events of a subscription. Without a filter, the stored filter keeps its conditions on other attributes."""

    types: list[str]
    prefixes: list[str]
    filter: Mapping[str, Any] | None
    stream_prefix: str | None
    removes_types: bool


class OrderingKeyBlocked(Error):
    """Unfinished events prevent a new ordering key, and no consumer is connected that could finish them."""


def target_settings(target: Target, ordering_key: str) -> Message:
    """Returns the settings that a target stands for, as the cluster shows them."""
    fields = {
        "push": target.push,
        "secret": target.secret,
        "binary": target.binary,
        "headers": target.headers,
        "startWorkflow": target.start_workflow,
        "signal": target.signal,
        "runId": target.run_id,
        "sameWorkflow": bool(target.start_workflow and target.signal),
    }
    return {
        "target": {name: value for name, value in fields.items() if value},
        "orderingKey": ordering_key or (target.run_id if target.signal else ""),
    }


async def subscribe(
    transport: Transport, sessions: Sessions, name: str, selection: Selection, named: Message, start: Message | None
) -> None:
    """Without a start, the node refuses a new subscription that matches stored events."""

    async def get() -> Message:
        return await transport.call("Subscriptions/Get", {"name": name})

    needs_call = start is None or "time" in start  # a commit takes no time, and does not check a missing start
    tries = Tries(transport.timeout)
    while True:
        found: Message = {}
        hidden = False
        try:
            found = await get()
        except Error as error:
            hidden = error.code == "denied"
            if not hidden and error.code != "not_found":
                raise
        was = found.get("config", {})
        if was.get("version", 0) > named.get("version", math.inf):
            raise Error("exists", f"subscription {name} has the newer version {was['version']}")
        was.get("target", {}).pop("maker", None)
        kept = {k: v for k, v in was.items() if k != "target"}  # the cluster keeps the target, and its maker
        config = {**kept, **named, "filter": _with_types(was.get("filter", ""), selection)}
        is_complete = "onLoss" in was  # the node adds it when a subscription is defined
        is_same = bool(was) and all((config[k] or _DEFAULTS.get(k, "")) == was.get(k, "") for k in (*named, "filter"))
        if is_complete and is_same:
            break
        create = {"name": name, "config": config, "start": start, "ensure": bool(found)}
        try:
            if _removes_on_purpose(was, config, named, selection):
                await sessions.commit([encode({"updateSubscription": {"name": name, "config": config, "force": True}})])
            elif needs_call:
                await transport.call("Subscriptions/Create", create)
            else:
                await sessions.commit([encode({"createSubscription": create})])
        except Error as error:
            if error.code == "denied" and is_same:  # a worker needs no right to define a subscription that it leaves as it is
                break
            if error.code == "check_failed" and "the ordering key of" in error.message and not found.get("members"):
                advice = (
                    f"run the handler with its previous ordering key {was.get('orderingKey', '')!r} until its pending "
                    "and held events are finished, and then deploy the new key"
                )
                raise OrderingKeyBlocked(error.code, f"{error.message}: {advice}") from None
            if error.code == "not_found" and start and "time" in start:  # it was created, and deleted before the answer
                return
            if error.code != "exists":
                raise
            if hidden:
                warn(
                    "subscription-unreadable",
                    f"subscription {name} keeps its settings: the caller needs the right to read them",
                )
                return
            await transport.back_off(tries, Error("unavailable", f"subscription {name} was changed at the same time"))
            continue
        found = {}
        with suppress(Error):  # the write has taken effect
            found = await get()
        break
    for warning in found.get("warnings", []):
        warn("doubtful-subscription", f"subscription {name} has a warning: {warning}")
    for setting in _kept_selectors(config, named, selection):
        warn(
            "doubtful-subscription",
            "subscription %s keeps its stored %s %s, and skips the events that do not match; "
            "pass %s to confirm it, or pass edri.ANY to remove it",
            name,
            setting,
            config[setting],
            setting,
        )


def _removes_on_purpose(was: Message, config: Message, named: Message, selection: Selection) -> bool:
    """Reports whether the call names a removal, and leaves out nothing that the node would refuse to remove."""
    removes = selection.removes_types or selection.filter == {} or "" in (selection.stream_prefix, named.get("where"), named.get("stream"))
    omits_prefix = was.get("streamPrefix") and selection.stream_prefix is None
    lacked = _attributes(was.get("filter", "")) - _attributes(config["filter"]) - ({"type"} if selection.removes_types else set())
    omits_attribute = lacked and selection.filter != {}
    omits_secret = "target" in named and any(name in was.get("target", {}) and name not in named["target"] for name in ("secret", "headers"))
    omits_key = was.get("orderingKey") and not named["orderingKey"]
    return bool(was) and removes and not (omits_prefix or omits_attribute or omits_secret or omits_key)


def _attributes(filter: str) -> set[str]:
    """Returns the attributes that a filter compares."""
    names: set[str] = set()
    json.loads(filter or "{}", object_hook=lambda part: names.update(name for name, value in part.items() if isinstance(value, str)))
    return names


def _kept_selectors(config: Message, named: Message, selection: Selection) -> Iterator[str]:
    """Yields the stored settings that select fewer events than the program has asked for."""
    yield from (setting for setting in ("stream", "where") if config.get(setting) and setting not in named)
    from_types = 1 if selection.types or selection.prefixes else 0
    if selection.filter is None and len(list(_conditions(json.loads(config["filter"] or "{}")))) > from_types:
        yield "filter"


def _with_types(stored: str, selection: Selection) -> str:
    """Returns a filter that selects these types, and keeps its other conditions."""
    wanted = [("exact", t) for t in selection.types] + [("prefix", p) for p in selection.prefixes]
    if selection.filter is not None:
        kept = [dict(selection.filter)] if selection.filter else []
    else:
        kept, replaced = [], []
        for condition in _conditions(json.loads(stored or "{}")):
            listed = _listed_types(condition)
            if listed and (wanted or all(dialect == "exact" for dialect, _ in listed)):
                replaced.append(listed)
            else:
                kept.append(condition)
        if replaced == ([set(wanted)] if wanted else []):
            return stored
    if wanted:
        kept.append({"any": [{dialect: {"type": text}} for dialect, text in wanted]})
    return to_json({"all": kept} if len(kept) > 1 else kept[0]) if kept else ""


def _conditions(filter: Message) -> Iterator[Message]:
    """Splits a filter into conditions that must all hold."""
    for dialect, operand in filter.items():
        if dialect == "all":
            for part in operand:
                yield from _conditions(part)
        elif dialect in ("exact", "prefix", "suffix"):
            yield from ({dialect: {attribute: value}} for attribute, value in operand.items())
        else:
            yield {dialect: operand}


def _listed_types(condition: Message) -> set[tuple[str, str]]:
    """Returns the dialects and texts of a condition that is only about the type. Otherwise the set is empty."""
    choices = [item for choice in condition.get("any", [condition]) for item in choice.items()]
    if all(dialect in ("exact", "prefix", "suffix") and list(operand) == ["type"] for dialect, operand in choices):
        return {(dialect, operand["type"]) for dialect, operand in choices}
    return set()
