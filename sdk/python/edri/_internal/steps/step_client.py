"""The blocking client that a worker's steps share."""

from __future__ import annotations

import contextvars
import copy
import threading
from collections.abc import Callable
from typing import Any

from ..._client import Client
from ..client.blobs import Blob, run_of_step, step_canceled


class StepClient:
    """Makes the client at its first use. Any thread may use it."""

    def __init__(self, make: Callable[[], Client]) -> None:
        self._make = make
        self._lock = threading.Lock()
        self._client: Client | None = None

    def get(self, run: str, canceled: threading.Event) -> Client:
        """Returns a client whose puts belong to an attempt, also in a thread that lacks the attempt's context."""
        with self._lock:
            shared = self._client = self._client or self._make()

        def put_blob(*args: Any, **options: Any) -> Blob:
            context = contextvars.copy_context()
            context.run(run_of_step.set, run)
            context.run(step_canceled.set, canceled)
            return context.run(shared.put_blob, *args, **options)

        client = copy.copy(shared)
        vars(client)["put_blob"] = put_blob
        return client

    def close(self) -> None:
        with self._lock:
            if self._client:
                self._client.close()
