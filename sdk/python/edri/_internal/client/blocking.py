"""The parts of the blocking client that need a loop: consumers and tunnels. The loop has a thread of its own."""

from __future__ import annotations

import asyncio
import os
import signal
import sys
import threading
from collections.abc import Callable, Coroutine, Iterator
from concurrent.futures import Future, wait
from contextlib import contextmanager, suppress
from typing import Any, TypeVar

from ..._async_client import open_tunnel
from ..._consumer import Consumer
from ..._transport import Transport
from ..._values import Message
from ..connection.io_asyncio import OnLoop
from ..deliveries.runners import Runner, run_until_stopped
from ..tunnels.caller_end import OnRestart

T = TypeVar("T")

# How long an abandoned async handler gets to obey its last cancel.
_UNWIND_SECONDS = 1


class _Background:
    def __init__(self, blocking: Transport, name: str) -> None:
        self.transport = Transport(blocking.servers, blocking.timeout, OnLoop(), blocking.scope)
        self.transport.has_checked_version = blocking.has_checked_version
        self.transport.current = blocking.current
        self.transport.epochs = blocking.epochs
        self._loop = asyncio.new_event_loop()
        self._thread = threading.Thread(target=run_until_stopped, args=(self._loop,), name=name, daemon=True)
        self._thread.start()

    def begin(self, work: Coroutine[Any, Any, T]) -> Future[T]:
        if self.is_closed():
            work.close()
            raise ValueError("the tunnel is closed")
        return asyncio.run_coroutine_threadsafe(work, self._loop)

    def run(self, work: Coroutine[Any, Any, T]) -> T:
        future = self.begin(work)
        try:
            return future.result()
        finally:
            future.cancel()  # after Ctrl-C

    def is_closed(self) -> bool:
        return self._loop.is_closed()

    def close(self, patience: float | None = None) -> None:
        async def unwind() -> None:
            tasks = asyncio.all_tasks() - {asyncio.current_task()}
            for task in tasks:
                task.cancel()
            await asyncio.wait([asyncio.gather(*tasks, return_exceptions=True)], timeout=patience)
            self.transport.close()
            await asyncio.sleep(0)  # the sockets close now

        self.run(unwind())
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join()
        self._loop.close()


def consume(blocking: Transport, runner: Runner, concurrency: int, timeout: float, stop: threading.Event) -> None:
    interrupted = threading.Event()  # stop belongs to the caller
    background = _Background(blocking, "edri-" + runner.code.subscription)

    def stopped() -> bool:
        return stop.is_set() or interrupted.is_set()

    async def work() -> BaseException | None:
        try:
            await Consumer(background.transport, runner, concurrency, timeout, stopped).run()
        except (SystemExit, KeyboardInterrupt) as error:  # of a handler; it must not end the loop
            return error
        return None

    terminate = _exit_gracefully(os.getpid())
    try:
        runner.start()
        with _handling(signal.SIGTERM, signal.SIG_DFL, terminate):
            working = background.begin(work())
            try:
                wait([working])
            except BaseException:
                interrupted.set()
                # No exception can end a program while a handler's thread runs. An interactive session stays.
                interrupt = signal.default_int_handler if hasattr(sys, "ps1") else signal.SIG_DFL
                at_interrupt = _handling(signal.SIGINT, signal.default_int_handler, interrupt)
                with at_interrupt, _handling(signal.SIGTERM, terminate, signal.SIG_DFL):
                    wait([working])
                raise
        if error := working.result():
            raise error
    finally:
        runner.close()
        background.close(_UNWIND_SECONDS)


def _exit_gracefully(process: int) -> Callable[[int, object], None]:
    def handle(number: int, _: object) -> None:
        signal.signal(number, signal.SIG_DFL)
        if os.getpid() != process:  # a child that a handler has forked must end as usual
            signal.raise_signal(number)
        raise SystemExit(0)

    return handle


@contextmanager
def _handling(number: int, default: Any, handler: Any) -> Iterator[None]:
    """Replaces the default handler of a signal. A program's own handler stays."""
    replaces = threading.current_thread() is threading.main_thread() and signal.getsignal(number) is default
    if replaces:
        signal.signal(number, handler)
    try:
        yield
    finally:
        if replaces:
            signal.signal(number, default)


class Tunnel:
    """The caller's end of a tunnel, with the calls of AsyncTunnel. Use it in `with`, or call close."""

    def __init__(self, blocking: Transport, request: Message, key: str, after: int, on_restart: OnRestart | None) -> None:
        self._background = _Background(blocking, "edri-tunnel")
        try:
            self._end = self._background.run(open_tunnel(self._background.transport, request, key, after, on_restart))
        except BaseException:
            self._background.close()
            raise
        self.id, self.key, self.kept = self._end.id, self._end.key, self._end.kept

    def __enter__(self) -> Tunnel:  # noqa: PYI034 (Python 3.9 lacks Self)
        return self

    def __exit__(self, kind: object, *_: object) -> None:
        self._finish(lambda: self._end.__aexit__(kind))

    def __iter__(self) -> Iterator[Any]:
        with suppress(EOFError):
            while True:
                yield self.receive()

    @property
    def received(self) -> int:
        return self._end.received

    def receive(self, cls: Any = Any) -> Any:
        """Returns the next message, as an instance of cls if that is given. Raises EOFError after the last."""
        return self._background.run(self._end.receive(cls))

    def send(self, message: Any) -> None:
        """Queues a message, and waits while the handler is too far behind."""
        self._background.run(self._end.send(message))

    def close_send(self) -> None:
        """Tells the handler that no more messages will come."""
        self._background.run(self._end.close_send())

    def flush(self) -> int:
        """Waits until all messages are committed or, in a live tunnel, received. Returns the number of the last."""
        return self._background.run(self._end.flush())

    def wait(self) -> None:
        """Ends the input, discards further messages, and returns when the handler has succeeded."""
        self._background.run(self._end.wait())

    def close(self) -> None:
        """Leaves the tunnel. A kept tunnel's handler finishes. Any other tunnel is aborted."""
        self._finish(self._end.close)

    def abort(self) -> None:
        """Ends the tunnel at once, and discards the messages that the handler has not committed."""
        self._finish(self._end.abort)

    def detach(self) -> None:
        """Disconnects, but leaves the tunnel open for a caller who has its key."""
        self._finish(self._end.detach)

    def _finish(self, last: Callable[[], Coroutine[Any, Any, None]]) -> None:
        if not self._background.is_closed():
            try:
                self._background.run(last())
            finally:
                self._background.close()
