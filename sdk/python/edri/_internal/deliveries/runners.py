"""Calls a handler on the loop or on a thread. processes.py calls it in another process."""

from __future__ import annotations

import asyncio
import contextvars
import inspect
import threading
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from queue import SimpleQueue
from typing import Any

from ..._errors import Problem
from ..._transport import logger
from ..._values import Message
from ..connection import traces
from ..connection.io_asyncio import complete
from ..connection.revisions import Seen, current_seen
from ..warnings.scope import PROCESS, Scope, Within
from .effects import Delivery, Effects
from .middleware import Middleware, Work, await_within, call_within

# How many hung threads of one handler get a replacement.
_MAX_HUNG_THREADS = 100


def is_async(function: Any) -> bool:
    while isinstance(function, partial):
        function = function.func
    candidates = function, type(function).__call__
    return any(inspect.iscoroutinefunction(f) or inspect.isasyncgenfunction(f) for f in candidates)


def run_until_stopped(loop: asyncio.AbstractEventLoop) -> None:
    """Is run_forever for a loop on a thread of the SDK.

    asyncio leaves the loop if a task calls sys.exit. That would end only this thread, and all other tasks would hang.
    """
    while True:
        try:
            return loop.run_forever()
        except (SystemExit, KeyboardInterrupt) as error:
            logger.warning("a task or callback raised %r, which reaches only the code that awaits it", error)


@dataclass(frozen=True)
class Code:
    """A handler. Its methods return the operations to commit, or raise why the attempt has failed."""

    subscription: str
    function: Callable[[Delivery], Any]
    returns_data: bool = False
    middleware: tuple[Middleware, ...] = ()
    is_async: bool = False
    scope: Scope = PROCESS

    def begin(self, delivery: Delivery) -> Any:
        """Returns the operations, or something for `end` to await. A plain function may wrap an async one."""
        if not traces.is_on():
            return self._begin(delivery)
        span = traces.processing(self.subscription, delivery.event, delivery.attempt)
        with span.current(ends=False):
            begun = self._begin(delivery)
        if not isinstance(begun, list):
            return span, begun
        span.end()
        return traces.carry_in_events(begun, span.trace, traces.trace_of(delivery.event.attributes))

    def begin_on_thread(self, delivery: Delivery, seen: Seen | None = None) -> Any:
        """Is like begin. Each event gets context variables of its own, as an attempt of a step does."""
        context = contextvars.Context()
        if seen:
            context.run(current_seen.set, seen)
        return context.run(self.begin, delivery)

    def _begin(self, delivery: Delivery) -> Any:
        effects = Effects(self.subscription, delivery, self.returns_data)
        with Within(self.scope):
            try:
                if not self.middleware:
                    return self._call(delivery, effects)
                if self.is_async:
                    return None  # `end` calls the function, inside the middleware
                return call_within(self.middleware, self.work(delivery), partial(self._call, delivery, effects))
            except Problem as problem:
                return effects.refuse(problem)

    def work(self, delivery: Delivery) -> Work:
        return Work(self.subscription, event=delivery.event)

    def _call(self, delivery: Delivery, effects: Effects) -> Any:
        returned = self.function(delivery)
        return returned if inspect.isawaitable(returned) or inspect.isasyncgen(returned) else effects.encode(returned)

    async def _await(self, delivery: Delivery, effects: Effects, begun: Any) -> list[Message]:
        if begun is None:
            begun = self.function(delivery)
        return await effects.encode_yielded(begun) if inspect.isasyncgen(begun) else effects.encode(await begun)

    async def end(self, delivery: Delivery, begun: Any) -> list[Message]:
        if isinstance(begun, list):
            return begun
        if isinstance(begun, tuple):
            span, begun = begun
            with span.current():
                ops = await self.end(delivery, begun)
            return traces.carry_in_events(ops, span.trace, traces.trace_of(delivery.event.attributes))
        effects = Effects(self.subscription, delivery, self.returns_data)
        with Within(self.scope):
            try:
                if not self.middleware:
                    return await self._await(delivery, effects, begun)
                return await await_within(self.middleware, self.work(delivery), partial(self._await, delivery, effects, begun))
            except Problem as problem:
                return effects.refuse(problem)


