"""The connection to a host, and the next one when it is lost. docs/internals/host-connection.md has the messages."""

from __future__ import annotations

import logging
import os
import random
import socket
import threading
from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import partial

from ..._errors import Error, NoToken
from ..._servers import Server
from ..._transport import logger
from ..._values import Message
from ..._version import __version__
from ..connection.distance import REVIEW_SECONDS, Chooser
from ..connection.epochs import restored_epochs
from ..connection.io import Blocking
from ..connection.node_monitor import watching
from ..warnings.scope import Scope, Within
from ..warnings.warn import warn
from .app_parts import Outbox, Part, Wire, decode_line
from .kept_inputs import Inputs
from .websocket import Refused, WebSocket

_PING_SECONDS = 1
_SILENCE_SECONDS = 5
# The leader keeps a lost worker's runs for 2 s, so one dead address must not take all of that time.
_HURRIED_SECONDS = 0.7
_RULES_OF_NEW_RUNS = "0.7"
_NO_HOST = (404, 405, 415)
_PROXY_HINT = "a proxy must pass WebSockets: HTTP/1.1, and the headers Upgrade and Connection"


class _EpochChanged(ConnectionError):
    """The host has ended the connection, because the cluster was restored or replaced."""


class _HostStops(ConnectionError):
    """The host has ended the connection for its own planned stop."""


def start_thread(name: str, target: Callable[[], object], *, pausable: bool = True) -> threading.Thread:
    """Starts a thread that does not keep the process alive. Debuggers skip a thread that is not pausable."""
    thread = threading.Thread(target=target, name="edri-" + name, daemon=True)
    if not pausable:
        vars(thread).update(pydev_do_not_trace=True, is_pydev_daemon_thread=True)
    thread.start()
    return thread


