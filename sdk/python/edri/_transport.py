"""Calls over HTTP/1.1, with retries and failover. Any node takes any call."""

from __future__ import annotations

import json
import logging
import time
from collections.abc import Awaitable, Callable
from contextlib import suppress
from functools import partial
from typing import TypeVar

from ._internal.checks.releases import is_before
from ._internal.warnings.scope import PROCESS, Scope
from ._internal.connection.distance import Chooser, least_patience
from ._internal.connection.epochs import Epochs
from ._internal.connection.revisions import saw_answer
from ._errors import Error, NodeTooOld, OutcomeUnknown
from ._internal.connection.http import Response, request
from ._internal.connection.io import IO, UNLIMITED, Connection, Receiver
from ._internal.connection.node_monitor import stop_watching, watching
from ._internal.connection.open_watches import OpenWatches
from ._internal.connection.refusals import refusal_of
from ._internal.values.to_plain import to_plain
from ._internal.runtime.fork import this_process
from ._servers import Server
from ._internal.connection.tries import RETRYABLE, Tries as Tries
from ._values import Message

T = TypeVar("T")

logger = logging.getLogger("edri")

# How long a node may take to answer before the next one is asked.
_PATIENCE_SECONDS = 5.0
# After so much silence the monitor watches the node.
_GLANCE_SECONDS = 0.2
# Older connections are not used again. If the other side has closed one, a write is in doubt for no reason.
_MAX_IDLE_SECONDS = 15
# Each call needs a connection. Calls that may wait do not count, so they delay no others.
_MAX_SHORT_CALLS = 64
# No node reads a larger request, and its refusal could be lost while the client still writes.
_MAX_REQUEST_BYTES = (8 << 20) + (64 << 10)
# Older nodes do not apply the rules that make commits and reads safe.
_OLDEST_NODE = "0.8"

_JSON = {"Content-Type": "application/json"}
# A leader of 0.7.0, during a rolling upgrade, sends effect keys only with this header.
_HEADERS = {"Subscriptions/Fetch": {**_JSON, "Edri-Effect-Keys": "true"}}

_encode = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":"), default=to_plain).encode


def encode(message: Message) -> bytes:
    """For the messages of the API. A program's values are already inside as text."""
    return _encode(message).encode()


def with_ops(commit: Message, ops: list[bytes]) -> bytes:
    """Encodes an edri.v1.Commit whose operations are already encoded."""
    return b'{"ops":[' + b",".join(ops) + (b"]," + encode(commit)[1:] if commit else b"]}")


class Transport:
    """Stays with one node until that node fails, or the chooser finds a better one."""

    def __init__(self, servers: list[Server], timeout: float, io: IO, scope: Scope = PROCESS) -> None:
        self.scope = scope
        self.has_checked_version = False
        self.servers, self.timeout, self.io = servers, timeout, io
        self.current = servers[0]
        self.chooser = Chooser(servers)
        self.epochs = Epochs()
        self.watches = OpenWatches()

    async def call(
        self, procedure: str, request: Message | bytes, tries: Tries | None = None, wait: float = 0
    ) -> Message:
        """Calls a procedure that is safe to repeat. wait is how long the node may hold back its answer."""
        body = request if isinstance(request, bytes) else encode(request)
        if len(body) > _MAX_REQUEST_BYTES:
            raise Error("too_large", f"the request has {len(body)} bytes, and the limit is {_MAX_REQUEST_BYTES}")
        await self.watches.begin_before(procedure, self.timeout)
        tries = tries or Tries(self.timeout + wait)
        if not self.has_checked_version and procedure != "Cluster/Status":
            await self.check_version(tries)
        while True:
            try:
                async with UNLIMITED if wait else self.io.limit("calls", _MAX_SHORT_CALLS):
                    with Attempt(self, tries) as attempt:
                        response = await attempt.send("/edri.v1." + procedure, body, _HEADERS.get(procedure, _JSON), wait)
                        answer: Message = json.loads(await response.read())
                        saw_answer(attempt.epoch, procedure, body, answer)
                        return answer
            except Error as error:
                await self.back_off(tries, error)

    async def check_version(self, tries: Tries) -> None:
        """Raises NodeTooOld if the node is older than this SDK needs. After one success, it asks no more."""
        if self.has_checked_version:
            return
        asking = Tries(tries.left(), tries.stopping)  # a lost answer here casts no doubt on the caller's write
        status = await self.call("Cluster/Status", {}, asking)
        version = status.get("version", "").removeprefix("v") or "0.7.0 or earlier"  # only these hide it from some callers
        if is_before(version, _OLDEST_NODE):
            problem = f"node {self.current.url} runs edri {version}, but this SDK needs {_OLDEST_NODE} or later"
            raise NodeTooOld("invalid", f"{problem}: upgrade the nodes first")
        self.has_checked_version = True

    async def ask(self, procedure: str, request: Message, tries: Tries, wait: float = 0) -> Message:
        """Like call, for a write without a session. The request has an id, so a repeat joins the first."""
        try:
            return await self.call(procedure, request, tries, wait)
        except Error as error:
            if tries.in_doubt:
                raise OutcomeUnknown(f"the request was sent and may be handled: {error}") from error
            raise

    async def find(self, procedure: str, request: Message) -> Message:
        """Like call, but returns an empty message for "not_found"."""
        try:
            return await self.call(procedure, request)
        except Error as error:
            if error.code != "not_found":
                raise
            return {}

    async def back_off(self, tries: Tries, error: Error) -> None:
        await self.io.sleep(tries.pause(error))

    def fail_over(self, server: Server) -> None:
        if server is self.current:
            self.current = self.servers[(self.servers.index(server) + 1) % len(self.servers)]

    def close(self, *servers: Server) -> None:
        """Closes the idle connections, by default to all nodes. Then the monitors end too."""
        for server in servers or self.servers:
            if not servers:
                stop_watching(self.io, server)
            with suppress(IndexError):
                while True:
                    self.io.idle(server).pop()[0].close()


