"""The blocking client that a worker's steps share."""

from __future__ import annotations

import threading
from collections.abc import Callable

from ..._client import Client


class StepClient:
    """Makes the client at its first use. Any thread may use it."""

    def __init__(self, make: Callable[[], Client]) -> None:
        self._make = make
        self._lock = threading.Lock()
        self._client: Client | None = None

    def get(self) -> Client:
        with self._lock:
            self._client = self._client or self._make()
            return self._client

    def close(self) -> None:
        with self._lock:
            if self._client:
                self._client.close()
