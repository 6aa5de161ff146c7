"""The watches of one client. They begin before its next write, and end when it is closed."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import Any

from ._io import Connection
from ._process import this_process
from ._tries import Tries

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
