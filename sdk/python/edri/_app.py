"""A worker: its handlers, workflows and steps, and how it runs."""

from __future__ import annotations

import asyncio
import inspect
import os
import signal
import time
from collections.abc import AsyncIterator, Callable, Coroutine, Mapping, Sequence
from concurrent.futures import Future, wait
from contextlib import asynccontextmanager, suppress
from datetime import datetime
from functools import cached_property, partial
from typing import TYPE_CHECKING, Any, Literal, Protocol, TypeVar, cast, overload

from ._async_client import AsyncClient
from ._client import Client
from ._internal.checks.options import checked
from ._internal.checks.releases import check_defaults
from ._internal.deliveries.middleware import Middleware
from ._internal.deliveries.runners import run_until_stopped
from ._internal.handlers.definitions import Handlers
from ._internal.handlers.members import Members, await_members
from ._internal.host.app_parts import Part
from ._internal.host.link import start_thread
from ._internal.steps.attempts import Attempts
from ._internal.steps.output_writer import OutputSender
from ._internal.steps.step_client import StepClient
from ._internal.values.duration import Seconds, in_seconds
from ._internal.warnings.scope import Within, new_scope
from ._internal.warnings.warn import warn
from ._internal.worker.lifecycle import Worker
from ._internal.worker.startup import Startup
from ._internal.worker.stop_signals import stopping_on_signals
from ._internal.workflows.copies import Copies
from ._internal.workflows.declared_errors import checked_classes
from ._internal.workflows.definitions import (
    Queue,
    RetryPolicy,
    Step,
    Workflow,
    attribute_type,
    either_name,
    encode_queue,
    milliseconds,
    present,
    step_options,
)
from ._servers import TLS, Server, Token, find_servers
from ._transport import logger

if TYPE_CHECKING:
    from ._internal.workflows.definitions import P

    _AttributeType = Literal["string", "number", "bool", "time"] | type[str | int | float | datetime]

# A web server starts after this time even if the cluster is away.
_CONNECT_SECONDS = 30
_CLOSE_SECONDS = 1

In = TypeVar("In")
Out = TypeVar("Out")
M = TypeVar("M", bound=Middleware)


class _StepDecorator(Protocol):
    @overload
    def __call__(self, function: Callable[P, Coroutine[Any, Any, Out]], /) -> Step[P, Out]: ...
    @overload
    def __call__(self, function: Callable[P, Out], /) -> Step[P, Out]: ...


class _WorkflowDecorator(Protocol):
    @overload
    def __call__(self, function: Callable[[In], Coroutine[Any, Any, Out]], /) -> Workflow[In, Out]: ...
    @overload
    def __call__(self, function: Callable[[In], Out], /) -> Workflow[In, Out]: ...
    @overload
    def __call__(self, function: Callable[[], Coroutine[Any, Any, Out]], /) -> Workflow[None, Out]: ...
    @overload
    def __call__(self, function: Callable[[], Out], /) -> Workflow[None, Out]: ...


