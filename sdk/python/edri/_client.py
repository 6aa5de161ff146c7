"""The calls that programs make."""

from __future__ import annotations

import math
import threading
import time
from collections.abc import Generator, Iterator, Sequence
from typing import Any, Literal

from ._consumer import Consumer, Handler
from ._errors import Error, OutcomeUnknown, Problem, RunFailed
from ._json import from_json
from ._ops import Append, Appended, Delete, Op, Put, Signal, Start, encode_op, encode_run
from ._reader import read_events
from ._servers import TLS, Token, find_servers
from ._sessions import Sessions
from ._subscribe import Target, subscribe, target_settings
from ._transport import Transport, Tries
from ._values import (
    PROBLEM_TYPE,
    Entry,
    Event,
    Message,
    Recorded,
    Run,
    decode_entry,
    decode_recorded,
    encode_event,
    media_type,
    nanoseconds,
)

# A long wait for a run is made of several calls, so that a silent node is noticed.
_WAIT_SECONDS = 10


class Client:
    """A client of one cluster. Threads may share it, and forked processes may go on using it.

    servers: the nodes' URLs. Default: EDRI_URL, else 127.0.0.1:7420.
    tls:     a folder that `edri certs` made, or an SSLContext. Default: EDRI_TLS.
    token:   a token, or a function that returns it. Default: EDRI_TOKEN, else the file EDRI_TOKEN_FILE.
    source:  the source of events that have none.
    timeout: how long a call is retried.

    Calls raise Error if they fail. Writes may also raise OutcomeUnknown.
    """

    def __init__(
        self,
        servers: str | Sequence[str] = (),
        *,
        tls: TLS | None = None,
        token: Token | None = None,
        source: str = "/python",
        timeout: float = 30,
    ) -> None:
        self._transport = Transport(find_servers(servers, tls, token), timeout)
        self._sessions = Sessions(self._transport)
        self._source = source

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Ends sessions and connections. Call it after all other calls have returned."""
        self._sessions.close()
        self._transport.close()

    def commit(self, op: Op, *more: Op) -> int:
        """Executes all operations or none. Returns the history's last position after them."""
        return int(self._sessions.commit([encode_op(o, self._source) for o in (op, *more)]).get("position", 0))

    def append(self, stream: str, event: Event, *, expected: int | None = None) -> Appended:
        """Appends an event. expected is the revision that the stream must have; 0 for a new stream."""
        done = self._execute(Append(stream, event, expected))["appended"]
        return Appended(int(done["position"]), int(done.get("revision", 0)), done.get("duplicate", False))

    def read(
        self,
        stream: str = "",
        *,
        stream_prefix: str = "",
        types: str | Sequence[str] = (),
        start: int = 0,
        reverse: bool = False,
        limit: int | None = None,
    ) -> Generator[Recorded, None, None]:
        """Yields the matching events from position start on, including all that were acknowledged before."""
        query = {"stream": stream, "stream_prefix": stream_prefix, "type": types, "from": start, "reverse": reverse}
        return read_events(self._transport, {**query, "consistency": "linearizable"}, limit)

    def follow(
        self, stream: str = "", *, stream_prefix: str = "", types: str | Sequence[str] = (), start: int = 0
    ) -> Generator[Recorded, None, None]:
        """Like read, and then waits for new events. It reconnects for as long as the cluster is unavailable."""
        query = {"stream": stream, "stream_prefix": stream_prefix, "type": types, "from": start, "follow": True}
        return read_events(self._transport, query, None)

    def get(self, key: str, *, bucket: str = "default") -> Entry | None:
        """Returns a key, or None if the key or its bucket does not exist."""
        message = self._find("Keys/Get", {"bucket": bucket, "key": key})
        return decode_entry(message) if message else None

    def entries(self, prefix: str = "", *, bucket: str = "default") -> Iterator[Entry]:
        """Yields the keys with a prefix, in order. It reads them in pages, so they are not one snapshot."""
        request = {"bucket": bucket, "prefix": prefix}
        while True:
            page = self._find("Keys/List", request)
            yield from map(decode_entry, page.get("keys", []))
            if not page.get("more"):
                return
            request["after"] = page["keys"][-1]["key"]

    def put(
        self, key: str, value: Any, *, bucket: str = "default", expected: int | None = None, ttl: float | None = None
    ) -> int:
        """Sets a key and returns its new revision. See Put."""
        return int(self._execute(Put(key, value, bucket, expected, ttl))["keyChanged"]["revision"])

    def delete(self, key: str, *, bucket: str = "default", expected: int | None = None) -> bool:
        """Deletes a key and reports whether it existed."""
        return "revision" in self._execute(Delete(key, bucket, expected))["keyChanged"]

    def subscribe(
        self,
        name: str,
        *,
        types: str | Sequence[str] = (),
        stream_prefix: str = "",
        start: Literal["first", "now"] | int = "first",
        ordering_key: str = "",
        ack_wait: float | None = None,
        max_deliver: int | None = None,
        backoff: Sequence[float] = (),
        target: Target | None = None,
    ) -> None:
        """Creates a subscription, or sets these settings of it. start applies only to a new one.

        An option that is left out gets its default. Settings without an option stay as they are, and
        so does a target that is left out.
        """
        named = {
            "streamPrefix": stream_prefix,
            "orderingKey": ordering_key,
            "ackWait": nanoseconds(ack_wait),
            "maxDeliver": max_deliver,
            "backoff": [nanoseconds(wait) for wait in backoff],
        }
        if target is not None:
            named.update(target_settings(target, ordering_key))
        first: Message = {start: True} if isinstance(start, str) else {"position": start}
        listed = [types] if isinstance(types, str) else list(types)
        subscribe(self._transport, self._sessions, name, listed, named, first)

    def consume(
        self,
        subscription: str,
        handler: Handler,
        *,
        concurrency: int = 1,
        timeout: float = 30,
        stop: threading.Event | None = None,
    ) -> None:
        """Calls the handler for each event, on concurrency threads, until stop is set or Ctrl-C is pressed.

        The effects that the handler returns are committed with the acknowledgement, exactly once.
        If it raises, the event is delivered again. Its lease is renewed for timeout seconds.
        An async handler is refused with TypeError.
        """
        Consumer(self._transport, subscription, handler, timeout, stop or threading.Event()).run(concurrency)

    def call(self, event: Event, *, stream: str = "", timeout: float = 30) -> Recorded:
        """Sends a request and returns its response. Raises Problem for a negative answer.

        Raises TimeoutError if nobody answered in time. A handler may still act on the request.
        """
        # Each attempt has the same event id, so a repeat joins the first request.
        request = {"stream": stream, "event": encode_event(event, self._source), "timeout": nanoseconds(timeout)}
        tries = Tries(timeout + self._transport.timeout)
        try:
            outcome = self._transport.call("Requests/Call", request, tries, timeout)
        except Error as error:
            if tries.in_doubt:
                raise OutcomeUnknown(f"the request was sent and may be handled: {error}") from error
            raise
        if not outcome.get("responses"):
            raise TimeoutError(f"request {event.type} had no response within {timeout} s")
        response = decode_recorded(outcome["responses"][0])
        if media_type(response.attributes.get("datacontenttype", "")) == PROBLEM_TYPE:
            p = response.data if isinstance(response.data, dict) else {}
            raise Problem(p.get("status", 0), p.get("title", ""), p.get("detail", ""), p.get("type", "about:blank"))
        return response

    def start(self, workflow: str, input: Any = None, *, id: str = "") -> Run:
        """Starts a run of a workflow that a worker has defined. See Start."""
        op = encode_op(Start(workflow, input, id), self._source)
        return Run(op["startRun"]["id"], int(self._sessions.commit([op])["results"][0]["runStarted"]["number"]))

    def signal(self, run: Run | str, name: str, input: Any = None) -> None:
        """Sends a signal to a run, or to the last run with an id."""
        self._execute(Signal(run, name, input))

    def wait(self, run: Run | str, *, timeout: float | None = None) -> Any:
        """Returns the result of a run, or raises RunFailed. After TimeoutError the run goes on."""
        deadline = math.inf if timeout is None else time.monotonic() + timeout
        request = encode_run(run)
        while True:
            wait = max(0.001, min(_WAIT_SECONDS, deadline - time.monotonic()))
            outcome = self._transport.call("Workflows/Wait", {**request, "wait": nanoseconds(wait)}, wait=wait)
            if outcome["status"] == "COMPLETED":
                return from_json(outcome.get("result", "null"))
            if outcome["status"] != "RUNNING":
                e = from_json(outcome.get("error", "{}"))
                raise RunFailed(outcome["status"].lower(), e.get("type", ""), e.get("message", ""), e.get("details"))
            if time.monotonic() >= deadline:
                raise TimeoutError(f"run {request['id']} has not ended within {timeout} s")
            request["number"] = outcome["number"]  # a later run may reuse the id

    def _execute(self, op: Op) -> Message:
        result: Message = self._sessions.commit([encode_op(op, self._source)])["results"][0]
        return result

    def _find(self, procedure: str, request: Message) -> Message:
        try:
            return self._transport.call(procedure, request)
        except Error as error:
            if error.code != "not_found":
                raise
            return {}
