"""The two ways to wait: blocking, and on an asyncio loop.

Each call is written once, as a coroutine that waits only through an IO. With Blocking, such a
coroutine never suspends, so `finish` runs it to its end without a loop.
"""

from __future__ import annotations

import socket
import ssl
import sys
import time
from collections import deque
from collections.abc import AsyncGenerator, Awaitable, Callable, Generator
from contextlib import AbstractAsyncContextManager, suppress
from functools import partial
from typing import Any, Protocol, TypeVar, cast

from ..._servers import Server
from ..runtime.fork import Pool
from ..runtime.fork_tls import wait_between_forks, wrap_between_forks

T = TypeVar("T")

_READ_BYTES = 1 << 16


class Connection(Protocol):
    """open and receive return None when their timeout is over, and may then be called again."""

    async def open(self, timeout: float) -> bool | None: ...

    async def send(self, data: bytes, timeout: float) -> None: ...

    async def receive(self, timeout: float) -> bytes | None:
        """Returns no bytes at the end."""

    def interrupt(self) -> None:
        """Ends a receive that waits. Any thread may call it."""

    def is_open(self) -> bool:
        """Reports whether an idle connection can take a request. It cannot if the node has closed it, or has sent more."""

    def close(self) -> None: ...


Receiver = Callable[[Connection, float], Awaitable["bytes | None"]]
"""Stands in for Connection.receive. It may return None before the timeout, and is then called again."""


class IO(Protocol):
    def connection(self, server: Server) -> Connection: ...

    def idle(self, server: Server) -> deque[tuple[Connection, float]]:
        """Returns the connections that this process or loop may use again, with the time of their last use."""

    def limit(self, name: str, count: int) -> AbstractAsyncContextManager[Any]:
        """Lets count tasks in at a time. Threads are few, so they all get in."""

    async def sleep(self, seconds: float) -> None: ...


class Blocking:
    def __init__(self) -> None:
        self._idle: dict[Server, Pool[tuple[Connection, float]]] = {}

    def connection(self, server: Server) -> Connection:
        return _Socket(server)

    def idle(self, server: Server) -> deque[tuple[Connection, float]]:
        return self._idle.setdefault(server, Pool()).own()

    def limit(self, name: str, count: int) -> AbstractAsyncContextManager[Any]:
        return UNLIMITED

    async def sleep(self, seconds: float) -> None:
        time.sleep(seconds)  # noqa: ASYNC251 (this IO blocks)


class _Unlimited:
    async def __aenter__(self) -> None:
        pass

    async def __aexit__(self, *_: object) -> None:
        pass


UNLIMITED = _Unlimited()


class _Socket:
    def __init__(self, server: Server) -> None:
        self._server = server
        self._socket: socket.socket | None = None
        self._waited = 0.0
        self._has_read = False  # a server sends its session tickets before its first data

    async def open(self, timeout: float) -> bool | None:
        with suppress(socket.timeout):
            if not self._socket:
                self._waited += timeout  # a connect cannot be resumed, so each gets more time
                self._socket = socket.create_connection(self._server.address, self._waited)
                self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                if context := self._server.context():
                    name = self._server.address[0]
                    self._socket = wrap_between_forks(
                        context.wrap_socket, self._socket, do_handshake_on_connect=False, server_hostname=name
                    )
            if isinstance(self._socket, ssl.SSLSocket):
                wait_between_forks(self._socket, self._socket.do_handshake, timeout)
            return True
        return None

    async def send(self, data: bytes, timeout: float) -> None:
        self._within(timeout).sendall(data)

    async def receive(self, timeout: float) -> bytes | None:
        with suppress(socket.timeout):
            connected = self._within(timeout)
            if self._has_read or not isinstance(connected, ssl.SSLSocket):
                return connected.recv(_READ_BYTES)
            data = wait_between_forks(connected, partial(connected.recv, _READ_BYTES), timeout)
            self._has_read = True
            return data
        return None

    def interrupt(self) -> None:
        if connected := self._socket:
            with suppress(OSError):
                socket.socket.shutdown(connected, socket.SHUT_RDWR)  # an SSLSocket would drop the TLS that is in use

    def is_open(self) -> bool:
        if not self._socket:
            return False
        try:
            self._socket.setblocking(False)
            socket.socket.recv(self._socket, 1, socket.MSG_PEEK)  # below TLS, which cannot peek
        except OSError as error:
            return isinstance(error, BlockingIOError)
        return False

    def close(self) -> None:
        if self._socket:
            self._socket.close()
        self._socket = None

    def _within(self, timeout: float) -> socket.socket:
        if not self._socket:
            raise ConnectionError("the connection is closed")
        self._socket.settimeout(timeout)
        return self._socket


def finish(call: Awaitable[T]) -> T:
    """Runs a coroutine that waits only through Blocking."""
    try:
        call.__await__().send(None)
    except StopIteration as end:
        return cast(T, end.value)
    raise RuntimeError("a blocking call was suspended")


def iterate(items: AsyncGenerator[T, None]) -> Generator[T, None, None]:
    """Runs a generator that waits only through Blocking."""
    try:
        while True:
            # A loop that runs on this thread must not adopt the generators, or its end would close them.
            hooks = sys.get_asyncgen_hooks()
            sys.set_asyncgen_hooks(None, None)
            try:
                item = finish(items.__anext__())
            except StopAsyncIteration:
                return
            finally:
                sys.set_asyncgen_hooks(*hooks)
            yield item
    finally:
        finish(items.aclose())
