"""An aggregate in memory, and how a decider's rules change it."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from copy import deepcopy
from functools import cached_property
from typing import Any, Generic, TypeVar

from ..._errors import Error
from ..._ops import Append
from ..._values import Attribute, Event, Message, as_event
from ..operations.event_types import type_name
from ..values.encode import encode_as, from_json, to_json
from ..values.from_plain import from_plain
from ..values.refusals import Unsendable
from ..values.type_hints import hints
from .code_digest import code_digest
from .command_ids import CommandIDs, digest_of
from .mutation import InitialGuard
from .shared_parts import find_hidden_change, find_shared, share_again
from .snapshot_key import SnapshotKey

S = TypeVar("S")

_SNAPSHOT_EVERY = 100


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
        self._stream = ""
        self._ids = CommandIDs([], 0)
        self._key: SnapshotKey | None = None  # None if no snapshot may be stored
        self._saved = 0  # the revision of the snapshot from which the load began
        self._due: Message | None = None  # may be stored once an event follows it

    def __repr__(self) -> str:
        return f"Aggregate(state={self.state!r}, revision={self.revision}, duplicate={self.duplicate})"

    async def _save_due_snapshot(self) -> None:
        if self._key and self._due:
            await self._key.save(self._due)
            self._due = None

    def _for_caller(self) -> Aggregate[S]:
        """Drops the reference to the client, so that the caller can copy or pickle the aggregate."""
        self._key = self._due = None
        return self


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
        self._code = ""
        if len(self._classes) < len(events):
            raise TypeError("two events of a decider have the same type: give each class its own @edri.event")

    @cached_property
    def guard(self) -> InitialGuard:
        return InitialGuard(self._initial)

    def new_aggregate(self, stream: str) -> Aggregate[S]:
        if self.snapshots and not self._code:  # by now, the program has defined all that evolve names
            self._code = code_digest([self._initial, self._evolve], list(self._classes.values()), self.types, self._state_type())
        aggregate: Aggregate[S] = Aggregate(self._initial())
        aggregate._stream = stream
        return aggregate

    def starts(self, stream: str, snapshots: Sequence[Message]) -> Iterator[Aggregate[S]]:
        """Yields the states from which a load may begin, the best first.

        So a snapshot of other code is used only if events before it were deleted, and then the oldest that works.
        """
        empty = self.new_aggregate(stream)
        yield from self._restored(stream, [each for each in snapshots if each.get("code") == self._code])
        yield empty
        yield from self._restored(stream, [each for each in reversed(snapshots) if each.get("code") != self._code])

    def _restored(self, stream: str, snapshots: Sequence[Message]) -> Iterator[Aggregate[S]]:
        for snapshot in snapshots:
            aggregate = self.new_aggregate(stream)
            if self._restore(aggregate, snapshot):
                yield aggregate

    def apply_pending(self, aggregate: Aggregate[S], pending: Iterable[Append]) -> None:
        """Applies the events that a handler or a step has already added to the stream."""
        with self.guard.watching():
            for append in pending:
                if isinstance(append.expected, int) and append.expected != aggregate.revision:  # the commit would fail
                    conflict = f"stream {append.stream!r} is at revision {aggregate.revision}, expected {append.expected}"
                    raise Error("revision_conflict", conflict)
                event = as_event(append.event)
                self.apply(aggregate, event.type, from_json(to_json(event.data)))
                aggregate._ids.note(event.attributes, 0)

    def decide(self, state: S, command: object) -> tuple[list[Any], list[tuple[str, str]]]:
        """Returns the events of a command, and the result of encode for them."""
        with self.guard.watching():
            events = self._decide(state, command)
            if not isinstance(events, Iterable) or type(events) in self._classes.values():  # a Pydantic model is iterable
                raise TypeError(f"decide has returned {events!r:.80}: return a list of events, which may be empty")
            decided = list(events)
        return decided, self.encode(decided)

    def encode(self, events: Iterable[Any]) -> list[tuple[str, str]]:
        """Returns the type and the JSON of each event. Events may refer to parts of the state, so evolve comes later."""
        encoded: list[tuple[str, str]] = []
        for event in events:
            if type(event) not in self._classes.values():
                raise TypeError(f"the decider has no event type for {type(event).__name__}: add the class to events")
            name = type_name(type(event))
            encoded.append((name, encode_as(event, type(event), f"event {name}")))
        return encoded

    def add(self, aggregate: Aggregate[S], events: Iterable[tuple[str, str]], attributes: Mapping[str, Attribute]) -> list[Append]:
        """Applies new events as a later load will see them. So no event is stored that a load would fail on."""
        appends = []
        with self.guard.watching():
            for name, json in events:
                appends.append(Append(aggregate._stream, Event(name, from_json(json), attributes=attributes), aggregate.revision))
                self.apply(aggregate, name, from_json(json))
        return appends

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

    def take_due_snapshot(self, aggregate: Aggregate[S], last: int) -> None:
        """Keeps the state for a later save, if a stream with this last revision needs a new snapshot."""
        if aggregate._key and last >= aggregate._saved + _SNAPSHOT_EVERY:
            try:
                aggregate._due = self.encode_snapshot(aggregate)
            except Exception as error:  # noqa: BLE001 (the state's classes may raise anything)
                aggregate._key.warn(error)

    def encode_snapshot(self, aggregate: Aggregate[S]) -> Message:
        json = self._encode_state(aggregate.state)
        restored = from_plain(from_json(json), self._state_type())
        if restored != aggregate.state:
            raise Unsendable("the state would change in a snapshot: use a dataclass, and annotate the result of evolve")
        if change := find_hidden_change(aggregate.state, restored):
            raise Unsendable(f"the state would change in a snapshot: {change}")
        place = {"revision": aggregate.revision, "position": aggregate.position}
        state = {"state": json, "shared": find_shared(aggregate.state)}
        return {"code": self._code, "shape": self._shape(), **place, **state, **aggregate._ids.encode()}

    def _restore(self, aggregate: Aggregate[S], snapshot: Message) -> bool:
        """Sets an aggregate to a snapshot. Returns False if that has another shape of state."""
        with suppress(ValueError, TypeError, LookupError):
            if snapshot["shape"] != self._shape():
                return False
            is_own, stored = snapshot.get("code") == self._code, snapshot["state"]
            state = from_plain(stored if is_own else deepcopy(stored), self._state_type())  # the key keeps those of other code
            # The initial state does not show all fields, such as those of a list's items.
            if from_json(self._encode_state(state)) != stored:
                return False
            aggregate.state = share_again(state, snapshot["shared"]) if is_own else state
            aggregate.revision = aggregate._saved = snapshot["revision"]
            aggregate.position = snapshot["position"]
            aggregate._ids = CommandIDs(list(snapshot["ids"]), snapshot["olderIds"])
            return True
        return False

    def _shape(self) -> str:
        return digest_of(self._encode_state(self._initial()))

    def _encode_state(self, state: S) -> str:
        return encode_as(state, self._state_type(), "the state for a snapshot")

    def _state_type(self) -> Any:
        declared = hints(self._evolve).get("return", Any)
        return type(self._initial()) if declared is Any else declared
