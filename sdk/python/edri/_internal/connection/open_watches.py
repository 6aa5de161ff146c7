"""The watches of one client. They begin before its next write, and end when it is closed.

An iteration of follow ends in the same way.
"""

from __future__ import annotations

from collections.abc import AsyncGenerator, Awaitable, Callable, Iterator
from contextlib import contextmanager
from typing import Any, TypeVar

from ..._errors import Error
from ..runtime.fork import this_process
from .io import Connection, Receiver
from .tries import Tries

T = TypeVar("T")

# A watch makes these calls to find its beginning. None of them changes a key.
_READS = {"Cluster/Status", "Keys/Get", "Keys/List"}


class OpenWatches:
    """It has no lock, since a fork could copy a held one."""

    def __init__(self) -> None:
        self.closings = 0
        """How often the client was closed. A watch has ended if this number has grown since its creation."""
        self.beginners: dict[object, Callable[[Tries], Awaitable[None]]] = {}
        """For each watch that still needs its beginning, a function that finds it or makes the watch fail."""
        self._connections: dict[object, tuple[Connection, tuple[int, int]]] = {}

    def __reduce__(self) -> tuple[Any, ...]:
        """A copy, also by pickle, is empty."""
        return OpenWatches, ()

    async def begin_before(self, procedure: str, timeout: float) -> None:
        if self.beginners and procedure not in _READS:
            tries = Tries(timeout)
            for begin in self.beginners.copy().values():
                await begin(tries)

    def connected(self, watch: object, connection: Connection) -> None:
        self._connections[watch] = connection, this_process()

    def disconnected(self, watch: object) -> None:
        self._connections.pop(watch, None)

    def end(self) -> None:
        self.closings += 1
        self.beginners.clear()
        for connection, process in self._connections.copy().values():
            if process == this_process():  # a forked child shares its parent's sockets
                connection.interrupt()


class Ended(Exception):
    """The watch's client is closed."""


class Lifetime:
    """The time from the creation of a watch until its client is closed."""

    def __init__(self, watches: OpenWatches) -> None:
        self._watches, self._closings = watches, watches.closings

    def has_ended(self) -> bool:
        return self._watches.closings != self._closings

    @contextmanager
    def receiver(self) -> Iterator[Receiver]:
        """Gives a receiver that raises Ended as soon as the client is closed."""

        async def receive(connection: Connection, timeout: float) -> bytes | None:
            self._watches.connected(receive, connection)
            self.check()
            try:
                return await connection.receive(timeout)
            finally:
                self.check()  # the node is not to blame for this cut

        try:
            yield receive
        finally:
            self._watches.disconnected(receive)

    async def iterate(self, items: AsyncGenerator[T, None]) -> AsyncGenerator[T, None]:
        """Yields the items until the client is closed. That is the program's own wish, so it is no error."""
        try:
            self.check()
            async for item in items:
                yield item
                self.check()
        except (Error, Ended):
            if not self.has_ended():
                raise
        finally:
            await items.aclose()

    def check(self) -> None:
        if self.has_ended():
            raise Ended
