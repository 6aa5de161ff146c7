"""The calls about events and requests, and the base of all others. connection/io.py says how both clients use them."""

from __future__ import annotations

from collections.abc import AsyncGenerator, Awaitable, Callable, Sequence
from datetime import datetime

from ..._errors import Error
from ..._ops import Append, Appended, AppendLater, Op, encode_op
from ..._reader import read_batches, read_events
from ..._transport import Transport, Tries, encode
from ..._values import (
    PROBLEM_TYPE,
    AnyEvent,
    Batch,
    Expected,
    Message,
    Recorded,
    decode_recorded,
    encode_data,
    encode_event,
    media_type,
    nanoseconds,
)
from ..checks.options import checked, or_any
from ..connection import traces
from ..connection.commit_many import SharingSessions
from ..connection.revisions import owned
from ..operations.event_types import Types, definition, type_name, type_names
from ..operations.failures import decode_problem
from ..operations.idempotency import digest
from ..values.duration import Seconds, in_seconds
from ..values.encode import to_json
from ..warnings.warn import warn
from .follow_reads import follow_batches, follow_events


class Base:
    def __init__(self, transport: Transport, source: str) -> None:
        self._transport = transport
        self._scope = transport.scope
        self._sessions = SharingSessions(transport)
        self._source = source

    async def close(self) -> None:
        """Ends watches, sessions and connections. Call it after all other calls have returned."""
        self._transport.watches.end()
        await self._sessions.close()
        self._transport.close()

    async def _write(self, op: bytes) -> Message:
        """Commits one operation, and returns its edri.v1.OpResult."""
        result: Message = (await self._sessions.commit(owned([op])))["results"][0]
        return result

    async def _write_all(self, ops: list[bytes]) -> Message:
        """Commits operations atomically, and returns their edri.v1.CommitResult."""
        return await self._sessions.commit(owned(ops))

    async def _execute(self, op: Op | Message) -> Message:
        encoded = op if isinstance(op, dict) else encode_op(op, self._source)
        if traces.is_on():
            return await self._in_span([encoded], lambda ops: self._write(ops[0]))
        return await self._write(encode(encoded))

    async def _in_span(self, ops: list[Message], commit: Callable[[list[bytes]], Awaitable[Message]]) -> Message:
        """Commits operations, in a span if the program makes any."""
        if not (span := traces.is_on() and traces.sending(ops)):
            return await commit([*map(encode, ops)])
        with span.current():
            ops = traces.carry_in_starts(traces.carry_in_events(ops, span.trace), span.trace)
            return await commit([*map(encode, ops)])

    async def _remove(self, op: Op | Message) -> bool:
        """Executes an operation that deletes something, and reports whether it existed."""
        try:
            await self._execute(op)
        except Error as error:
            if error.code != "not_found":
                raise
            return False
        return True