@checked
class App(Handlers):
    """A worker. It connects only in run or serve, so a module may create it before the process forks.

    servers, tls, token: as for Client.
    steps:       how many steps run at a time.
    runs:        how many runs of each workflow version stay in memory. The others need a replay.
    grace:       how long running work may continue after a stop. Then it is canceled, and has as long again.
    stuck_after: how long a workflow's code may run without waiting. Then its run is paused.
    inherit:     the members of a run's memo that its child workflows and spawned runs get too, such as a tenant.
    defaults:    the oldest release whose behavior the program needs. It selects no behavior.
    silence:     the codes of warnings that are not logged.
    """

    def __init__(
        self,
        servers: str | Sequence[str] = (),
        *,
        tls: TLS | None = None,
        token: Token | None = None,
        steps: int = 100,
        runs: int = 1000,
        grace: Seconds = 5,
        stuck_after: Seconds = 10,
        inherit: Sequence[str] = (),
        defaults: str | None = None,
        silence: Sequence[str] = (),
    ) -> None:
        grace, stuck_after = in_seconds(grace), in_seconds(stuck_after)
        if min(steps, runs, grace, stuck_after) <= 0:
            raise ValueError("steps, runs, grace and stuck_after must be above 0")
        super().__init__()
        check_defaults(defaults)
        self._scope = new_scope(silence)
        self._queues: set[Queue] = set()
        self._access = servers, tls, token
        self._hello = {"steps": steps, "runs": runs, "graceMs": milliseconds(grace)}
        self._stuck_after = stuck_after
        self._steps: dict[str, Step[..., Any]] = {}
        self._workflows: dict[tuple[str, int], Workflow[Any, Any]] = {}
        self._workers: set[Worker] = set()
        self._inherit = [inherit] if isinstance(inherit, str) else list(inherit)
        self._middleware: tuple[Middleware, ...] = ()
        self._async_for_all: list[str] = []  # the names of the async middleware without only_async

    @overload
    def around(self, middleware: M, /, *, only_async: bool = False) -> M: ...
    @overload
    def around(self, /, *, only_async: bool) -> Callable[[M], M]: ...
    def around(self, middleware: Any = None, /, *, only_async: bool = False) -> Any:
        """Adds middleware, which runs around each attempt of a step or handler. The first middleware is the outermost.

        middleware is a generator function that takes a Work and yields once. The step or handler runs at the yield,
        on the same thread, and its exception is raised there. The middleware cannot suppress that exception.

        only_async: Lets an async generator function skip the steps and handlers that are not async, which it cannot
            wrap. Without this option, an App with such work refuses to run, or warns if it has plain middleware too.
        """
        if middleware is None:
            return partial(self.around, only_async=only_async)
        if not inspect.isgeneratorfunction(middleware) and not inspect.isasyncgenfunction(middleware):
            raise TypeError(f"the middleware {middleware!r} is no generator: pass a function that yields once")
        if only_async and not inspect.isasyncgenfunction(middleware):
            raise TypeError("only_async needs a middleware that is defined with async def")
        if self._workers:
            raise RuntimeError("the App is running already: add middleware before you run it")
        if inspect.isasyncgenfunction(middleware) and not only_async:
            self._async_for_all.append(getattr(middleware, "__name__", repr(middleware)))
        self._middleware += (middleware,)
        return middleware

    def queue(
        self,
        name: str,
        *,
        at_once: int | None = None,
        at_once_per_key: int | None = None,
        rate: int | None = None,
        rate_per_key: int | None = None,
        per: Seconds | None = None,
        max_waiting: int | None = None,
        alarm_after: Seconds | None = None,
    ) -> Queue:
        """Declares a queue for steps or workflows. These limits apply when the worker starts.

        A limit that an operator has set wins.

        at_once: How many runs or steps may execute at a time (the concurrency limit).
        at_once_per_key: How many runs or steps with the same key may execute at a time.
        rate: How many runs or steps may begin in any period of length `per` (the rate limit).
        rate_per_key: The rate limit for each key.
        per: The period of the rate limits. The default is one second.
        max_waiting: How many runs and steps may wait in the queue. The default is 1,000,000.
        alarm_after: The cluster raises an alarm if work waits longer than this duration. The default is one hour.
        """
        per, alarm_after = in_seconds(per), in_seconds(alarm_after)
        queue = Queue(name, at_once, at_once_per_key, rate, rate_per_key, per, max_waiting, alarm_after)
        self._add_queue(queue)
        return queue

    def step(
        self,
        name: str = "",
        *,
        timeout: Seconds | None = None,
        total_timeout: Seconds | None = None,
        slot_timeout: Seconds | None = None,
        queue_timeout: Seconds | None = None,
        heartbeat: Seconds | None = None,
        retry: RetryPolicy | None = None,
        queue: Queue | None = None,
        priority: int | None = None,
        raises: Sequence[type[Exception]] = (),
        record_input: bool = False,
    ) -> _StepDecorator:
        """Makes a step of a function, which is async or runs on a thread. The default name is the function's.

        timeout limits an attempt, total_timeout all attempts and waits, and slot_timeout the wait for a free slot
        on a worker. queue_timeout is another name of slot_timeout, and has nothing to do with queue.
        heartbeat is the longest time between two heartbeats. By default a step has no limit, and is retried for ever.
        With a queue, each attempt waits for a permit. priority is 1, the highest, to 5; by default the run's.
        An exception of a class in raises is not retried, and the workflow can catch it by that class.
        With record_input, the history keeps the arguments, and the console shows them.

        retry: The retry policy, which sets the number of attempts and the backoff.
        """
        _check_name(name, "step")
        options = step_options(timeout, total_timeout, either_name(slot_timeout, queue_timeout), heartbeat, retry)
        options.update(present(queue=encode_queue(queue), priority=priority, recordInput=record_input or None))
        self._add_queue(queue)

        def declare(function: Callable[..., Any], /) -> Step[..., Any]:
            step: Step[..., Any] = Step(name or function.__name__, function, options, checked_classes(raises))
            if self._steps.setdefault(step.name, step) is not step:
                raise ValueError(f"the App has a step {step.name!r} already: pass another name")
            return step

        return cast(_StepDecorator, declare)

    def workflow(
        self,
        name: str = "",
        *,
        version: int = 1,
        description: str = "",
        attributes: Mapping[str, _AttributeType] | None = None,
        retention: Seconds | None = None,
        retention_count: int | None = None,
        crash_fails: bool = False,
        queue: Queue | None = None,
        key_attribute: str = "",
        record_inputs: bool = False,
        expected_errors: Sequence[str | type[Exception]] = (),
        grace_period: Seconds | None = None,
    ) -> _WorkflowDecorator:
        """Makes a workflow of a function with one parameter or none. The default name is the function's.

        attributes declares what flow.upsert may set. Ended runs are deleted after retention (default: 7 days), or
        if there are more than retention_count. With crash_fails, a bug fails the run instead of pausing it.
        With a queue, each run waits for a permit. The value of key_attribute is its key there.
        record_inputs sets record_input for all its steps.
        expected_errors has the types of failures, or classes of a step's raises, that are outcomes of the business.
        A run that fails with one is no unresolved failure, unless it leaves unfinished work.

        version: The version of this code. Raise it for a change that open runs cannot replay.
        description: A description of the workflow for operators.
        grace_period: How long a run waits for its open work after the function has returned, and how long it may
            clean up after its timeout. If a paused child delays its compensations, it waits up to a day longer.
            The default is one minute.
        """
        _check_name(name, "workflow")
        self._add_queue(queue)
        declared = {key: attribute_type(key, kind) for key, kind in (attributes or {}).items()}
        options = {
            "description": description,
            "attributes": {**({key_attribute: "string"} if key_attribute else {}), **declared},
            "keyAttribute": key_attribute,
            "retentionMs": milliseconds(retention),
            "retentionCount": retention_count,
            "inherit": self._inherit or None,
            "crashFails": crash_fails,
            "gracePeriodMs": milliseconds(grace_period),
            "recordInputs": record_inputs,
            "expectedErrors": [kind if isinstance(kind, str) else kind.__name__ for kind in expected_errors] or None,
        }

        def declare(function: Callable[..., Any], /) -> Workflow[Any, Any]:
            with Within(self._scope):
                workflow: Workflow[Any, Any] = Workflow(name or function.__name__, version, function, options, queue)
            if self._workflows.setdefault((workflow.name, version), workflow) is not workflow:
                raise ValueError(f"the App has version {version} of the workflow {workflow.name!r} already")
            return workflow

        return declare

    def run(self) -> None:
        """Works until SIGTERM, Ctrl-C or stop, and lets running work finish. A second signal exits at once.

        It connects again for as long as it takes. It raises Error if that cannot help, as for a missing right.
        """
        loop = asyncio.new_event_loop()
        worker = self._new_worker(loop)
        with stopping_on_signals(worker, lambda handler: handler not in (signal.SIG_IGN, None)) as signals:
            self._run(worker, loop)
        if len(signals) > 1:
            raise SystemExit(128 + signals[-1])

    async def serve(self) -> None:
        """Is like run, with async steps and handlers on the caller's loop.

        Cancel it to let running work finish, and again to end it. It handles only signals that would otherwise end
        the program, and raises them again afterwards. So a web server keeps its own handlers.
        """
        await self._serve(self._new_worker(asyncio.get_running_loop()))

    @asynccontextmanager
    async def lifespan(self, _framework: object = None) -> AsyncIterator[None]:
        """Serves during a with block, or as a web framework's lifespan: FastAPI(lifespan=app.lifespan).

        The block begins when the App has connected. Its end lets running work finish, and closes app.client.
        """

        def report(task: asyncio.Task[None]) -> None:
            if not task.cancelled() and (error := task.exception()):
                logger.error("worker: ended, and handles no more work: %s", error)

        worker = self._new_worker(asyncio.get_running_loop())
        serving = asyncio.create_task(self._serve(worker))
        try:
            deadline = time.monotonic() + _CONNECT_SECONDS
            while not worker.connected.is_set() and not serving.done() and time.monotonic() < deadline:
                await asyncio.wait([serving], timeout=0.01)
            if worker.connected.is_set():
                names = [name for part in worker._parts if isinstance(part, Members) for name in part.subscriptions()]
                await await_members(self.client._transport, names, serving)
            if serving.done():
                serving.result()
            serving.add_done_callback(report)
            yield
        finally:
            worker.stop()
            try:
                await serving
            finally:
                await self.client.close()

    @cached_property
    def client(self) -> AsyncClient:
        """A client with the App's servers, credentials and silenced warnings."""
        return AsyncClient(cast(Any, self._servers), silence=list(self._scope.silence))

    def _add_queue(self, queue: Queue | None) -> None:
        if isinstance(queue, Queue) and not self._workers:  # workflow code may make any number of queues
            with suppress(TypeError):  # a unit test's matcher has no hash
                self._queues.add(queue)

    async def _serve(self, worker: Worker) -> None:
        ended: Future[None] = Future()

        def supervise() -> None:
            try:
                self._supervise(worker)
                ended.set_result(None)
            except BaseException as error:  # noqa: BLE001
                ended.set_exception(error)

        with stopping_on_signals(worker, (signal.SIG_DFL, signal.default_int_handler).__contains__) as signals:
            worker.start()
            start_thread("supervisor", supervise)
            waiting = asyncio.wrap_future(ended)
            try:
                await asyncio.shield(waiting)
            except asyncio.CancelledError:
                worker.stop()
                await asyncio.shield(waiting)
                raise
            finally:
                worker.abort()
        if signals:
            signal.raise_signal(signals[-1])

    def stop(self) -> None:
        """Lets running work finish, and then has run or serve return. Any thread may call it."""
        for worker in list(self._workers):
            worker.stop()

    @cached_property
    def _servers(self) -> list[Server]:
        """Are found late, so that a test can import the App without its certificates."""
        return find_servers(*self._access)

    @cached_property
    def _hosts(self) -> list[Server]:
        hosts = os.environ.get("EDRI_HOST_URL")
        return find_servers(hosts, *self._access[1:]) if hosts else self._servers

    def _check_middleware(self) -> None:
        """Refuses work that no middleware would wrap. An App with both kinds may well have one for each kind of work."""
        plain = [f"step {name}" for name, step in self._steps.items() if not step._code.is_async]
        plain += [f"handler {name}" for name, handler in self._handlers.items() if not handler.is_async]
        if not plain or not self._async_for_all:
            return
        message = (
            f"the async middleware {self._async_for_all[0]} cannot wrap {plain[0]}, which is not async: define the "
            "middleware with plain def to wrap all work, or write @app.around(only_async=True) to skip such work"
        )
        if all(map(inspect.isasyncgenfunction, self._middleware)):
            raise TypeError(message)
        with Within(self._scope):
            warn("middleware-skipped", message)

    def _new_worker(self, loop: asyncio.AbstractEventLoop) -> Worker:
        self._check_middleware()
        parts: list[Part] = []
        if self._workflows:
            copies = Copies(self._workflows, self._steps, self._stuck_after)
            client = StepClient(lambda: Client(cast(Any, self._servers), silence=list(self._scope.silence)))
            parts += [copies, Attempts(self._steps, self._middleware, OutputSender(lambda: self._servers), client, copies)]
        if self._handlers:
            parts.append(Members(self._handlers, self._servers, self._middleware, bool(self._workflows), self._scope))
        if not parts:
            raise ValueError("the App has nothing to do: declare a workflow or a handler before it runs")
        startup = Startup(self._servers, self._scope, self._queues)
        worker = Worker(self._hosts, [startup, *parts], loop, self._hello, self._scope)
        self._workers.add(worker)
        return worker

    def _run(self, worker: Worker, loop: asyncio.AbstractEventLoop) -> None:
        """The loop has a thread of its own, so that an async step that blocks cannot hold up a signal."""
        worker.start()
        start_thread("async", lambda: _run_loop(loop))
        try:
            self._supervise(worker)
        finally:
            if "client" in vars(self):
                wait([asyncio.run_coroutine_threadsafe(self.client.close(), loop)], _CLOSE_SECONDS)
            loop.call_soon_threadsafe(loop.stop)

    def _supervise(self, worker: Worker) -> None:
        try:
            worker.supervise()
        finally:
            self._workers.discard(worker)


def _check_name(name: object, decorator: str) -> None:
    if not isinstance(name, str):
        raise TypeError(f"write @app.{decorator}(), with parentheses")


def _run_loop(loop: asyncio.AbstractEventLoop) -> None:
    """Runs until the loop is stopped, and then lets the remaining tasks unwind."""
    asyncio.set_event_loop(loop)
    run_until_stopped(loop)
    tasks = asyncio.all_tasks(loop)
    for task in tasks:
        task.cancel()
    with suppress(RuntimeError):  # the interpreter is ending
        loop.run_until_complete(asyncio.gather(*tasks, return_exceptions=True))
        loop.close()
