"""Makes a fork wait until the SDK's other threads have left OpenSSL.

OpenSSL takes global locks while it makes a context or a connection, shakes hands, or reads a session ticket.
Python lets other threads run meanwhile. If one of them forks, the child inherits a held lock, and its first
connection waits for ever. This can hit a program without threads too, because a client has threads of its own.

Many threads may be in OpenSSL at once. Each side announces itself first, and then looks for the other.
"""

from __future__ import annotations

import os
import selectors
import socket
import ssl
import threading
import time
from collections.abc import Callable
from typing import Any, TypeVar, cast

T = TypeVar("T")

# Both sides give up after this time, because another library's fork hook may need a lock that a waiting thread holds.
_MAX_WAIT_SECONDS = 10
_POLL_SECONDS = 0.001

# Both hold the ids of threads.
_in_openssl: list[int] = []
_forking: set[int] = set()

_wrapping = threading.RLock()


def between_forks(function: Callable[..., T], *args: Any, **options: Any) -> T:
    """Calls a function while no other thread forks. The function must not wait for the network."""
    thread = threading.get_ident()
    deadline = time.monotonic() + _MAX_WAIT_SECONDS
    while True:
        try:
            _in_openssl.append(thread)
            if not _forking or thread in _forking or time.monotonic() > deadline:
                return function(*args, **options)
        finally:
            _in_openssl.remove(thread)
        time.sleep(_POLL_SECONDS)


def wait_between_forks(connection: ssl.SSLSocket, operation: Callable[[], T], timeout: float) -> T:
    """Completes an operation of a socket, or raises socket.timeout. It waits for the network outside OpenSSL."""
    deadline = time.monotonic() + timeout
    connection.setblocking(False)
    while True:
        try:
            return between_forks(operation)
        except ssl.SSLWantReadError:
            event = selectors.EVENT_READ
        except ssl.SSLWantWriteError:
            event = selectors.EVENT_WRITE
        with selectors.DefaultSelector() as selector:
            selector.register(connection, event)
            if not selector.select(deadline - time.monotonic()):
                raise socket.timeout


def wrap_between_forks(wrap: Callable[..., T], *args: Any, **options: Any) -> T:
    """Calls a context's wrap_bio or wrap_socket.

    Threads take turns, because a connection for HTTP/2 changes the protocols of a shared context during this call.
    """

    def wrap_alone() -> T:
        with _wrapping:
            return wrap(*args, **options)

    return between_forks(wrap_alone)


def wrap_bio_between_forks(context: ssl.SSLContext, *args: Any, **options: Any) -> ssl.SSLObject:
    """Like context.wrap_bio. It does not change the context, which may be the program's own."""
    return cast(ssl.SSLObject, _ForkSafeSSLObject(wrap_between_forks(context.wrap_bio, *args, **options)))


class ForkSafeContext(ssl.SSLContext):
    """Lends a context to asyncio, which calls only wrap_bio."""

    _inner: ssl.SSLContext

    @classmethod
    def around(cls, inner: ssl.SSLContext) -> ssl.SSLContext:
        outer = between_forks(cls, ssl.PROTOCOL_TLS_CLIENT)
        outer._inner = inner
        return outer

    def wrap_bio(self, *args: Any, **options: Any) -> ssl.SSLObject:
        return wrap_bio_between_forks(self._inner, *args, **options)


class _ForkSafeSSLObject:
    """Wraps TLS in memory. It is no subclass, because a context may verify certificates in a subclass of its own."""

    def __init__(self, inner: ssl.SSLObject) -> None:
        self._inner = inner
        self._has_read = False  # a server sends its session tickets before its first data
        self.write = inner.write  # faster than __getattr__

    def __getattr__(self, name: str) -> Any:
        return getattr(self._inner, name)

    def do_handshake(self) -> None:
        between_forks(self._inner.do_handshake)

    def read(self, *args: Any) -> bytes:
        if self._has_read:
            return self._inner.read(*args)
        data = between_forks(self._inner.read, *args)
        self._has_read = True
        return data


def _before_fork() -> None:
    thread = threading.get_ident()
    _forking.add(thread)
    deadline = time.monotonic() + _MAX_WAIT_SECONDS
    while set(_in_openssl) - {thread} and time.monotonic() < deadline:
        time.sleep(_POLL_SECONDS)


def _after_fork_in_parent() -> None:
    _forking.discard(threading.get_ident())


def _after_fork_in_child() -> None:
    global _wrapping
    _wrapping = threading.RLock()
    _forking.clear()
    _in_openssl[:] = [thread for thread in _in_openssl if thread == threading.get_ident()]


if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_before_fork, after_in_parent=_after_fork_in_parent, after_in_child=_after_fork_in_child)
