"""A delivery that a consumer has fetched, and the time of its handler."""

from __future__ import annotations

import asyncio
import time

from ..._transport import logger
from ..._values import Message
from .effects import Delivery


class Lease:
    def __init__(self, held: Message, delivery: Delivery, timeout: float, interruptible: bool) -> None:
        self.held, self.delivery = held, delivery
        self.handling: asyncio.Task[None] | None = None
        """Is set while the handler runs."""
        self._timeout, self._interruptible = timeout, interruptible
        self.restart_time()

    def restart_time(self) -> None:
        self._deadline = time.monotonic() + self._timeout
        self._timeouts = 0  # that have passed

    def check_time(self) -> None:
        """Tells an overdue handler to stop. Its second timeout begins only then, because the process may have been frozen."""
        if self.handling and time.monotonic() > self._deadline:
            self._deadline = time.monotonic() + self._timeout
            self._timeouts += 1
            self.lose(f"the handler runs longer than its timeout of {self._timeout} s; its lease is not renewed")

    def hangs(self) -> bool:
        """Reports whether the handler is overdue by a further timeout."""
        return self.handling is not None and self._timeouts > 1

    def lose(self, why: str) -> None:
        delivery = self.delivery
        if self.handling and not delivery.lost.is_set():  # afterwards the settlement reports its own failure
            logger.warning("delivery %s: attempt %d: %s", delivery.effect_id, delivery.attempt, why)
            if self._interruptible:
                self.handling.cancel()
        delivery.lost.set()
