"""Keeps an aggregate as a stream of events. The comment of Go's package decider has the stored form."""

from __future__ import annotations

import random
from collections.abc import Awaitable, Callable, Coroutine, Iterable, Mapping, Sequence
from typing import Any, Generic, TypeVar, overload

from ..._async_client import AsyncClient, Calls
from ..._client import Client
from ..._errors import Error
from ..._transport import Tries
from ..._values import Attribute
from ..checks.options import checked
from ..connection.io import finish
from ..connection.revisions import Seen, current_seen, new_seen, within
from .aggregate import Aggregate, Rules
from .commands import Request, prepare
from .load import load
from .snapshot_key import cause_of

S = TypeVar("S")
In = TypeVar("In")
E = TypeVar("E")

_MAX_PAUSE_SECONDS = 0.25


@checked
class Decider(Generic[S, In, E]):
    """The rules of one kind of aggregate, such as a bank account. Threads and tasks may share it.

    initial:   returns the state before the first event. If it returns a shared value, and evolve or decide changes
               that, all calls raise TypeError.
    evolve:    returns the state after an event. It may change the state that it gets.
    decide:    returns the events of a command, or raises to refuse it. It may be called several times for one command.
               It must depend on nothing but its arguments. If it changes the state, the change is discarded, which
               costs a second load.
    events:    the classes of all events that a stream may have. Any other event is an error.
    snapshots: the bucket in which the state of each stream is saved every 100 events. A missing bucket is created.
               If evolve or the code that it names changes, the state is computed again from the events.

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

        async def call(calls: Calls) -> Aggregate[S]:
            with within(_new_load(calls)):
                return await load(self._rules, calls, stream)

        return _run(client, call)

    @overload
    def execute(
        self,
        client: Client,
        stream: str,
        command: In,
        *,
        id: str = "",
        attributes: Mapping[str, Attribute] | None = None,
        correlation: str = "",
        expected: int | None = None,
    ) -> Aggregate[S]: ...
    @overload
    def execute(
        self,
        client: AsyncClient,
        stream: str,
        command: In,
        *,
        id: str = "",
        attributes: Mapping[str, Attribute] | None = None,
        correlation: str = "",
        expected: int | None = None,
    ) -> Coroutine[Any, Any, Aggregate[S]]: ...
    def execute(
        self,
        client: Any,
        stream: str,
        command: In,
        *,
        id: str = "",
        attributes: Mapping[str, Attribute] | None = None,
        correlation: str = "",
        expected: int | None = None,
    ) -> Any:
        """Decides a command, and appends all its events or none.

        After a conflict with another writer it starts again, until the client's timeout.

        id: A command with an id takes effect once in its stream, so you may repeat the call after any error.
            The same id with another command raises Error "id_conflict". An id that has led to no events is not stored.
        attributes: These are added to each event of the command. They are not part of the comparison of a repeated id.
        correlation: The correlation id of the events. The default is that of the handler or step, and none in execute.
        expected: The revision that the caller has seen, or 0 for a new aggregate. At any other revision the command
            raises Error "revision_conflict", unless its id has taken effect.
        """
        return _run(client, lambda calls: self._execute(calls, Request(stream, command, id, attributes, correlation, expected)))

    @overload
    def prepare(
        self,
        client: Client,
        effects: list[Any],
        stream: str,
        command: In,
        *,
        id: str = "",
        attributes: Mapping[str, Attribute] | None = None,
        correlation: str = "",
        expected: int | None = None,
    ) -> Aggregate[S]: ...
    @overload
    def prepare(
        self,
        client: AsyncClient,
        effects: list[Any],
        stream: str,
        command: In,
        *,
        id: str = "",
        attributes: Mapping[str, Attribute] | None = None,
        correlation: str = "",
        expected: int | None = None,
    ) -> Coroutine[Any, Any, Aggregate[S]]: ...
    def prepare(
        self,
        client: Any,
        effects: Any,
        stream: str,
        command: In,
        *,
        id: str = "",
        attributes: Mapping[str, Attribute] | None = None,
        correlation: str = "",
        expected: int | None = None,
    ) -> Any:
        """Decides like execute, but only adds the writes to effects. A handler returns that list, and a step commits it.

        The state includes the stream's events that are already in the list. After a conflict with another writer, edri
        calls the handler or the step again with the same effect id, until its timeout. That uses up no attempt.
        An at-most-once step fails instead, so call execute there.

        See Decider.execute for the options.
        """
        if not isinstance(effects, list):
            raise TypeError(f"effects of prepare is {effects!r:.80}: pass the list that your handler returns")

        async def call(calls: Calls) -> Aggregate[S]:
            request = Request(stream, command, id, attributes, correlation, expected)
            with within(_new_load(calls, expected)):
                return await prepare(self._rules, calls, effects, request, commits=False)

        return _run(client, call)

    def given(self, *events: Any) -> Scenario[In, E]:
        """Begins a test that needs no node: accounts.given(Deposited(5000)).when(Withdraw(2000)) returns the events."""
        return Scenario(self._rules, events)

    async def _execute(self, calls: Calls, request: Request) -> Aggregate[S]:
        tries, pause = Tries(calls._transport.timeout), 0.002
        while True:
            effects: list[Any] = []
            seen = _new_load(calls, request.expected)
            try:
                with within(seen):
                    aggregate = await prepare(self._rules, calls, effects, request, commits=True)
                if effects:
                    with within(current_seen.get() if request.expected else seen):
                        aggregate.position = await calls.commit(*effects)
                    with within(seen):
                        await aggregate._save_due_snapshot()
                return aggregate
            except Error as error:
                if cause_of(error) == "epoch_changed":
                    is_outdated = not (effects and request.expected)  # no load makes the caller's revision valid
                else:
                    is_outdated = bool(effects) and cause_of(error) == "revision_conflict"
                if not is_outdated or tries.left() <= 0:
                    raise
            await calls._transport.io.sleep(pause * random.uniform(0.5, 1))
            pause = min(2 * pause, _MAX_PAUSE_SECONDS)


class Scenario(Generic[In, E]):
    """The past of an aggregate in a unit test."""

    def __init__(self, rules: Rules[Any], past: Sequence[E]) -> None:
        self._rules, self._past = rules, past

    def when(self, command: In) -> list[E]:
        """Returns the events of a command. It also raises if an event or a snapshot could not be stored."""
        decided, events = self._rules.decide(self._load().state, command)
        aggregate = self._load()  # decide may have changed the first state, and its events may refer to it
        self._rules.add(aggregate, events, {})
        if self._rules.snapshots:
            self._rules.encode_snapshot(aggregate)
        return decided

    def _load(self) -> Aggregate[Any]:
        aggregate = self._rules.new_aggregate("test")
        self._rules.add(aggregate, self._rules.encode(self._past), {})
        return aggregate


def _new_load(calls: Calls, expected: int | None = None) -> Seen | None:
    """After a restore, a load allows the caller's writes, unless the caller has a revision that may be from before the restore."""
    return new_seen(calls._transport.epochs.current, None if expected else current_seen.get())


def _run(client: object, call: Callable[[Calls], Awaitable[Aggregate[S]]]) -> Aggregate[S] | Awaitable[Aggregate[S]]:
    async def result(calls: Calls) -> Aggregate[S]:
        return (await call(calls))._for_caller()

    if isinstance(client, Client):
        return finish(result(client._calls))
    if isinstance(client, AsyncClient):
        return result(client)
    raise TypeError(f"the client of a decider is {client!r:.80}: pass an edri.Client or an edri.AsyncClient")
