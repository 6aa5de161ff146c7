"""Runs the handlers of an App, as a part on its connection. Without a host they fetch.

The link's thread only queues messages. All other state belongs to the App's loop.
"""

from __future__ import annotations

import asyncio
import math
import threading
from collections import deque
from collections.abc import Awaitable, Iterable
from concurrent.futures import Future
from contextlib import suppress
from typing import NamedTuple

from ..._async_client import Calls
from ..._consumer import Consumer
from ..._errors import Error, NodeTooOld, NoToken, OutcomeUnknown, Problem
from ..._ops import Op
from ..._reader import decode_structured
from ..._servers import Server
from ..._transport import Transport, Tries, encode, logger
from ..._values import Message
from ..client.subscribe import OrderingKeyBlocked
from ..connection.io import Blocking, finish
from ..connection.io_asyncio import OnLoop
from ..connection.revisions import handling
from ..deliveries.effect_ids import Keys
from ..deliveries.effects import Delivery, Reject, encode_failure, log_failure
from ..deliveries.middleware import Middleware, await_within
from ..deliveries.processes import InProcesses
from ..deliveries.runners import Code, Runner, runner_for
from ..host.app_parts import MAX_LINE_BYTES, Outbox, Part, Wire, encode_line
from ..operations.event_types import type_of
from ..tunnels.handler_end import HandlerTunnel
from ..warnings.scope import PROCESS, Scope, Within
from .definitions import Declared

_CALL_SECONDS = 30
_JOIN_SECONDS = 15
_DECLINE_SECONDS = 0.2  # a declined event comes again at once


class _Job(NamedTuple):
    task: asyncio.Task[None]
    delivery: Delivery
    tunnel: HandlerTunnel | None