class Link:
    """One thread connects and reads. Each connection has another thread, which writes and pings."""

    def __init__(self, servers: Sequence[Server], parts: Sequence[Part], wire: Wire, hello: Message) -> None:
        self.fetching = False
        """No node is a host, and the parts go on without one."""
        self.connected = threading.Event()
        """Set when the first host has answered."""
        self._servers, self._parts, self._wire = list(servers), parts, wire
        self._chooser = Chooser(servers)
        self._takers = {kind: part for part in parts for kind in part.kinds}
        name = f"{socket.gethostname()}/{os.getpid()}"
        sdk = f"python {__version__}"
        self._hello = {"protocol": 1, "name": name, "sdk": sdk, "instance": os.urandom(16).hex(), **hello}
        self._hello["defaults"] = _RULES_OF_NEW_RUNS
        self._closed = threading.Event()
        self._stopping = False
        self._socket: WebSocket | None = None
        self._welcomes = 0  # how many hosts have answered hello
        self._epoch = ""

    def run(self) -> None:
        try:
            for part in self._parts:
                part.prepare()
            self._run()
        except BaseException as error:  # noqa: BLE001
            self._wire.fail(error)
        finally:
            self._wire.finished = True

    def stop(self) -> None:
        """Says goodbye, on this connection and on each later one."""
        self._stopping = True
        self._wire.send("bye", {})

    def close(self) -> None:
        self._closed.set()
        if connection := self._socket:
            connection.interrupt()

    def _run(self) -> None:
        failures = 0  # rounds over all servers without a welcome
        while not self._closed.is_set() and not self.fetching:
            welcomes = self._welcomes
            try:
                if connection := self._connect_to_best(_HURRIED_SECONDS if welcomes and not failures else _SILENCE_SECONDS):
                    with watching(Blocking(), connection.server, self._servers, connection.interrupt):
                        moved = self._exchange(connection)
                    if not moved or self._stopping:
                        return
                    failures = 0
            except OSError as error:
                failures = 0 if self._welcomes > welcomes else failures + 1
                if not self._closed.is_set() and failures % 30 in (0, 3):
                    level = logging.INFO if isinstance(error, _HostStops) else logging.WARNING
                    logger.log(level, "worker: connecting again: %s", error)
                if isinstance(error, _EpochChanged):
                    for part in self._parts:
                        part.prepare_again()
            self._closed.wait(min(1, 0.025 * 2 ** min(failures, 6)) * random.uniform(0.5, 1) if failures else 0.005)

    def _connect_to_best(self, timeout: float) -> WebSocket | None:
        """Only the first connection waits for a measurement. After a loss, the worker's runs cannot wait."""
        if connection := self._open_better(timeout):
            return connection
        connection = self._connect(timeout)
        if connection and not self._welcomes:
            self._chooser.review(connection.server)
            if better := self._open_better(_HURRIED_SECONDS):
                connection.close()
                return better
        return connection

    def _open_better(self, timeout: float) -> WebSocket | None:
        server = self._chooser.better
        self._chooser.better = None
        if server:
            self._servers.sort(key=lambda other: other is server)  # after a loss, the lost host comes last
            with suppress(OSError, Refused, NoToken):
                return self._open(server, timeout)
        return None

    def _ask_to_move(self, server: Server, outbox: Outbox, ended: threading.Event) -> None:
        """Repeats the request while another node is better. The host agrees when no work is running."""
        while not ended.wait(REVIEW_SECONDS):
            self._chooser.review(server)
            if self._chooser.better not in (None, server):
                outbox.send("move", {})

    def _connect(self, timeout: float) -> WebSocket | None:
        """Tries each server once. Raises OSError if another round may help."""
        failures: dict[str, Exception] = {}
        leader = None
        for server in list(self._servers):
            self._servers.append(self._servers.pop(0))  # after a loss, the lost host comes last
            try:
                connection = self._open(server, timeout)
            except (OSError, Refused, NoToken) as error:
                failures[server.url] = error
                continue
            if self._welcomes or connection.headers["Edri-Leads"] != "true" or len(self._servers) == 1:
                return connection
            connection.close()
            leader = server
        if leader:
            with suppress(Refused, NoToken):
                return self._open(leader, timeout)
        self._raise_if_fatal(failures)
        return None

    def _open(self, server: Server, timeout: float) -> WebSocket:
        return WebSocket(server, "/v1/work", server.headers(), timeout + 2 * server.round_trip)

    def _raise_if_fatal(self, failures: dict[str, Exception]) -> None:
        """Raises why no server took the connection, unless the parts go on without a host."""
        reasons = "; ".join(f"{url}: {error}" for url, error in failures.items())
        statuses = [error.status for error in failures.values() if isinstance(error, Refused)]
        if 401 in statuses or 403 in statuses:
            raise Error("unauthenticated" if 401 in statuses else "denied", reasons)
        lasting = [status for status in statuses if status < 500 and status not in (408, 429)]
        if self._welcomes or len(lasting) < len(self._servers):
            raise ConnectionError(reasons)
        self.fetching = all(part.unsupported() for part in self._parts)
        if self.fetching:
            self.connected.set()
        elif all(status in _NO_HOST for status in lasting):
            raise Error("not_found", f"no node hosts workers: {_PROXY_HINT}; {reasons}")
        else:
            raise Error("invalid", f"no server takes a WebSocket: {_PROXY_HINT}; {reasons}")

    def _exchange(self, connection: WebSocket) -> bool:
        """Returns after the host's goodbye, whether the worker is to move. Raises OSError if the connection is lost."""
        self._socket, outbox = connection, Outbox(partial(self._offer, connection))
        connection.set_timeout(_SILENCE_SECONDS)
        hello = dict(self._hello)
        for part in self._parts:
            hello.update(part.hello())
        outbox.send("hello", hello)  # before the writer starts, since the host refuses a ping that comes first
        writer = start_thread("writer", lambda: self._write(connection, outbox), pausable=False)
        ended = threading.Event()

        def on_hello() -> None:
            if len(self._servers) > 1:
                start_thread("distance", partial(self._ask_to_move, connection.server, outbox, ended), pausable=False)

        try:
            self._wire.outbox = outbox
            if self._stopping:
                outbox.send("bye", {})
            return not self._closed.is_set() and self._read(connection, on_hello)
        finally:
            ended.set()
            outbox.close()
            connection.interrupt()
            writer.join()
            self._socket = None
            connection.close()
            for part in self._parts:
                part.disconnected()

    def _offer(self, connection: WebSocket, lines: bytes) -> bytes | None:
        """A debugger could stop the caller in its write, and with it the pings."""
        return lines if self._wire.debugging else connection.offer(lines)

    def _write(self, connection: WebSocket, outbox: Outbox) -> None:
        debugging = False
        with suppress(OSError):  # the reader notices, after it has read the host's reason
            while not outbox.closed:
                lines = outbox.take(_PING_SECONDS)
                if not lines or debugging != self._wire.debugging:
                    debugging = self._wire.debugging
                    lines += b'{"ping":{"debug":true}}\n' if debugging else b'{"ping":{}}\n'
                connection.send(lines)

    def _read(self, connection: WebSocket, on_hello: Callable[[], None]) -> bool:
        pieces: list[bytes] = []
        welcomes = self._welcomes
        while True:
            pieces.append(connection.receive())
            if self._welcomes > welcomes:
                self._wire.heard += 1
            if b"\n" not in pieces[-1]:
                continue
            *lines, rest = b"".join(pieces).split(b"\n")
            pieces = [rest]
            for line in lines:
                kind, message = decode_line(line)
                if kind == "frame":
                    message["lineBytes"] = len(line) + 1  # for the tunnel's window
                if part := self._takers.get(kind):
                    part.receive(kind, message)
                elif kind == "hello":
                    self._take_hello(message)
                    self._wire.heard += 1
                    on_hello()
                    logger.info("worker: connected to %s", connection.url)
                elif kind == "log":
                    _log(message, self._wire.scope)
                elif kind == "bye":
                    _end(message)
                    return bool(message.get("moved"))

    def _take_hello(self, hello: Message) -> None:
        if "defaults" not in (hello.get("features") or ()):
            raise ConnectionError("the worker's host is older than edri 0.7.0: upgrade the nodes and hosts")
        epoch = hello.get("epoch", self._epoch)
        if self._epoch and epoch != self._epoch:
            logger.warning("the worker's cluster was restored or replaced: each attempt must read the revisions that it expects")
            restored_epochs.add(epoch)
            for part in self._parts:
                part.restored()
        self._epoch = self._wire.epoch = epoch
        self._wire.inputs = Inputs()
        self._welcomes += 1
        self.connected.set()


def _log(entry: Message, scope: Scope) -> None:
    fields = dict(entry.get("fields", {}))
    code = fields.pop("code") if "-" in str(fields.get("code")) else None  # the codes of errors have no hyphen
    text = f"{entry.get('message')}:" + "".join(f" {name}={value!r}" for name, value in fields.items())
    if code:
        with Within(scope):
            warn(code, text)
    else:
        logger.log(logging.ERROR if entry.get("level") == "error" else logging.WARNING, "%s", text)


def _end(bye: Message) -> None:
    if bye.get("retry"):
        reason = f"the host ended the connection: {bye.get('code')}: {bye.get('message')}"
        if bye.get("code") == "epoch_changed":
            raise _EpochChanged(reason)
        raise _HostStops(reason) if reason.endswith(" is stopping") else ConnectionError(reason)
    if bye.get("code"):
        raise Error(bye["code"], bye.get("message", ""))
