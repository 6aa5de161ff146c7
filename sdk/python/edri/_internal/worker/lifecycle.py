"""One run of an App: it starts the parts and the link, gives them the time, and ends them."""

from __future__ import annotations

import asyncio
import threading
import time
from collections.abc import Sequence
from contextlib import suppress
from queue import Empty, SimpleQueue

from ..._servers import Server
from ..._transport import logger
from ..._values import Message
from ..host.app_parts import Part, Wire
from ..host.link import Link, start_thread
from ..warnings.scope import PROCESS, Scope

_TICK_SECONDS = 0.25
_STOPPING_TICK_SECONDS = 0.02
# The host needs twice the grace at most. A host that is gone needs longer than that.
_GOODBYE_SECONDS = 5


class Worker:
    def __init__(
        self,
        servers: Sequence[Server],
        parts: Sequence[Part],
        loop: asyncio.AbstractEventLoop,
        hello: Message,
        scope: Scope = PROCESS,
    ) -> None:
        self._parts = parts
        self._grace = hello["graceMs"] / 1000
        self._orders: SimpleQueue[str | BaseException] = SimpleQueue()  # a signal handler may put into it
        self._wire = Wire(loop, self._orders.put, scope)
        self._link = Link(servers, parts, self._wire, hello)
        self.connected = self._link.connected
        self._reader: threading.Thread | None = None

    def stop(self) -> None:
        """Lets running work finish."""
        self._orders.put("stop")

    def abort(self) -> None:
        self._orders.put("abort")

    def start(self) -> None:
        try:
            for part in self._parts:
                part.start(self._wire)
        except BaseException:
            self._close()
            raise
        self._reader = start_thread("link", self._link.run, pausable=False)

    def supervise(self) -> None:
        """Returns when the work has ended. Raises the exception that ended it."""
        try:
            while (order := self._next_order(_TICK_SECONDS)) is None and not self._is_dismissed():
                pass
            if order != "abort":
                self._drain()
        finally:
            self._close()

    def _is_dismissed(self) -> bool:
        return self._wire.finished and not self._link.fetching

    def _drain(self) -> None:
        self._link.stop()
        logger.info("worker: stopping when the running work has finished; a second signal ends it at once")
        for part in self._parts:
            part.stop()
        deadline = time.monotonic() + 2 * self._grace + _GOODBYE_SECONDS
        while self._next_order(_STOPPING_TICK_SECONDS) != "abort":
            if self._wire.outbox.closed and all(part.idle() for part in self._parts):
                self._next_order(0)  # the link may have ended with an error
                return
            if time.monotonic() > deadline:
                logger.warning("worker: stopping with unfinished work; other workers continue it")
                return

    def _next_order(self, timeout: float) -> str | None:
        with suppress(Empty):
            order = self._orders.get(timeout=timeout)
            if isinstance(order, BaseException):
                raise order
            return order
        for part in self._parts:
            part.tick(timeout)
        return None

    def _close(self) -> None:
        self._link.close()
        if self._reader:
            self._reader.join(_TICK_SECONDS)  # the parts hear of the connection's end first, unless it still connects
        for part in self._parts:
            part.close()
