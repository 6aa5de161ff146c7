"""What a worker does before it takes work."""

from __future__ import annotations

import threading
from collections.abc import Iterable

from ..._errors import Error, NodeTooOld, NoToken, OutcomeUnknown
from ..._servers import Server
from ..._transport import Transport, Tries, logger
from ..client.events import Base
from ..connection.io import Blocking, finish
from ..host.app_parts import Part
from ..warnings.scope import Scope
from ..workflows.definitions import Queue

_CALL_SECONDS = 30


class Startup(Part):
    """Waits for nodes that are new enough, and sets the limits of the code's queues. A reconnect does neither."""

    def __init__(self, servers: list[Server], scope: Scope, queues: Iterable[Queue]) -> None:
        self._transport = Transport(servers, _CALL_SECONDS, Blocking(), scope)
        self._stopped = threading.Event()
        self._queues: dict[str, Queue] = {}
        for queue in queues:
            # Other code or an operator owns the limits of a queue that the code only names.
            if queue._limits() and self._queues.setdefault(queue.name, queue) != queue:
                raise ValueError(f"the App gives the queue {queue.name} different limits: define the queue once")

    def prepare(self) -> None:
        calls = Base(self._transport, "")
        try:
            while not self._stopped.is_set() and not self._try(calls):
                self._stopped.wait(1)
        finally:
            finish(calls.close())

    def restored(self) -> None:
        """The backup may have the limits of an earlier deploy."""
        threading.Thread(target=self._prepare_again, name="edri-queues", daemon=True).start()

    def _prepare_again(self) -> None:
        old = self._transport
        self._transport = Transport(old.servers, old.timeout, Blocking(), old.scope)
        try:
            self.prepare()
        except Error as error:
            logger.warning("worker: the restored queues keep their limits: %s", error)

    def unsupported(self) -> bool:
        return True

    def stop(self) -> None:
        self._stopped.set()

    def close(self) -> None:
        self._stopped.set()

    def _try(self, calls: Base) -> bool:
        """Returns False if another try may help."""
        try:
            finish(self._transport.check_version(Tries(_CALL_SECONDS, self._stopped.is_set)))
            for queue in self._queues.values():
                if not self._stopped.is_set():
                    _declare(calls, queue)
        except (Error, OutcomeUnknown) as error:
            if not isinstance(error, (NodeTooOld, NoToken, OutcomeUnknown)) and error.code not in ("unavailable", "no_space"):
                raise
            if not self._stopped.is_set():
                logger.warning("worker: waiting to start: %s", error)
            return False
        return True


def _declare(calls: Base, queue: Queue) -> None:
    try:
        finish(calls._execute({"declareQueue": {"name": queue.name, "limits": queue._limits()}}))
    except Error as error:
        if error.code != "denied":  # shared code may define queues that this worker never uses
            raise