class Members(Part):
    kinds = ("deliver", "abort", "frame", "end", "window", "deleted")

    def __init__(
        self,
        handlers: dict[str, Declared],
        servers: list[Server],
        middleware: tuple[Middleware, ...],
        has_workflows: bool,
        scope: Scope = PROCESS,
    ) -> None:
        self._scope = scope
        self._has_workflows = has_workflows
        self._handlers, self._servers = dict(handlers), servers
        self._running = dict(handlers)  # belongs to the link's thread, or to the loop while the handlers fetch
        self._epochs: dict[str, str] = {}  # in which the subscriptions were defined
        self._runners = {name: _runner(handler, middleware, scope) for name, handler in handlers.items()}
        self._inbox: deque[tuple[str, Message, Outbox]] = deque()  # the host limits its open messages
        self._waking = False
        self._jobs: dict[int, _Job] = {}  # of the current connection
        self._tasks: set[asyncio.Task[None]] = set()
        self._declining: set[str] = set()  # subscriptions whose lack of threads was logged
        self._stopped = threading.Event()
        self._fetching: Future[None] | None = None

    def start(self, wire: Wire) -> None:
        self._wire = wire

    def prepare(self) -> None:
        for runner in self._runners.values():
            runner.start()
        self._define_all()

    def prepare_again(self) -> None:
        if self._epochs:  # the backup may lack the subscriptions
            self._define_all()

    def _define_all(self) -> None:
        calls = Calls(Transport(self._servers, _CALL_SECONDS, Blocking(), self._scope), "")
        try:
            for handler in list(self._running.values()):
                self._define(calls, handler)
        finally:
            finish(calls.close())

    def _define(self, calls: Calls, handler: Declared) -> None:
        """Defines a handler's subscription. If its ordering key is blocked, the rest of the App runs without it."""
        try:
            while not self._stopped.is_set() and not _subscribe(calls, handler):
                self._stopped.wait(1)
            if not self._stopped.is_set():
                self._epochs[handler.subscription] = calls._transport.epochs.current
        except OrderingKeyBlocked as error:
            if self._is_only_work():
                raise
            logger.error("handler %s does not run: %s", handler.subscription, error)
            del self._running[handler.subscription]

    def _is_only_work(self) -> bool:
        return len(self._running) == 1 and not self._has_workflows

    def _end_handler(self, subscription: str, why: str) -> None:
        logger.error("handler %s has ended: %s", subscription, why)
        del self._running[subscription]
        self._runners[subscription].close()

    def subscriptions(self) -> list[str]:
        """Returns the names of the subscriptions whose handlers run."""
        return list(self._running)

    def hello(self) -> Message:
        return {"subscriptions": [_greeting(handler, self._epochs.get(name, "")) for name, handler in self._running.items()]}

    def receive(self, kind: str, message: Message) -> None:
        if kind == "deleted":  # the host has aborted its deliveries before
            self._end_handler(message["subscription"], message["message"])
            return
        self._inbox.append((kind, message, self._wire.outbox))
        if not self._waking:
            self._waking = True
            with suppress(RuntimeError):  # the loop is closed
                self._wire.loop.call_soon_threadsafe(self._take_all)

    def disconnected(self) -> None:
        self.receive("disconnected", {})

    def unsupported(self) -> bool:
        for handler in self._running.values():
            if handler.tunnels or not all(type_of(cls).recorded for cls in handler.call.classes.values()):
                return False
        logger.warning("worker: no server takes a WebSocket, so the handlers fetch, and get no unrecorded requests")
        self._fetching = asyncio.run_coroutine_threadsafe(self._fetch(), self._wire.loop)
        return True

    def stop(self) -> None:
        self._stopped.set()

    def idle(self) -> bool:
        return not self._tasks and not self._inbox and (not self._fetching or self._fetching.done())

    def close(self) -> None:
        self._stopped.set()
        self.disconnected()
        if self._fetching:
            self._fetching.cancel()
        for runner in self._runners.values():
            runner.close()

    async def _fetch(self) -> None:
        transport = Transport(self._servers, _CALL_SECONDS, OnLoop())

        async def consume(handler: Declared) -> None:
            runner, version = self._runners[handler.subscription], handler.settings.get("version", 0)
            consumer = Consumer(transport, runner, handler.concurrency, handler.timeout, self._stopped.is_set, version)
            try:
                await consumer.run(graceful=False)
            except Error as error:
                is_deleted = error.code == "not_found" and self._epochs.get(handler.subscription) == transport.epochs.current
                if is_deleted and not self._is_only_work():
                    self._end_handler(handler.subscription, error.message)
                else:
                    self._wire.fail(error)
            except (SystemExit, KeyboardInterrupt) as error:
                self._wire.fail(error)

        try:
            await asyncio.gather(*map(consume, self._running.values()))
        finally:
            transport.close()

    def _take_all(self) -> None:
        self._waking = False
        while self._inbox:
            kind, message, outbox = self._inbox[0]
            try:
                self._take(kind, message, outbox)
            except Exception as error:  # noqa: BLE001 (run raises it)
                self._wire.fail(error)
            self._inbox.popleft()

    def _take(self, kind: str, message: Message, outbox: Outbox) -> None:
        if kind == "deliver":
            self._begin(message, outbox)
        elif kind == "disconnected":
            for id in list(self._jobs):
                self._interrupt(id)
        elif kind == "abort" or "error" in message:
            self._interrupt(message["id"])
        elif (job := self._jobs.get(message["id"])) and job.tunnel:
            job.tunnel._accept(kind, message)

    def _begin(self, message: Message, outbox: Outbox) -> None:
        handler = self._handlers[message["subscription"]]
        keys = Keys(message.get("generation", ""))
        event, name = decode_structured(message["event"]), handler.subscription
        delivery = Delivery(event, message["attempt"], message["effectId"], _keys=keys, subscription=name)
        if message.get("progress"):
            delivery._on_progress.append(lambda: outbox.send("progress", {"id": message["id"]}))
        tunnel = HandlerTunnel(outbox, message, delivery) if "tunnel" in message else None
        with Within(self._scope):
            task = asyncio.create_task(self._answer(message, outbox, handler, delivery, tunnel))
        self._jobs[message["id"]] = _Job(task, delivery, tunnel)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    def _interrupt(self, id: int) -> None:
        if job := self._jobs.pop(id, None):
            job.delivery.lost.set()
            job.task.cancel()
            if job.tunnel:
                job.tunnel._changed.set()
            else:
                why = "its time is over, or its lease or the connection is lost"
                logger.warning("delivery %s: attempt %d: %s", job.delivery.effect_id, job.delivery.attempt, why)

    async def _answer(
        self, message: Message, outbox: Outbox, handler: Declared, delivery: Delivery, tunnel: HandlerTunnel | None
    ) -> None:
        id, runner = message["id"], self._runners[handler.subscription]
        try:
            with handling(self._wire.epoch, delivery.event) as seen:
                if tunnel:
                    tunnel._seen = seen
                    serving = await_within(runner.code.middleware, runner.code.work(delivery), lambda: handler.call(delivery, tunnel))
                    line = await _serve(id, tunnel, serving)
                    tunnel._check_attempt()
                elif handler.tunnels:
                    raise Reject("the handler serves tunnels, but the event opens none")
                elif message.get("mayDecline") and runner.is_full():
                    line = await self._decline(id, handler)
                else:
                    self._declining.discard(handler.subscription)
                    ops = await runner.run(delivery)
                    if seen and runner.shares_client:
                        seen.check_ops(ops)
                    line = encode({"ack": {"id": id, "ops": ops} if ops else {"id": id}}) + b"\n"
            if len(line) > MAX_LINE_BYTES:
                raise Reject(f"too_large: the effects have {len(line)} bytes, and the limit is {MAX_LINE_BYTES}")
        except (Exception, asyncio.CancelledError) as error:  # noqa: BLE001 (it fails the attempt)
            if delivery.lost.is_set():
                return
            log_failure(delivery, error)
            line = _failure_line(id, error)
        except (SystemExit, KeyboardInterrupt) as error:
            logger.warning("delivery %s: its handler stops the worker", delivery.effect_id, exc_info=True)
            self._wire.fail(error)
            return
        if not delivery.lost.is_set():
            del self._jobs[id]
            outbox.put(line)

    async def _decline(self, id: int, handler: Declared) -> bytes:
        if handler.subscription not in self._declining:
            self._declining.add(handler.subscription)
            logger.warning("handler %s: events wait, because abandoned calls still occupy its threads", handler.subscription)
        await asyncio.sleep(min(_DECLINE_SECONDS, handler.timeout / 4))
        return encode_line("nak", {"id": id, "declined": True})


