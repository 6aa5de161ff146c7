"""Leaves a node whose host is lost, long before a timeout.

While somebody waits for a node, a monitor keeps a question open at a witness, which is any other node. The witness
answers when the cluster has a leader that does not hear the node. If the node does not answer the client either,
all waits for it are interrupted. To their callers that is a broken connection: a commit is sent again with the same
sequence, so nothing is doubled. The Go client does the same.
"""

from __future__ import annotations

import asyncio
import json
import threading
import time
from collections.abc import Callable, Coroutine, Iterator, Sequence
from contextlib import contextmanager
from typing import Any, Optional

from ..._servers import Server
from ..._values import Message
from ..runtime.fork import this_process
from .http import Response, request
from .io import IO, Blocking, finish

# A witness holds a question for so long. Proxies often end a request after a minute.
_WAIT_SECONDS = 50
_ANSWER_SECONDS = 3
# A node has this time to show that it lives, besides twice the time of its last status.
_STATUS_SECONDS = 0.05
# That time is spent in steps, so that a program which blocks its loop does not use it up.
_STEPS = 10
_FIRST_PAUSE_SECONDS = 0.1
# A monitor ends when nobody has waited for so long.
_LINGER_SECONDS = 3

_Place = tuple[Server, Optional[asyncio.AbstractEventLoop]]

# A forked child has no threads, and must not take its parent's lock. The lock is reentrant, since the garbage
# collector may end a wait on any thread.
_processes: dict[tuple[int, int], tuple[threading.RLock, dict[_Place, _NodeMonitor]]] = {}


def _place(io: IO, server: Server) -> _Place:
    return server, None if isinstance(io, Blocking) else asyncio.get_running_loop()


@contextmanager
def watching(
    io: IO, server: Server, servers: Sequence[Server], interrupt: Callable[[], None]
) -> Iterator[threading.Event]:
    """If the node is lost within the block, the monitor sets the event and calls interrupt."""
    lost, witnesses = threading.Event(), [other for other in servers if other is not server]
    if not witnesses:
        yield lost
        return
    process, place = this_process(), _place(io, server)
    lock, running = _processes.setdefault(process, (threading.RLock(), {}))
    with lock:
        monitor = running.get(place) or _NodeMonitor(io, place, witnesses)
        if place not in running and monitor.start(monitor.run):
            running[place] = monitor
        monitor.waits[lost] = interrupt
    try:
        yield lost
    finally:
        if process == this_process():
            with lock:
                del monitor.waits[lost]
                monitor.used = time.monotonic()


def stop_watching(io: IO, server: Server) -> None:
    """Ends a monitor that nobody waits for, so that no task outlives its client."""
    _, running = _processes.get(this_process(), (None, {}))
    if (monitor := running.get(_place(io, server))) and not monitor.waits:
        monitor.end()


class _NodeMonitor:
    def __init__(self, io: IO, place: _Place, witnesses: list[Server]) -> None:
        self.waits: dict[threading.Event, Callable[[], None]] = {}
        self.used = time.monotonic()
        self._io, self._place, self._witnesses = io, place, witnesses
        self._lock, self._running = _processes[this_process()]
        self._tasks: set[asyncio.Task[None]] = set()
        self._id = ""  # empty until the node has answered
        self._heard = 0.0
        self._round_trip = max(_STATUS_SECONDS, 2 * place[0].round_trip)  # a status needs a new connection

    def start(self, work: Callable[[], Coroutine[Any, Any, None]]) -> bool:
        """Runs work as a task of the loop. Without a loop, it runs on a thread."""
        if loop := self._place[1]:
            task = loop.create_task(work())
            self._tasks.add(task)
            task.add_done_callback(self._forget)
            return True
        try:
            threading.Thread(target=lambda: finish(work()), name="edri-node-monitor", daemon=True).start()
        except RuntimeError:  # the main thread has ended, or the system allows no threads
            return False
        return True

    def end(self) -> None:
        with self._lock:
            if self._running.get(self._place) is self:
                del self._running[self._place]
        for task in self._tasks:
            task.cancel()

    async def run(self) -> None:
        """Asks one witness after the other. The pauses grow while none of them takes the question."""
        turn, pause = 0, _FIRST_PAUSE_SECONDS
        while self._is_needed():
            await self._hears()  # for the id: another node may stand at the address by now
            began, question = time.monotonic(), {"serverId": self._id, "wait": _WAIT_SECONDS * 10**9}
            loss = await self._ask(self._witnesses[turn % len(self._witnesses)], "Failover/AwaitLoss", question)
            pause = _FIRST_PAUSE_SECONDS if time.monotonic() - began > _WAIT_SECONDS / 5 else 2 * pause
            if loss is None:
                turn, pause = turn + 1, min(pause, _WAIT_SECONDS)
            elif any(self._id in ("", member) for member in loss.get("lost", [])) and not await self._hears():
                self._interrupt_all()
                pause = _FIRST_PAUSE_SECONDS
            else:
                pause = min(pause, 1)
            until = time.monotonic() + pause
            while (left := until - time.monotonic()) > 0 and self._is_needed():
                await self._io.sleep(min(left, _LINGER_SECONDS))

    def _forget(self, task: asyncio.Task[None]) -> None:
        self._tasks.discard(task)
        if task.cancelled():  # the loop ends
            self.end()

    def _is_needed(self) -> bool:
        """Once it is false, it stays so."""
        with self._lock:
            if not self.waits and time.monotonic() - self.used >= _LINGER_SECONDS:
                self.end()
            return self._running.get(self._place) is self

    def _interrupt_all(self) -> None:
        with self._lock:
            for lost, interrupt in list(self.waits.items()):
                lost.set()
                interrupt()

    async def _hears(self) -> bool:
        """Reports that the node tells its status soon. A late answer gives it more time at the next question."""
        began, step = time.monotonic(), (_STATUS_SECONDS + 2 * self._round_trip) / _STEPS

        async def ask() -> None:
            if (status := await self._ask(self._place[0], "Cluster/Status", {})) is not None:
                now = time.monotonic()
                self._id, self._round_trip, self._heard = status.get("nodeId", ""), now - began, now

        if not self.start(ask):
            return True
        for _ in range(_STEPS):
            await self._io.sleep(step)
            if self._heard >= began:
                return True
        return False

    async def _ask(self, server: Server, procedure: str, message: Message) -> Message | None:
        """Makes one call, and returns None if it fails."""
        connection = self._io.connection(server)
        deadline = time.monotonic() + message.get("wait", 0) / 1e9 + _ANSWER_SECONDS

        async def receive() -> bytes:
            while time.monotonic() < deadline and self._is_needed():
                if (data := await connection.receive(_LINGER_SECONDS)) is not None:
                    return data
            raise TimeoutError

        try:
            headers = {"Content-Type": "application/json", **server.headers()}
            if not await connection.open(_ANSWER_SECONDS):
                return None
            body, response = json.dumps(message).encode(), Response(receive)
            await connection.send(request(server, "/edri.v1." + procedure, body, headers), _ANSWER_SECONDS)
            await response.begin()
            return dict(json.loads(await response.read())) if response.status == 200 else None
        except Exception:  # noqa: BLE001 (the calls that wait report their own failures)
            return None
        finally:
            connection.close()
