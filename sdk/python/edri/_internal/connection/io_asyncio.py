"""The IO of the async client."""

from __future__ import annotations

import asyncio
import socket
import threading
from collections import defaultdict, deque
from collections.abc import Callable
from contextlib import AbstractAsyncContextManager, suppress
from typing import Any, Generic, TypeVar, cast

from ..._servers import Server
from ..runtime.fork_tls import ForkSafeContext
from .io import Connection

T = TypeVar("T")

# A connection stops reading while it holds so many bytes that nobody has taken.
_MAX_UNREAD_BYTES = 1 << 20
# A loop makes so many TLS connections to one node at a time. In a larger burst, all handshakes would share the
# processor, time out together, and begin again.
_MAX_HANDSHAKES = 32


class PerLoop(Generic[T]):
    """A thing of which each loop has its own. A client may outlive its loop, as in tests and after a fork."""

    def __init__(self, make: Callable[[], T]) -> None:
        self._make = make
        self._things: dict[asyncio.AbstractEventLoop, T] = {}

    def __reduce__(self) -> tuple[Any, ...]:
        return PerLoop, (self._make,)

    def own(self) -> T:
        loop = asyncio.get_running_loop()
        if loop not in self._things:
            for other in list(self._things):
                if other.is_closed():
                    self._things.pop(other, None)
            self._things[loop] = self._make()
        return self._things[loop]


# By a node's address. A full queue stands for a semaphore, which some versions of Python break when a waiter is canceled.
_handshakes: PerLoop[dict[tuple[str, int], asyncio.Queue[None]]] = PerLoop(
    lambda: defaultdict(lambda: asyncio.Queue(_MAX_HANDSHAKES))
)


class _Shared:
    def __init__(self) -> None:
        self.idle: dict[Server, deque[tuple[Connection, float]]] = defaultdict(deque)
        self.limits: dict[str, asyncio.Semaphore] = {}


class OnLoop:
    def __init__(self) -> None:
        self._shared = PerLoop(_Shared)

    def connection(self, server: Server) -> Connection:
        return Stream(server)

    def idle(self, server: Server) -> deque[tuple[Connection, float]]:
        return self._shared.own().idle[server]

    def limit(self, name: str, count: int) -> AbstractAsyncContextManager[Any]:
        limits = self._shared.own().limits
        if name not in limits:
            limits[name] = asyncio.Semaphore(count)
        return limits[name]

    async def sleep(self, seconds: float) -> None:
        await asyncio.sleep(seconds)


class Stream(asyncio.Protocol):
    """A Connection."""

    def __init__(self, server: Server, http2: bool = False) -> None:
        self._server, self._http2 = server, http2
        self._loop = asyncio.get_running_loop()
        self._opening: asyncio.Task[None] | None = None
        self._transport: asyncio.Transport | None = None
        self._unread = bytearray()
        self._waiter: asyncio.Future[None] | None = None
        self._ended = False
        self._error: Exception | None = None

    async def open(self, timeout: float) -> bool | None:
        self._opening = self._opening or self._loop.create_task(self._connect_in_turn())
        await asyncio.wait([self._opening], timeout=timeout)
        if self._error:
            raise self._error
        return self._opening.done() or None

    async def send(self, data: bytes, timeout: float) -> None:
        if self._transport and not self._ended:
            self._transport.write(data)

    async def receive(self, timeout: float) -> bytes | None:
        if not self._unread and not self._ended:
            self._waiter = self._loop.create_future()
            timer = self._loop.call_later(timeout, self._wake)
            try:
                await self._waiter
            finally:
                timer.cancel()
        if self._unread:
            data, self._unread = bytes(self._unread), bytearray()
            if self._transport and not self._ended and len(data) > _MAX_UNREAD_BYTES:
                self._transport.resume_reading()
            return data
        if self._error:
            raise self._error
        return b"" if self._ended else None

    def interrupt(self) -> None:
        def end() -> None:
            self.close()
            self._wake()

        with suppress(RuntimeError):  # the loop is closed
            self._loop.call_soon_threadsafe(end)

    def is_open(self) -> bool:
        return not self._ended and not self._unread

    def close(self) -> None:
        with suppress(RuntimeError):  # the loop is closed
            if self._opening:
                self._opening.cancel()
            if self._transport and not self._ended:
                self._transport.abort()
        self._ended = True

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast(asyncio.Transport, transport)

    def data_received(self, data: bytes) -> None:
        self._unread += data
        if self._transport and len(self._unread) > _MAX_UNREAD_BYTES:
            self._transport.pause_reading()
        self._wake()

    def connection_lost(self, exc: Exception | None) -> None:
        if self._transport:
            self._ended, self._error = True, exc
            self._wake()

    def _wake(self) -> None:
        if self._waiter and not self._waiter.done():
            self._waiter.set_result(None)

    async def _connect_in_turn(self) -> None:
        if not self._server.secure:
            await self._connect()
            return
        handshakes = _handshakes.own()[self._server.address]
        await handshakes.put(None)
        try:
            await self._connect()
        finally:
            handshakes.get_nowait()

    async def _connect(self) -> None:
        host, port = self._server.address
        try:
            context = self._server.context(self._http2)
            if context:
                context = ForkSafeContext.around(context)
            name = host if context else None
            *first, last = await _resolve(host, port)
            for address in first:
                with suppress(OSError):
                    await self._loop.create_connection(lambda: self, address, port, ssl=context, server_hostname=name)
                    return
            await self._loop.create_connection(lambda: self, last, port, ssl=context, server_hostname=name)
        except Exception as error:  # noqa: BLE001 (open raises it)
            self._error = error


async def _resolve(host: str, port: int) -> list[str]:
    """Looks a name up on a thread of its own. The loop's executor may be full, or shut down."""

    def look_up(flags: int = 0) -> list[str]:
        return [str(found[4][0]) for found in socket.getaddrinfo(host, port, type=socket.SOCK_STREAM, flags=flags)]

    with suppress(socket.gaierror):
        return look_up(socket.AI_NUMERICHOST)
    answer: asyncio.Future[list[str]] = asyncio.get_running_loop().create_future()
    try:
        threading.Thread(target=complete, args=(answer, look_up), name="edri-resolve", daemon=True).start()
    except RuntimeError:  # the main thread has ended
        return look_up()
    return await answer


def complete(future: asyncio.Future[T], function: Callable[[], T]) -> None:
    """Calls a function on this thread, and gives its outcome to a future of another thread's loop."""

    def give(setter: Callable[[Any], None], outcome: object) -> None:
        if not future.done():
            setter(outcome)

    outcome: tuple[Callable[[Any], None], object]
    try:
        outcome = future.set_result, function()
    except StopIteration as error:  # a future refuses it
        outcome = future.set_exception, RuntimeError(repr(error))
    except BaseException as error:  # noqa: BLE001 (the future raises it)
        outcome = future.set_exception, error
    with suppress(RuntimeError):  # the loop is closed
        future.get_loop().call_soon_threadsafe(give, *outcome)
