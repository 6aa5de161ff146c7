"""Decides whether and when a call is tried again."""

from __future__ import annotations

import logging
import random
import time
from collections.abc import Callable

from ..._errors import Error, NoToken
from .outage import describe_outage

logger = logging.getLogger("edri")

RETRYABLE = {"unavailable", "not_leader", "overloaded", "outcome_unknown", "deadline_exceeded"}


class Tries:
    """The attempts of one call."""

    def __init__(self, timeout: float, stopping: Callable[[], bool] = lambda: False) -> None:
        self.in_doubt = False
        """An attempt may have been executed, although no result came."""
        self.reasons: dict[str, str] = {}
        """Why each node failed last. One may refuse connections, while another says that there is no leader."""
        self.renewed = False
        """An attempt was repeated because its token or certificate was replaced meanwhile."""
        self.if_unanswered = ""
        """The cause to name if a node has taken the last attempt, and its answer has not come in time."""
        self._deadline = time.monotonic() + timeout
        self.stopping = stopping
        self.failures = 0

    def left(self) -> float:
        return self._deadline - time.monotonic()

    def pause(self, error: Error) -> float:
        """Returns the time to wait before the next attempt, or raises if there is none."""
        if error.code not in RETRYABLE and not isinstance(error, NoToken):
            raise error
        self.failures += 1
        pause: float = 0.015 * 2 ** min(self.failures, 6) * random.uniform(0.5, 1)
        if pause >= self.left() or self.stopping():
            if isinstance(error, NoToken):
                raise error
            if self.if_unanswered and self.in_doubt and isinstance(error.__cause__, TimeoutError):
                raise Error("unavailable", f"{self.if_unanswered} ({error.message})") from error
            raise Error("unavailable", describe_outage(self.reasons, error.message)) from error
        if self.failures % 10 == 0:
            logger.warning("still retrying after %d attempts: %s", self.failures, error)
        elif self.failures == 1 and isinstance(error, NoToken):
            logger.warning("retrying: %s", error)
        return pause
