"""Calls a handler in other processes, so that it uses all cores.

Each process has one event at a time, and one thread here that waits for it. So a crash fails only
that event's attempt, and a handler whose time is over can be killed. The processes are spawned,
since a fork would copy the locks of other threads.
"""

from __future__ import annotations

import asyncio
import multiprocessing
import os
import pickle
import signal
import sys
import threading
import traceback
from contextlib import suppress
from multiprocessing.connection import Connection
from queue import SimpleQueue

from ..._values import Message
from ..connection.epochs import restored_epochs
from ..operations.delayed import test_clusters
from .effects import Delivery, Failed, encode_failure, is_deliberate
from .runners import Code, OnThreads

_LOOK_SECONDS = 0.1

_HOW = "define the handler and all middleware at the top of a module, and call app.run() only under `if __name__ == '__main__':`"


class InProcesses(OnThreads):
    interruptible = True
    shares_client = False

    def __init__(self, code: Code, count: int) -> None:
        super().__init__(code, count)
        try:
            pickled = pickle.dumps(code)
        except Exception as error:
            raise TypeError(f"handler {code.subscription} cannot go to another process: {error}; {_HOW}") from error
        self._children = [_Child(code.subscription, pickled) for _ in range(count)]
        self._idle: SimpleQueue[_Child] = SimpleQueue()

    def start(self) -> None:
        for child in self._children:
            child.spawn()
        for child in self._children:
            child.await_ready(threading.Event())
            self._idle.put(child)
        super().start()

    async def run(self, delivery: Delivery) -> list[Message]:
        def job() -> list[Message]:
            child = self._idle.get()
            try:
                return child.handle(delivery)
            finally:
                self._idle.put(child)

        ops: list[Message] = await self._submit(delivery, job)
        return ops

    def close(self) -> None:
        super().close()
        for child in self._children:
            child.close()


class _Child:
    """One process, and each successor."""

    def __init__(self, name: str, code: bytes) -> None:
        self._name, self._code = name, code
        self._lock = threading.Lock()  # no process starts after close
        self._closed = self._ready = False

    def spawn(self) -> None:
        context = multiprocessing.get_context("spawn")
        with self._lock:
            if self._closed:
                raise RuntimeError("the App has stopped")
            self._pipe, theirs = context.Pipe()
            process = context.Process(target=_serve, args=(self._code, theirs, test_clusters), name="edri-" + self._name)
            with theirs:
                process.start()
            self._process, self._ready = process, False
            self._restores = len(restored_epochs)

    def await_ready(self, lost: threading.Event) -> None:
        """A slow start is never killed: its successor would be as slow."""
        while not self._ready and not self._pipe.poll(_LOOK_SECONDS) and self._process.is_alive():
            if lost.is_set():
                raise TimeoutError("the handler's process was still starting")
        if not self._ready:
            try:
                self._receive(threading.Event())
            except ChildProcessError as error:
                raise RuntimeError(f"handler {self._name}: {error} before it was ready; {_HOW}") from None
            self._ready = True

    def handle(self, delivery: Delivery) -> list[Message]:
        if self._restores != len(restored_epochs):  # the process may have cached revisions from before a restore
            self._process.kill()
            self._process.join()
        self._replace_if_dead()
        self.await_ready(delivery.lost)
        with suppress(OSError):  # _receive reports why
            self._pipe.send((delivery.event, delivery.attempt, delivery.effect_id, delivery._keys))
        try:
            while (outcome := self._receive(delivery.lost)) is None:  # the handler has read a piece of an upload
                for restart in delivery._on_progress:
                    restart()
        except ChildProcessError:
            self._replace_if_dead()  # it starts during the backoff
            raise
        if not isinstance(outcome, list):
            raise Failed(*outcome)
        return outcome

    def close(self) -> None:
        with self._lock:
            self._closed = True
            if hasattr(self, "_process"):
                self._process.kill()
                self._process.join(1)  # the program may end by a signal, and leave a zombie

    def _replace_if_dead(self) -> None:
        if not self._process.is_alive():
            self._pipe.close()
            self.spawn()

    def _receive(self, lost: threading.Event) -> list[Message] | tuple[str, Message, bool] | None:
        with suppress(EOFError, OSError):
            while not self._pipe.poll(_LOOK_SECONDS):
                if lost.is_set() or not self._process.is_alive():  # its own children may keep the pipe open
                    raise EOFError
            outcome: list[Message] | tuple[str, Message, bool] | None = self._pipe.recv()
            return outcome
        self._process.join(0 if lost.is_set() else 1)
        self._process.kill()
        self._process.join()
        raise ChildProcessError(f"its process ended with status {self._process.exitcode}")


def _serve(pickled: bytes, pipe: Connection, clusters: list[str]) -> None:
    test_clusters.extend(clusters)
    # Ctrl-C and systemd signal the whole group, but the App decides when running work ends.
    # SIG_IGN would also apply to the programs that a handler starts.
    me = os.getpid()

    def ignore(number: int, _: object) -> None:
        if os.getpid() != me:
            signal.signal(number, signal.SIG_DFL)
            signal.raise_signal(number)

    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, ignore)
    threading.Thread(target=_end_with_parent, daemon=True).start()
    code: Code = pickle.loads(pickled)
    loop = asyncio.new_event_loop()
    outcome: list[Message] | tuple[str, Message, bool] = []  # says that the process is ready
    sending = threading.Lock()  # a client's thread reports progress

    def send(message: object = None) -> None:
        with sending:
            pipe.send(message)

    with suppress(EOFError, OSError):
        while True:
            send(outcome)
            event, attempt, effect_id, keys = pipe.recv()
            delivery = Delivery(event, attempt, effect_id, _keys=keys, subscription=code.subscription, _on_progress=[send])
            try:
                begun = code.begin_on_thread(delivery)
                outcome = begun if isinstance(begun, list) else loop.run_until_complete(code.end(delivery, begun))
            except Exception as error:  # noqa: BLE001 (it fails the attempt)
                outcome = traceback.format_exc(), encode_failure(error), is_deliberate(error)
            _flush()


def _flush() -> None:
    """An idle process is killed at the end, and must not hold output back."""
    for stream in (sys.stdout, sys.stderr):
        with suppress(Exception):
            stream.flush()


def _end_with_parent() -> None:
    if parent := multiprocessing.parent_process():
        parent.join()
        os._exit(1)
