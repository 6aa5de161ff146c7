"""Keeps an aggregate as a stream of events. The comment of Go's package decider has the stored form."""

from __future__ import annotations

import random
from collections.abc import Awaitable, Callable, Coroutine, Iterable, Sequence
from typing import Any, Generic, TypeVar, overload

from ..._async_client import AsyncClient, Calls
from ..._client import Client
from ..._errors import Error
from ..._ops import Put
from ..._transport import Tries
from ..checks.options import checked
from ..connection.io import finish
from .aggregate import Aggregate, Rules
from .command_ids import identify
from .load import load

S = TypeVar("S")
In = TypeVar("In")
E = TypeVar("E")
T = TypeVar("T")

_SNAPSHOT_EVERY = 100
_MAX_PAUSE_SECONDS = 0.25


@checked
class Decider(Generic[S, In, E]):
    """The rules of one kind of aggregate, such as a bank account. Threads and tasks may share it.

    initial:   returns the state before the first event.
    evolve:    returns the state after an event.
    decide:    returns the events of a command, or raises to refuse it. It may be called several times for one command.
               It must not change the state, and must depend on nothing but its arguments.
    events:    the classes of all events that a stream may have. Any other event is an error.
    snapshots: an existing bucket in which the state of each stream is saved every 100 events.
               Name a new bucket whenever you change evolve.

    The methods take a Client or an AsyncClient. With an AsyncClient, await their result.
    """

    def __init__(
        self,
        initial: Callable[[], S],
        evolve: Callable[[S, E], S],
        decide: Callable[[S, In], Iterable[E]],
        events: Sequence[type],
        *,
        snapshots: str = "",
    ) -> None:
        self._rules = Rules(initial, evolve, decide, events, snapshots)

    @overload
    def load(self, client: Client, stream: str) -> Aggregate[S]: ...
    @overload
    def load(self, client: AsyncClient, stream: str) -> Coroutine[Any, Any, Aggregate[S]]: ...
    def load(self, client: Any, stream: str) -> Any:
        """Returns an aggregate with all events that were acknowledged before.

        Raises Error "compacted" if an event that it needs was deleted.
        """
        return _run(client, lambda calls: load(self._rules, calls, stream))

    @overload
    def execute(self, client: Client, stream: str, command: In, *, id: str = "") -> Aggregate[S]: ...
    @overload
    def execute(
        self, client: AsyncClient, stream: str, command: In, *, id: str = ""
    ) -> Coroutine[Any, Any, Aggregate[S]]: ...
    def execute(self, client: Any, stream: str, command: In, *, id: str = "") -> Any:
        """Decides a command, and appends all its events or none.

        After a conflict with another writer it starts again, until the client's timeout.

        id: A command with an id takes effect once in its stream, so you may repeat the call after any error.
            The same id with another command raises Error "id_conflict". An id that has led to no events is not stored.
        """
        return _run(client, lambda calls: self._execute(calls, stream, command, id))

    @overload
    def prepare(self, client: Client, effects: list[Any], stream: str, command: In, *, id: str = "") -> Aggregate[S]: ...
    @overload
    def prepare(
        self, client: AsyncClient, effects: list[Any], stream: str, command: In, *, id: str = ""
    ) -> Coroutine[Any, Any, Aggregate[S]]: ...
    def prepare(self, client: Any, effects: Any, stream: str, command: In, *, id: str = "") -> Any:
        """Decides like execute, but only adds the writes to effects. A handler returns that list, and a step commits it.

        A conflict then fails the attempt. The state includes the stream's events that are already in the list.

        See Decider.execute for the options.
        """
        if not isinstance(effects, list):
            raise TypeError(f"effects of prepare is {effects!r:.80}: pass the list that your handler returns")
        return _run(client, lambda calls: self._prepare(calls, effects, stream, command, id))

    def given(self, *events: Any) -> Scenario[In, E]:
        """Begins a test that needs no node: accounts.given(Deposited(5000)).when(Withdraw(2000)) returns the events."""
        return Scenario(self._rules, events)

    async def _execute(self, calls: Calls, stream: str, command: In, id: str) -> Aggregate[S]:
        tries, pause = Tries(calls._transport.timeout), 0.002
        while True:
            try:
                effects: list[Any] = []
                aggregate = await self._prepare(calls, effects, stream, command, id)
                if effects:
                    aggregate.position = await calls.commit(*effects)
                return aggregate
            except Error as error:
                is_outdated = error.violations.get(0, error).code in ("revision_conflict", "epoch_changed")
                if not is_outdated or tries.left() <= 0:
                    raise
            await calls._transport.io.sleep(pause * random.uniform(0.5, 1))
            pause = min(2 * pause, _MAX_PAUSE_SECONDS)

    async def _prepare(self, calls: Calls, effects: list[Any], stream: str, command: In, id: str) -> Aggregate[S]:
        rules, attributes = self._rules, identify(id, command)
        aggregate = await load(rules, calls, stream)
        await aggregate._ids.fetch(calls, stream, rules.types, id)
        # Nothing is awaited from here on, so concurrent tasks may share the effects.
        stored = aggregate.revision
        rules.apply_pending(aggregate, effects)
        aggregate.duplicate = aggregate._ids.has(stream, attributes)
        if aggregate.duplicate:
            return aggregate
        is_due = rules.snapshots and aggregate.revision == stored and stored >= aggregate._saved + _SNAPSHOT_EVERY
        snapshot = rules.encode_snapshot(aggregate) if is_due else None
        if rules.decide(aggregate, command, attributes) and snapshot:  # the appends' condition protects the snapshot
            aggregate._writes.append(Put(stream, snapshot, rules.snapshots))
        effects.extend(aggregate._writes)
        return aggregate


class Scenario(Generic[In, E]):
    """The past of an aggregate in a unit test."""

    def __init__(self, rules: Rules[Any], past: Sequence[E]) -> None:
        self._rules, self._past = rules, past

    def when(self, command: In) -> list[E]:
        """Returns the events of a command. It also raises if an event or a snapshot could not be stored."""
        aggregate = self._rules.new_aggregate("test")
        self._rules.add(aggregate, self._past, {})
        events = self._rules.decide(aggregate, command, {})
        if self._rules.snapshots:
            self._rules.encode_snapshot(aggregate)
        return events


def _run(client: object, call: Callable[[Calls], Awaitable[T]]) -> T | Awaitable[T]:
    if isinstance(client, Client):
        return finish(call(client._calls))
    if isinstance(client, AsyncClient):
        return call(client)
    raise TypeError(f"the client of a decider is {client!r:.80}: pass an edri.Client or an edri.AsyncClient")