async def await_members(transport: Transport, subscriptions: Iterable[str], serving: asyncio.Task[None]) -> None:
    """Waits until the leader knows a member of each subscription. Before that, unrecorded requests are refused."""
    tries = Tries(_JOIN_SECONDS)
    with suppress(Error):  # the caller may lack the right to read them
        for name in subscriptions:
            request = {"name": name}
            while tries.left() > 0 and not serving.done():
                if "members" in await transport.call("Subscriptions/Get", request, tries):
                    break
                await asyncio.sleep(0.02)


def _runner(handler: Declared, middleware: tuple[Middleware, ...], scope: Scope) -> Runner:
    code = Code(
        handler.subscription,
        handler.call,
        returns_data=True,
        middleware=middleware,
        is_async=handler.is_async,
        scope=scope,
    )
    if handler.processes:
        return InProcesses(code, handler.processes)
    return runner_for(code, handler.is_async, handler.concurrency, patience=handler.timeout)


def _subscribe(calls: Calls, handler: Declared) -> bool:
    """Returns False if another try may help."""
    try:
        finish(calls.subscribe(handler.subscription, **handler.settings))
    except (Error, OutcomeUnknown) as error:
        if isinstance(error, Error) and error.code != "unavailable" and not isinstance(error, (NodeTooOld, NoToken)):
            raise
        logger.warning("worker: defining subscription %s again: %s", handler.subscription, error)
        return False
    return True


def _greeting(handler: Declared, epoch: str) -> Message:
    return {
        "name": handler.subscription,
        "concurrency": handler.concurrency,
        "timeoutMs": math.ceil(handler.timeout * 1000),
        "version": handler.settings.get("version", 0),
        "answers": [] if handler.tunnels else handler.types,  # the registry decides which of them are unrecorded
        "tunnels": handler.tunnels,
        "epoch": epoch,
    }


async def _serve(id: int, tunnel: HandlerTunnel, handling: Awaitable[Op | Iterable[Op] | None]) -> bytes:
    try:
        effects = await handling or ()
    except Problem as problem:
        return encode_line("end", {"id": id, "problem": vars(problem)})
    if isinstance(effects, (str, bytes)):
        raise TypeError("a tunnel's handler may return only effects: to answer, call await tunnel.send(message)")
    return encode_line("ack", {"id": id, **tunnel._encode_effects(effects if isinstance(effects, Iterable) else [effects])})


def _failure_line(id: int, error: BaseException) -> bytes:
    failure = encode_failure(error)
    message = {"id": id, "reason": failure["reason"]}
    if failure["delay"] is not None:
        message["delayMs"] = max(1, int(failure["delay"]) // 1_000_000)
    return encode_line(failure["verb"].lower(), message)