@checked
class EventCalls(Base):
    async def commit(self, op: Op, *more: Op, idempotency_key: str = "") -> int:
        """Executes all operations or none. Returns the history's last position after them.

        A repeat with the same idempotency key does nothing, and returns the position of the first commit's first event.
        A commit fails if it has a duplicate event and any change other than appends.

        idempotency_key: A repeated commit with the same key has no effect.
        """
        return int((await self._commit([op, *more], idempotency_key)).get("position", 0))

    async def append(
        self, stream: str, event: AnyEvent, *, expected: Expected = None, idempotency_key: str = ""
    ) -> Appended:
        """Appends an event. expected is the revision that the stream must have; 0 for a new stream.

        idempotency_key: A repeated call with the same key has no effect. The same key with other content fails with
            `id_conflict`.
        """
        op = Append(stream, event, or_any(expected))
        if idempotency_key:
            result = await self._commit([op], idempotency_key)
            done = result["results"][1]["appended"] if "results" in result else {**result, "duplicate": True}
        else:
            done = (await self._execute(op))["appended"]
        return Appended(int(done["position"]), int(done.get("revision", 0)), done.get("duplicate", False))

    async def append_later(
        self, stream: str, event: AnyEvent, *, at: datetime | None = None, delay: Seconds | None = None
    ) -> str:
        """Appends an event at a time, or after a delay. Returns the event's id, for cancel_later."""
        op = encode_op(AppendLater(stream, event, at, in_seconds(delay)), self._source)
        await self._execute(op)
        return str(op["appendLater"]["event"]["id"])

    async def cancel_later(self, id: str, *, source: str = "") -> bool:
        """Takes back a delayed event, and reports whether it was still waiting.

        source: The source of the delayed event. The default is the client's source.
        """
        return await self._remove({"cancelLater": {"source": source or self._source, "id": id}})

    def read(
        self,
        stream: str = "",
        *,
        stream_prefix: str = "",
        types: Types = (),
        type_prefix: str = "",
        subject: str = "",
        correlation: str = "",
        where: str = "",
        start: int = 0,
        reverse: bool = False,
        limit: int | None = None,
    ) -> AsyncGenerator[Recorded, None]:
        """Yields the matching events from position start on, including all that were acknowledged before.

        where is a condition on data and attributes, such as 'data.total > 100'. See docs/guides/events/history.md.

        stream: Selects the events of this stream.
        stream_prefix: Selects the events of all streams whose names start with this prefix.
        types: Selects the events that have one of these types.
        type_prefix: Selects the events whose type starts with this prefix.
        subject: Selects the events with this subject.
        correlation: Selects the events with this correlation id.
        start: The lowest position to read. A reverse read begins at the newest event, and ends at this position.
        reverse: Reads from the newest event to the oldest.
        limit: The maximum number of events to return.
        """
        query = _query(stream, stream_prefix, types, type_prefix, subject, correlation, where, start)
        return read_events(self._transport, _finite(query, reverse), limit)

    def follow(
        self,
        stream: str = "",
        *,
        stream_prefix: str = "",
        types: Types = (),
        type_prefix: str = "",
        subject: str = "",
        correlation: str = "",
        where: str = "",
        start: int = 0,
    ) -> AsyncGenerator[Recorded, None]:
        """Like read, and then waits for new events. It reconnects for as long as the cluster is unavailable.

        It ends when the client is closed.

        See Client.read for the options.
        """
        query = _query(stream, stream_prefix, types, type_prefix, subject, correlation, where, start)
        return follow_events(self._transport, query)

    def read_batches(
        self,
        stream: str = "",
        *,
        stream_prefix: str = "",
        types: Types = (),
        type_prefix: str = "",
        subject: str = "",
        correlation: str = "",
        where: str = "",
        start: int = 0,
        reverse: bool = False,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> AsyncGenerator[Batch, None]:
        """Like read, in batches. A batch's cursor continues a read with the same filter after that batch.

        A cursor from before a restore raises Error "epoch_changed".

        See Client.read for the options.
        """
        query = _query(stream, stream_prefix, types, type_prefix, subject, correlation, where, start)
        query = _finite(query, reverse)
        return read_batches(self._transport, query, limit, cursor or "")

    def follow_batches(
        self,
        stream: str = "",
        *,
        stream_prefix: str = "",
        types: Types = (),
        type_prefix: str = "",
        subject: str = "",
        correlation: str = "",
        where: str = "",
        start: int = 0,
        cursor: str | None = None,
    ) -> AsyncGenerator[Batch, None]:
        """Like follow, in batches as in read_batches. While no event matches, an empty batch comes every 5 s.

        See Client.read_batches for the options.
        """
        query = _query(stream, stream_prefix, types, type_prefix, subject, correlation, where, start)
        return follow_batches(self._transport, query, cursor or "")

    async def call(
        self, event: AnyEvent, *, stream: str = "", timeout: Seconds = 30, idempotency_key: str = ""
    ) -> Recorded:
        """Sends a request and returns its response. Raises Problem for a negative answer.

        Raises TimeoutError if nobody answered in time. A handler may still act on the request.

        stream: The stream that stores the request. The default is the event's subject, or else its source.
        timeout: How long to wait for the response. The default is 30 seconds.
        idempotency_key: A repeated call with the same key returns the first response.
        """
        encoded = encode_event(event, self._source)
        if not traces.is_on():
            return await self._call(encoded, stream, timeout, idempotency_key)
        span = traces.requesting(encoded)
        with span.current():
            return await self._call(traces.with_trace(encoded, span.trace), stream, timeout, idempotency_key)

    async def _call(self, encoded: Message, stream: str, timeout: Seconds, idempotency_key: str) -> Recorded:
        once = {"key": idempotency_key} if idempotency_key else None
        request = {"stream": stream, "event": encoded, "timeout": nanoseconds(timeout), "once": once}
        timeout = in_seconds(timeout)
        outcome = await self._transport.ask("Requests/Call", request, Tries(timeout + self._transport.timeout), timeout)
        if not outcome.get("responses"):
            raise TimeoutError(f"request {encoded['type']} had no response within {timeout} s")
        response = decode_recorded(outcome["responses"][0])
        if media_type(response.attributes.get("datacontenttype", "")) == PROBLEM_TYPE:
            raise decode_problem(response.data)
        return response

    async def apply_types(
        self, set: str, classes: Sequence[type], *, closed: Sequence[str] = (), break_reason: str = ""
    ) -> None:
        """Makes these classes the event types of a set. The cluster then refuses events that do not fit them.

        closed:       prefixes under which unregistered types are refused.
        break_reason: allows a change that refuses events which were accepted before.
        """
        types = {type_name(cls): definition(cls) for cls in classes}
        file, _ = encode_data(to_json({"set": set, "types": types, "closed": closed}).encode(), "")
        request = {"file": file, "name": set + ".json", "breakReason": break_reason}
        await self._transport.ask("Types/Apply", request, Tries(self._transport.timeout))

    async def _commit(self, ops: list[Op], key: str) -> Message:
        once = [{"once": {"key": key, "digest": digest(ops, self._source)}}] if key else []
        encoded = [encode_op(op, self._source) for op in ops]
        try:
            return await self._in_span([*once, *encoded], self._write_all)
        except Error as error:
            if key and error.code == "exists":
                return {"position": error.position}
            error.violations = {i - len(once): e for i, e in error.violations.items()}
            raise


def _finite(query: Message, reverse: bool) -> Message:
    """Completes the query of a read that does not follow new events."""
    if reverse and query["from"]:
        warn(
            "reverse-start",
            "a reverse read begins at the newest event and ends at start: to page backwards, use a batch's cursor",
        )
    return {**query, "reverse": reverse}


def _query(
    stream: str,
    stream_prefix: str,
    types: Types,
    type_prefix: str,
    subject: str,
    correlation: str,
    where: str,
    start: int,
) -> Message:
    names = type_names(types)
    for name in (stream, stream_prefix):
        if str(name).endswith("*"):
            warn("literal-star", f"the * in {name!r} is not a wildcard: use stream_prefix, without the *")
    named = {"stream": stream, "stream_prefix": stream_prefix, "type": names, "type_prefix": type_prefix}
    return {**named, "subject": subject, "correlation": correlation, "where": where, "from": start}
