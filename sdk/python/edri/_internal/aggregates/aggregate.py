"""An aggregate in memory, and how a decider's rules change it."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from typing import Any, Generic, TypeVar

from ..._errors import Error
from ..._ops import Append, Put
from ..._values import Event, Message, as_event
from ..operations.event_types import type_name
from ..values.encode import encode_as, from_json, to_json
from ..values.from_plain import from_plain
from ..values.refusals import Unsendable
from ..values.type_hints import hints
from .command_ids import CommandIDs, digest_of

S = TypeVar("S")


class Aggregate(Generic[S]):
    """The result of the events of a stream, including those of the command that was just decided."""

    def __init__(self, state: Any) -> None:
        self.state: S = state
        """The state after the last event."""
        self.revision = 0
        """The revision of the last event."""
        self.position = 0
        """A position that includes all stored events of the aggregate, as for Client.wait_handled."""
        self.duplicate = False
        """The command was not decided, because its id had already taken effect."""
        self._writes: list[Append | Put] = []  # decided, and not yet committed
        self._stream = ""
        self._saved = 0  # the revision of the snapshot
        self._ids = CommandIDs([], 0)

    def __repr__(self) -> str:
        return f"Aggregate(state={self.state!r}, revision={self.revision}, duplicate={self.duplicate})"


class Rules(Generic[S]):
    """The part of a Decider that needs no cluster."""

    def __init__(
        self,
        initial: Callable[[], S],
        evolve: Callable[[S, Any], S],
        decide: Callable[[S, Any], Iterable[Any]],
        events: Sequence[type],
        snapshots: str,
    ) -> None:
        self._initial, self._evolve, self._decide = initial, evolve, decide
        self._classes = {type_name(cls): cls for cls in events}
        self.types = list(self._classes)
        self.snapshots = snapshots
        if len(self._classes) < len(events):
            raise TypeError("two events of a decider have the same type: give each class its own @edri.event")

    def new_aggregate(self, stream: str) -> Aggregate[S]:
        aggregate: Aggregate[S] = Aggregate(self._initial())
        aggregate._stream = stream
        return aggregate

    def apply_pending(self, aggregate: Aggregate[S], effects: Iterable[Any]) -> None:
        """Applies the events that a handler or a step has already added to the stream."""
        for effect in effects:
            if not isinstance(effect, Append) or effect.stream != aggregate._stream:
                continue
            if isinstance(effect.expected, int) and effect.expected != aggregate.revision:  # the commit would fail
                conflict = f"stream {effect.stream!r} is at revision {aggregate.revision}, expected {effect.expected}"
                raise Error("revision_conflict", conflict)
            event = as_event(effect.event)
            self.apply(aggregate, event.type, from_json(to_json(event.data)))
            aggregate._ids.note(event.attributes, 0)

    def decide(self, aggregate: Aggregate[S], command: object, attributes: Mapping[str, str]) -> list[Any]:
        """Adds the events of a command to an aggregate, and returns them."""
        events = self._decide(aggregate.state, command)
        if not isinstance(events, Iterable) or type(events) in self._classes.values():  # a Pydantic model is iterable
            raise TypeError(f"decide has returned {events!r:.80}: return a list of events, which may be empty")
        decided = list(events)  # a generator must end before the state changes
        self.add(aggregate, decided, attributes)
        return decided

    def add(self, aggregate: Aggregate[S], events: Iterable[Any], attributes: Mapping[str, str]) -> None:
        """Applies new events as a later load will see them. So no event is stored that a load would fail on."""
        for event in events:
            if type(event) not in self._classes.values():
                raise TypeError(f"the decider has no event type for {type(event).__name__}: add the class to events")
            name = type_name(type(event))
            aggregate._writes.append(Append(aggregate._stream, Event(name, event, attributes=attributes), aggregate.revision))
            self.apply(aggregate, name, from_json(to_json(event)))

    def apply(self, aggregate: Aggregate[S], name: str, data: Any) -> None:
        """Evolves the state by the stream's next event."""
        place = f"revision {aggregate.revision + 1} of stream {aggregate._stream!r}"
        if name not in self._classes:
            raise Error("invalid", f"{place} has the unknown type {name!r}: add it to the decider's events")
        try:
            event = from_plain({} if data is None else data, self._classes[name])
        except ValueError as error:
            raise Error("invalid", f"{place} does not fit {self._classes[name].__name__}: {error}") from None
        aggregate.state = self._evolve(aggregate.state, event)
        aggregate.revision += 1

    def encode_snapshot(self, aggregate: Aggregate[S]) -> Message:
        state = from_json(self._encode_state(aggregate.state))
        if from_plain(state, self._state_type()) != aggregate.state:
            raise Unsendable("the state would change in a snapshot: use a dataclass, and annotate the result of evolve")
        place = {"revision": aggregate.revision, "position": aggregate.position}
        return {"shape": self._shape(), **place, "state": state, **aggregate._ids.encode()}

    def restore(self, aggregate: Aggregate[S], snapshot: Any, last: int) -> None:
        """Sets an aggregate to a snapshot, unless that belongs to another history or has another shape of state.

        last is the stream's revision.
        """
        if not isinstance(snapshot, dict) or snapshot.get("shape") != self._shape() or snapshot["revision"] >= last:
            return
        with suppress(ValueError):
            state = from_plain(snapshot["state"], self._state_type())
            # The initial state does not show all fields, such as those of a list's items.
            if digest_of(self._encode_state(state)) == digest_of(to_json(snapshot["state"])):
                aggregate.state = state
                aggregate.revision = aggregate._saved = snapshot["revision"]
                aggregate.position = snapshot["position"]
                aggregate._ids = CommandIDs(snapshot["ids"], snapshot["olderIds"])

    def _shape(self) -> str:
        return digest_of(self._encode_state(self._initial()))

    def _encode_state(self, state: S) -> str:
        return encode_as(state, self._state_type(), "the state for a snapshot")

    def _state_type(self) -> Any:
        declared = hints(self._evolve).get("return", Any)
        return type(self._initial()) if declared is Any else declared
