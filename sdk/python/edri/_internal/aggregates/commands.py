"""One command: from its call to the appends of its events."""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from typing import Any, TypeVar

from ..._async_client import Calls
from ..._errors import Error
from ..._ops import Append
from ..._values import Attribute, as_event
from ..deliveries.conflicts import DECIDED
from .aggregate import Aggregate, Rules
from .command_ids import identify
from .load import load
from .mutation import image_of

S = TypeVar("S")

_OWN_ATTRIBUTES = ("commandid", "commanddigest", DECIDED, "subject", "datacontenttype")


class Request:
    """A command with all that a call says about it."""

    def __init__(
        self, stream: str, command: object, id: str, attributes: Mapping[str, Attribute] | None, correlation: str, expected: int | None
    ) -> None:
        self.stream, self.command, self.id = stream, command, id
        self.expected = expected
        self.identity = identify(id, command)
        for name in _OWN_ATTRIBUTES:
            if name in (attributes or {}):
                raise Error("invalid", f"the decider sets the attribute {name} itself: use another name")
        self.attributes: dict[str, Attribute] = {**(attributes or {}), **self.identity, DECIDED: True}
        if correlation:
            self.attributes["correlationid"] = correlation


async def prepare(rules: Rules[S], calls: Calls, effects: list[Any], request: Request, commits: bool) -> Aggregate[S]:
    """Adds the appends of a command to the effects, unless its id has taken effect.

    commits says that the caller commits them, and then stores a due snapshot.
    Concurrent tasks may share the effects, so each wait is followed by a look at them.
    """
    stream = request.stream
    while True:
        until = _decided_at(_appends_to(stream, effects))
        aggregate = await load(rules, calls, stream, until, saves_any=not commits)
        await aggregate._ids.fetch(calls, stream, rules.types, request.id)
        stored, pending = aggregate.revision, _appends_to(stream, effects)
        if _decided_at(pending) not in (until, stored):
            continue
        rules.apply_pending(aggregate, pending)
        aggregate.duplicate = aggregate._ids.has(stream, request.identity)
        if aggregate.duplicate:
            return aggregate
        if request.expected not in (None, aggregate.revision):
            raise Error("revision_conflict", f"stream {stream!r} is at revision {aggregate.revision}, expected {request.expected}")
        if commits:
            rules.take_due_snapshot(aggregate, stored)
        before = image_of(aggregate.state)
        _, events = rules.decide(aggregate.state, request.command)
        if before is None or image_of(aggregate.state) != before:  # only evolve may change the state that counts
            again = await load(rules, calls, stream, stored)
            if len(_appends_to(stream, effects)) != len(pending):
                continue
            rules.apply_pending(again, pending)
            aggregate.state = again.state
        effects.extend(rules.add(aggregate, events, request.attributes))
        return aggregate


def _appends_to(stream: str, effects: Sequence[Any]) -> list[Append]:
    return [effect for effect in effects if isinstance(effect, Append) and effect.stream == stream]


def _decided_at(pending: Sequence[Append]) -> float:
    """Returns the stored revision from which the pending events were decided, or else infinity.

    A further command must see that revision too. If another writer has passed it, the commit fails, and that uses up no attempt.
    """
    for index, append in enumerate(pending):
        if isinstance(append.expected, int):
            return append.expected - index if DECIDED in as_event(append.event).attributes else math.inf
    return math.inf
