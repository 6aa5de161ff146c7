"""Appends the output of steps to their runs' streams. docs/internals/host-protocol.md#output describes the events."""

from __future__ import annotations

import asyncio
import contextvars
import os
import threading
from collections import deque
from collections.abc import Callable, Sequence
from contextlib import suppress
from typing import Any, cast

from ..._async_client import AsyncClient
from ..._errors import Failure
from ..._ops import Append, encode_op
from ..._servers import Server
from ..._transport import encode
from ..._values import Event, Message
from ..host.link import start_thread
from ..values.encode import to_json
from ..values.exact_json import Written
from ..values.refusals import refusing

_SOURCE = "/output"
_BATCH_SECONDS = 0.05
_MAX_EVENT_BYTES = 256 << 10
_MAX_PENDING_BYTES = 8 << 20


class OutputSender:
    """Runs the writers of a worker, so that their events share commits.

    It has its own loop, since a step that blocks the App's loop must not hold back any output.
    The loop starts with the first output.
    """

    def __init__(self, servers: Callable[[], Sequence[Server]]) -> None:
        self._servers = servers
        self._process = os.getpid()
        self._tasks: set[asyncio.Task[None]] = set()
        self._lock = threading.Lock()
        self._loop: asyncio.AbstractEventLoop | None = None
        self._closed = False

    def check_process(self) -> None:
        if os.getpid() != self._process:
            raise RuntimeError("a forked process cannot write output: pass its items to the step, and write them there")

    def call_soon(self, callback: Callable[..., object], *args: Any) -> None:
        """Any thread may call it. After close, it does nothing."""
        with self._lock:
            if self._closed:
                return
            if not self._loop:
                self._client = AsyncClient(cast(Any, self._servers()))
                loop = asyncio.new_event_loop()
                start_thread("output", lambda: self._run(loop))
                self._loop = loop
            self._loop.call_soon_threadsafe(callback, *args, context=contextvars.Context())

    def spawn(self, writer: OutputWriter) -> None:
        task = asyncio.create_task(writer.send_all())
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    async def append(self, op: Append) -> None:
        await self._client._write(encode(encode_op(op, _SOURCE)))  # without a span for each event

    def close(self) -> None:
        with self._lock:
            if self._loop and not self._closed:
                self._loop.call_soon_threadsafe(self._loop.stop)
            self._closed = True

    def _run(self, loop: asyncio.AbstractEventLoop) -> None:
        loop.run_forever()
        with suppress(RuntimeError):  # the interpreter is ending
            loop.run_until_complete(self._unwind())
            loop.close()

    async def _unwind(self) -> None:
        for task in self._tasks:
            task.cancel()
        await self._client.close()
        others = asyncio.all_tasks() - {asyncio.current_task()}
        for task in others:
            task.cancel()
        await asyncio.gather(*others, return_exceptions=True)


class OutputWriter:
    """The output of one call of a step's function. Any thread may add to it. One event is in flight at a time."""

    def __init__(self, sender: OutputSender, run: str, step: str, origin: Message) -> None:
        self._sender, self._stream, self._step = sender, "output/" + run, step
        self._try = os.urandom(12).hex()
        self._fields = {"origin": origin, "step": step, "try": self._try}
        # Only the sender's loop uses these.
        self._sent = 0
        self._pause: asyncio.Future[None] | None = None
        self._changed = threading.Condition()
        self._pending: deque[bytes] = deque()
        self._pending_bytes = 0
        self._sending = self._closed = False
        self._failure: Exception | None = None
        self._on_flushed: Callable[[Append | Exception], None] | None = None

    def add(self, item: Any) -> None:
        """Queues an item. If too much output waits, it blocks a thread, and raises on an event loop."""
        try:
            with refusing():
                encoded = to_json(item).encode()
            self._queue(encoded)
        except Exception as error:
            # The attempt fails even if a library catches the error, because the output would have a gap.
            if not self._closed:
                self._failure = error
            raise

    def _queue(self, item: bytes) -> None:
        if len(item) > _MAX_EVENT_BYTES:
            raise Failure("edri.too_large", f"an output item of {len(item)} bytes exceeds 256 KiB: split it", final=True)
        with self._changed:
            while self._pending_bytes > _MAX_PENDING_BYTES:
                if asyncio._get_running_loop():
                    raise RuntimeError(f"over 8 MiB of output of step {self._step} wait for the cluster: write more slowly")
                self._changed.wait()
            if self._failure:
                raise self._failure
            if self._closed:
                raise RuntimeError(f"step {self._step} has ended, and takes no more output")
            self._start_sending()
            self._pending.append(item)
            self._pending_bytes += len(item) + 1

    def flush(self, on_flushed: Callable[[Append | Exception], None]) -> None:
        """Sends the remaining items. Then it passes on the event to commit with the result, or why items are missing."""
        with self._changed:
            self._closed = True
            self._on_flushed = on_flushed
            self._start_sending()
        self._sender.call_soon(self._end_pause)

    def discard(self) -> None:
        with self._changed:
            self._closed = True
            self._pending.clear()
            self._pending_bytes = 0
            self._changed.notify_all()

    async def send_all(self) -> None:
        loop = asyncio.get_running_loop()
        while True:
            with self._changed:
                items, on_flushed = self._take(), self._on_flushed
                self._sending = bool(items)
            if not items:
                break
            due = loop.time() + _BATCH_SECONDS
            await self._send(items)
            if not self._closed and self._pending_bytes < _MAX_EVENT_BYTES:
                self._pause = loop.create_future()
                await asyncio.wait([self._pause], timeout=due - loop.time())
        if on_flushed:
            on_flushed(self._failure or self._event("output.done", "done"))

    async def _send(self, items: list[bytes]) -> None:
        try:
            text = Written(f"[{b','.join(items).decode()}]")
            await self._sender.append(self._event("output.part", str(self._sent), items=text))
            self._sent += len(items)
        except BaseException as error:
            self._failure = Failure(type(error).__name__, f"append the output of step {self._step} to {self._stream}: {error}")
            self.discard()
            if not isinstance(error, Exception):
                raise

    def _start_sending(self) -> None:
        if not self._sending:
            self._sender.call_soon(self._sender.spawn, self)
            self._sending = True

    def _end_pause(self) -> None:
        if self._pause:
            self._pause.cancel()

    def _take(self) -> list[bytes]:
        items, size = [], 0
        while self._pending and size + len(self._pending[0]) <= _MAX_EVENT_BYTES:
            items.append(self._pending.popleft())
            size += len(items[-1]) + 1
        self._pending_bytes -= size
        self._changed.notify_all()
        return items

    def _event(self, type: str, suffix: str, **more: Any) -> Append:
        data = {**self._fields, "index": self._sent, **more}
        return Append(self._stream, Event(type, data, id=f"{self._try}/{suffix}", source=_SOURCE))