class Runner:
    """Runs a handler on the loop. All methods but start and close belong to that loop."""

    interruptible = True
    """Whether canceling run stops the handler."""
    shares_client = True
    """Whether the handler runs in this process, so that its reads are known here."""

    def __init__(self, code: Code) -> None:
        self.code = code

    def start(self) -> None:
        """Gets ready, and may block."""

    def is_full(self) -> bool:
        """Reports whether another delivery would have to wait for a thread."""
        return False

    async def run(self, delivery: Delivery) -> list[Message]:
        return await self.code.end(delivery, self.code.begin(delivery))

    def close(self) -> None:
        """Does not wait for a handler."""


class OnThreads(Runner):
    """No ThreadPoolExecutor: a process that multiprocessing forks on one of its threads exits with an error."""

    interruptible = False

    def __init__(self, code: Code, count: int, patience: float | None = None) -> None:
        """With patience, a new thread replaces one whose call still runs that many seconds after it was canceled."""
        super().__init__(code)
        self._count, self._patience = count, patience
        self._threads: list[threading.Thread] = []
        self._jobs: SimpleQueue[Callable[[], None] | None] = SimpleQueue()
        self._unfinished: set[object] = set()  # the threads remove their jobs
        self._running: dict[object, bool] = {}  # a job's thread and _replace race to pop it

    def is_full(self) -> bool:
        return len(self._unfinished) >= self._count

    def start(self) -> None:
        for _ in range(self._count):
            self._add_thread()

    async def run(self, delivery: Delivery) -> list[Message]:
        begin = partial(self.code.begin_on_thread, delivery, current_seen.get())
        return await self.code.end(delivery, await self._submit(delivery, begin))

    def close(self) -> None:
        for _ in range(self._count):
            self._jobs.put(None)

    async def _submit(self, delivery: Delivery, job: Callable[[], Any]) -> Any:
        def unless_lost() -> Any:
            self._running[job] = True
            try:
                if delivery.lost.is_set():
                    raise TimeoutError("all threads of the handler were busy with events whose time is over")
                return job()
            finally:
                self._unfinished.discard(job)
                if not self._running.pop(job, False):
                    self._jobs.put(None)  # this thread was replaced, so there is one too many

        self._unfinished.add(job)
        loop = asyncio.get_running_loop()
        outcome: asyncio.Future[Any] = loop.create_future()
        self._jobs.put(partial(complete, outcome, unless_lost))
        try:
            return await outcome
        except asyncio.CancelledError:
            if self._patience is not None:
                loop.call_later(self._patience, self._replace, job, delivery.effect_id)
            raise

    def _replace(self, job: object, effect_id: str) -> None:
        self._threads = [thread for thread in self._threads if thread.is_alive()]
        if len(self._threads) < self._count + _MAX_HUNG_THREADS and self._running.pop(job, False):
            logger.error("delivery %s: its handler hangs, so a new thread takes its place", effect_id)
            self._unfinished.discard(job)
            self._add_thread()

    def _add_thread(self) -> None:
        name = f"edri-{self.code.subscription}_{len(self._threads)}"
        self._threads.append(threading.Thread(target=self._work, name=name, daemon=True))  # it may hang
        self._threads[-1].start()

    def _work(self) -> None:
        while job := self._jobs.get():
            job()


def runner_for(code: Code, asynchronous: bool, concurrency: int, patience: float | None = None) -> Runner:
    if concurrency < 1:
        raise ValueError(f"concurrency {concurrency}: must be at least 1")
    return Runner(code) if asynchronous else OnThreads(code, concurrency, patience)