class Attempt:
    """One request. In its with block every failure becomes an Error, also while the response is read."""

    def __init__(self, transport: Transport, tries: Tries) -> None:
        self._transport, self._tries = transport, tries
        current = transport.current
        self._server = transport.chooser.choose(current)
        if self._server is not current:
            transport.current = self._server
        # A silent node must leave time for another.
        self._patience = max(least_patience(self._server), min(_PATIENCE_SECONDS, tries.left() / 2))
        self._process = this_process()  # a reader may be forked before its response ends
        self._connection: Connection | None = None
        self._response: Response | None = None
        self.epoch = ""  # of the answer

    def __enter__(self) -> Attempt:
        return self

    def __exit__(self, _kind: object, error: BaseException | None, _traceback: object) -> None:
        server, transport = self._server, self._transport
        broken = isinstance(error, (OSError, ValueError))
        if self._connection:
            usable = self._response and self._response.leaves_connection_usable()
            if usable and not broken and self._process == this_process():
                transport.io.idle(server).append((self._connection, time.monotonic()))
            else:
                self._connection.close()
        if broken and self._response:
            self._tries.in_doubt = True
            transport.close(server)
        failure = Error("unavailable", f"{server.url}: {str(error) or repr(error)}") if broken else error
        if isinstance(failure, Error):
            self._tries.reasons[server.url] = failure.message
            if failure.code in RETRYABLE:
                transport.fail_over(server)
            if broken:
                raise failure from error

    async def send(
        self, path: str, body: bytes | None, headers: dict[str, str], wait: float, receiver: Receiver | None = None
    ) -> Response:
        server, tries = self._server, self._tries
        credentials = server.headers()
        connection = await self._connect()
        limit = self._patience + min(wait, max(0, tries.left()))

        async def receive() -> bytes:
            if self._process != this_process():
                raise ConnectionError("the connection belongs to the parent process")
            step = partial(receiver, connection) if receiver else connection.receive
            return await self._await(connection, step, limit, limit)

        response = self._response = Response(receive)
        with suppress(OSError):  # a node may refuse a request before it has read all of it
            await connection.send(request(server, path, body, {**headers, **credentials}), limit)
        await response.begin()
        self.epoch = self._transport.epochs.meet(response.headers.get("edri-epoch"))
        if response.status == 200:
            return response
        refusal = refusal_of(response, await response.read(), tries)
        if refusal.code == "unauthenticated" and not tries.renewed and server.headers() != credentials:
            tries.renewed = True  # a call may wait for longer than its token lasts
            raise Error("unavailable", refusal.message)
        if refusal.code == "unauthenticated" and not tries.renewed and not credentials and server.has_new_certificate():
            tries.renewed = True
            self._response = None  # closes this connection too
            self._transport.close(server)
            raise Error("unavailable", refusal.message)
        raise refusal

    async def _connect(self) -> Connection:
        idle = self._transport.io.idle(self._server)
        with suppress(IndexError):
            while True:
                self._connection, since = idle.pop()
                if self._connection.is_open() and time.monotonic() - since < _MAX_IDLE_SECONDS:
                    return self._connection
                self._connection.close()
        self._connection = self._transport.io.connection(self._server)
        await self._await(self._connection, self._connection.open, self._patience, _GLANCE_SECONDS)
        return self._connection

    async def _await(
        self, connection: Connection, step: Callable[[float], Awaitable[T | None]], limit: float, longest: float
    ) -> T:
        """Repeats a step until it has a result. Each repeat takes up to longest seconds."""
        began, servers = time.monotonic(), self._transport.servers
        glance = _GLANCE_SECONDS + self._server.round_trip
        if (result := await step(limit if len(servers) == 1 else min(glance, limit))) is not None:
            return result
        with watching(self._transport.io, self._server, servers, connection.interrupt) as lost:
            while result is None and not lost.is_set() and (left := began + limit - time.monotonic()) > 0:
                result = await step(min(longest, left))
        if lost.is_set():
            raise ConnectionError("the node is silent, and its cluster has lost it")
        if result is None:
            raise TimeoutError(f"no answer for {time.monotonic() - began:.1f} s")
        return result
