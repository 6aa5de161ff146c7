"""Runs the functions of steps. An attempt and its result outlive the connection, until the host says forget."""

from __future__ import annotations

import asyncio
import contextvars
import inspect
import logging
import math
import threading
import time
from collections import deque
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from functools import partial
from typing import Any

from ..._client import Client
from ..._errors import Error, Failure, Problem
from ..._ops import Append, AppendLater, CancelLater, CheckStream, Delete, Put, Signal, Start
from ..._transport import logger
from ..._values import Message
from ..checks.options import checked
from ..client.blobs import run_of_step, step_canceled
from ..connection import traces
from ..connection.revisions import Seen, current_seen, new_seen
from ..deliveries.effects import Reject, Retry, has_effects, retry_delay
from ..deliveries.middleware import Middleware, Work, await_within, call_within
from ..host.app_parts import MAX_LINE_BYTES, Outbox, Part, Wire
from ..host.effects import worker_effects
from ..operations.failures import describe, encode_failure, is_temporary
from ..runtime.user_lines import stack_of_error
from ..values.corrections_stored import with_rules
from ..values.encode import encode_as, from_json, to_json
from ..values.encode_fast import write_scalar
from ..values.pydantic_unset import keeping_unset
from ..values.refusals import Unsendable, refusal_in, refusing
from ..warnings.scope import Scope, Within, set_scope
from ..workflows.copies import Copies, EarlyTurn
from ..workflows.declared_errors import Classes, as_failure
from ..workflows.definitions import Step
from ..workflows.user_function import Function
from .output_writer import OutputSender, OutputWriter
from .step_client import StepClient
from .threads import StepThreads

_MAX_HEARTBEAT_BYTES = 64 << 10
# With more attempts, their results are cheaper in common messages.
_FEW_ATTEMPTS = 4
# A slower step or a larger result gets no early turn. See docs/internals/host-turns.md#early-turns.
_MAX_EARLY_SECONDS = 1
_MAX_EARLY_BYTES = 64 << 10

_current: contextvars.ContextVar[Attempt] = contextvars.ContextVar("edri.attempt")


def attempt() -> Attempt:
    """Returns the attempt of the step that calls it."""
    try:
        return _current.get()
    except LookupError:
        raise RuntimeError("edri.attempt() works only in a step that a workflow has started") from None


class Attempt:
    """One execution of a step's function. Any thread may use it."""

    def __init__(self, step: Message) -> None:
        self.number: int = step.get("attempt", 1)
        """Counts from 1."""
        self.run: str = step.get("run", "")
        """The id of the run."""
        self.details: Any = step.get("heartbeat")
        """The details of the last heartbeat of earlier attempts, or None."""
        self.canceled = threading.Event()
        """Set when the function should stop. An async function is canceled as a task, too."""
        self._effect_id: str = step.get("effectId", "")
        self._gave_effect_id = False
        self._name = step.get("name", "")
        self.memo: Any = step.get("memo")
        """The memo of the run, or None."""
        self._seen: Seen | None = None
        self._origin: Message | None = step.get("origin")
        self._sender: OutputSender | None = None
        self._client: StepClient | None = None
        self._raises: Classes = ()
        self._retries_for_ever = True
        self._code: Function | None = None
        self._has_earlier_rules = not step.get("rules")
        self._scope = Scope()
        self._non_retryable: Sequence[str] = ()
        self._span = traces.executing(step)
        self._began, self._ended = time.monotonic(), 0.0
        self._task: asyncio.Task[None] | None = None
        self._lock = threading.Lock()
        self._effects: dict[str, list[str]] = {}
        self._output: OutputWriter | None = None
        self._has_returned = False
        self._beat = b""  # the fields of the last beat
        self._beat_waits = False
        self._result: bytes | None = None  # the fields of the result
        self._asker: tuple[Outbox, int] | None = None
        self._early: EarlyTurn | None = None
        self._is_among_few = False
        self._cut_off_after: float = step.get("cutOffMs", math.inf) / 1000
        self._is_cut_off = False

    @property
    def effect_id(self) -> str:
        """The same in every attempt: the idempotency key for other systems."""
        self._gave_effect_id = True
        return self._effect_id

    @effect_id.setter
    def effect_id(self, id: str) -> None:
        self._effect_id = id

    @property
    def client(self) -> Client:
        """A blocking client of the App's cluster, for steps that are not async. An async step uses App.client.

        Its calls take effect at once, and again in each attempt.
        """
        if not self._client:
            raise RuntimeError("client works only in a step that a workflow has started")
        return self._client.get(self.run, self.canceled)

    def commit(self, *effects: Append | AppendLater | CancelLater | CheckStream | Put | Delete | Start | Signal) -> None:
        """Adds effects. They are committed once, with the step's result, or not at all if the attempt fails."""
        with Within(self._scope), refusing():
            encoded = [(kind, to_json(item)) for kind, items in worker_effects(effects).items() for item in items]
        with self._lock:
            if self._has_returned:
                raise RuntimeError(f"step {self._name} has returned, and takes no more effects")
            for kind, item in encoded:
                self._effects.setdefault(kind, []).append(item)

    def output(self, item: Any) -> None:
        """Adds a JSON value of up to 256 KiB, such as a model's token, to the run's output. See Client.output.

        The item is sent in the background. The items of a later attempt replace the items of this attempt.
        If an item cannot be encoded or stored, the attempt fails even if the step catches the error.
        """
        if not self._origin or not self._sender:
            raise RuntimeError("output works only in a step that a workflow has started")
        self._sender.check_process()
        with self._lock:
            if self._has_returned:
                raise RuntimeError(f"step {self._name} has ended, and takes no more output")
            output = self._output = self._output or OutputWriter(self._sender, self.run, self._name, self._origin)
        with Within(self._scope):
            output.add(item)

    def heartbeat(self, details: Any = None) -> None:
        """Says that the step is alive. The next attempt gets the details, of up to 64 KiB; None keeps the last."""
        with Within(self._scope):
            beat = b"" if details is None else b',"details":' + to_json(details).encode()
        too_large = len(beat) > _MAX_HEARTBEAT_BYTES + len(b',"details":')
        with self._lock:
            self._beat = beat if beat and not too_large else self._beat
            self._send_beat()
        if too_large:
            raise Failure("edri.too_large", "the details of a heartbeat exceed 64 KiB", final=True)

    @checked
    def sleep(self, seconds: float) -> None:
        """Sleeps in a step that is not async. Raises asyncio.CancelledError when the attempt is canceled."""
        if self.canceled.wait(seconds):
            raise asyncio.CancelledError

    def _work(self) -> Work:
        return Work(self._name, self.run, self.memo)

    def _send_beat(self) -> None:
        """Only one beat waits in the outbox, however often the function sends one."""
        if self._asker and not self._beat_waits and self._result is None:
            self._beat_waits = True
            self._asker[0].put(partial(self._beat_line, self._asker[1]))

    def _beat_line(self, id: int) -> bytes:
        self._beat_waits = False
        return b'{"beat":{"id":%d%b}}\n' % (id, self._beat)

    def _attach(self, outbox: Outbox, id: int, early: EarlyTurn | None) -> None:
        with self._lock:
            self._early = early
            self._asker, self._beat_waits = (outbox, id), False
            if self._beat:
                outbox.put(self._beat_line(id))
            self._report()

    def _report(self) -> None:
        if self._asker and self._result is not None:
            outbox, id = self._asker
            put = outbox.put_now if self._is_among_few else outbox.put
            early, self._early = self._early, None
            seconds = self._ended - self._began
            fits = seconds < _MAX_EARLY_SECONDS and len(self._result) < _MAX_EARLY_BYTES
            if early and fits and self._result.startswith(b'"value"') and early(put, id, self._result, seconds):
                return
            put(b'{"result":{"id":%d,%b}}\n' % (id, self._result))

    def _cancel(self) -> None:
        if self._result is None and not self.canceled.is_set():
            self.canceled.set()
            if task := self._task:
                with suppress(RuntimeError):  # the loop is closed
                    task.get_loop().call_soon_threadsafe(task.cancel)

    def _succeed(self, value: Any) -> None:
        what = "result of step " + self._name
        with self._lock:
            self._has_returned = True
        if has_effects(value):
            remedy = "pass them to edri.attempt().commit"
            return self._refuse(f"step {self._name} returns effects, which nothing would commit: {remedy}", pause=True)
        try:
            hint = self._code.result_type if self._code else Any
            text = write_scalar(value, hint) or with_rules(self._has_earlier_rules, keeping_unset, encode_as, value, hint, what)
            result = f'"value":{text}'.encode()
            effects = self._encode_effects() if self._effects else b""
        except Exception as error:  # noqa: BLE001
            return self._refuse(describe(error) if isinstance(error, Unsendable) else f"{what}: {describe(error)}")
        if self._effects and self._seen:
            try:
                self._seen.check_effects({kind: map(from_json, items) for kind, items in self._effects.items()})
            except Error as refusal:
                details = {"code": refusal.code, "message": refusal.message}
                return self._fail(Failure("edri.refused", f"the effects of the step cannot be committed: {refusal}", details))
        if self._output:
            return self._output.flush(partial(self._return_after_output, result))
        self._return(result + effects)

    def _encode_effects(self) -> bytes:
        return "".join(f',"{kind}":[{",".join(items)}]' for kind, items in self._effects.items()).encode()

    def _return_after_output(self, value: bytes, done: Append | Exception) -> None:
        """The event that ends the output is the last effect, so the other effects keep their ids."""
        if isinstance(done, Exception):
            return self._fail(done)
        self._effects.setdefault("append", []).extend(map(to_json, worker_effects([done])["append"]))
        self._return(value + self._encode_effects())

    def _return(self, result: bytes) -> None:
        if len(result) > MAX_LINE_BYTES - 100:
            return self._fail(Failure("edri.too_large", f"step {self._name} returns {len(result)} bytes", final=True))
        self._finish(result)

    def _refuse(self, message: str, *, pause: bool = False) -> None:
        """The code would not compensate a step that has failed. So a step with signs of effects pauses its run."""
        error = to_json(encode_failure(Failure("edri.invalid", message, final=True)))
        pause = pause or self._gave_effect_id or bool(self._effects)
        self._finish(f'"error":{error},"pause":{to_json(pause)}'.encode())

    def _fail(self, error: BaseException) -> None:
        try:
            result = self._encode_error(error)
        except Exception as unreadable:  # noqa: BLE001 (without a result, the run would wait for ever)
            message = f"{describe(error)} (reading this exception raised {type(unreadable).__name__}: {describe(unreadable)})"
            final = isinstance(error, self._raises)
            with suppress(Exception):
                final = final or (isinstance(error, Failure) and error.final)
            result = self._encode_error(Failure(type(error).__name__, message, final=final).with_traceback(error.__traceback__))
        self._finish(result)

    def _encode_error(self, error: BaseException) -> bytes:
        stack = describe(stack_of_error(error))
        if isinstance(error, self._raises):
            try:
                error = as_failure(error, self._raises)
            except Unsendable as lost:  # the workflow would take another path than its code means
                error = Failure("edri.invalid", f"step {self._name} raises {type(error).__name__}, but {lost}", final=True)
                return f'"error":{to_json(encode_failure(error))},"stack":{to_json(stack)},"pause":true'.encode()
        options = ',"cutOff":true' if self._is_cut_off and isinstance(error, asyncio.CancelledError) else ""
        if isinstance(error, Problem) and not is_temporary(error):
            error = Failure(type(error).__name__, describe(error), final=True)
        if isinstance(error, (Reject, Retry)):
            if (delay := retry_delay(error)) is not None:
                options = f',"retryMs":{int(delay) / 1e6}'
            error = Failure(type(error).__name__, describe(error), final=isinstance(error, Reject))
        if not isinstance(error, Failure) and (refusal := refusal_in(error)):
            error = Failure("edri.invalid", f"step {self._name}: {describe(refusal)}", final=True)
            options = ',"pause":true' if self._retries_for_ever else ""  # the code of such a step expects no failure
        if isinstance(error, asyncio.CancelledError) and not self.canceled.is_set():
            error = Failure("CancelledError", "a task that the step awaited was canceled")  # so it is retried
        if not isinstance(error, (Failure, asyncio.CancelledError)):  # the host logs each failure, but has no traceback
            level = logging.INFO if type(error).__name__ in self._non_retryable else logging.WARNING
            logger.log(level, "step %s of run %s: attempt %d raised", self._name, self.run, self.number, exc_info=error)
        return f'"error":{to_json(encode_failure(error))},"stack":{to_json(stack)}{options}'.encode()

    def _finish(self, result: bytes) -> None:
        if self._seen:
            self._seen.end()
        with self._lock:
            self._result, self._ended, self._effects, self._task = result, time.monotonic(), {}, None
            self._has_returned = True
            if self._output:
                self._output.discard()
            self._report()


class Attempts(Part):
    kinds = ("step", "cancel", "forget", "hold", "release")

    def __init__(
        self,
        steps: Mapping[str, Step[..., Any]],
        middleware: Sequence[Middleware],
        sender: OutputSender,
        client: StepClient,
        copies: Copies,
    ) -> None:
        self._copies = copies
        self._client = client
        self._sender = sender
        self._steps = steps
        self._middleware = middleware
        self._threads = StepThreads()
        self._tasks: dict[Attempt, asyncio.Task[None]] = {}  # the loop keeps only weak references
        self._unstarted: deque[tuple[Attempt, Callable[[], Any], contextvars.Context]] = deque()
        self._waking = False
        self._heard = 0  # Wire.heard at the last tick
        self._silence = 0.0  # for how many seconds it has not changed
        # Only the link's thread changes these.
        self._kept: dict[str, Attempt] = {}
        self._asked: dict[int, tuple[str, Attempt]] = {}  # by the ids of this connection
        self._ids: dict[str, int] = {}

    def start(self, wire: Wire) -> None:
        self._wire = wire

    def hello(self) -> Message:
        now = time.monotonic()
        held = [(key, (a._ended or now) - a._began, a._result is not None) for key, a in self._kept.items()]
        return {"held": [{"key": key, "ageMs": round(age * 1000), "done": done} for key, age, done in held]}

    def receive(self, kind: str, message: Message) -> None:
        if kind == "step":
            self._begin(message)
        elif kind == "forget":
            self._forget(message["key"])
        elif kind == "hold":
            self._wire.inputs.hold(message["ref"])
        elif kind == "release":
            self._wire.inputs.release(message["ref"])
        elif message["id"] in self._asked:
            key, asked = self._asked[message["id"]]
            asked._cancel()
            if message.get("reason") in ("gone", "shutdown"):
                self._forget(key)

    def disconnected(self) -> None:
        self._asked, self._ids = {}, {}

    def tick(self, seconds: float) -> None:
        """Stops the attempts that another worker may have taken over, because no host has been heard for too long."""
        self._silence = self._silence + seconds if self._wire.heard == self._heard else 0
        self._heard = self._wire.heard
        for kept in list(self._kept.values()):
            if self._silence >= kept._cut_off_after and not self._wire.debugging and not kept.canceled.is_set():
                kept._is_cut_off = True
                kept._cancel()

    def idle(self) -> bool:
        return self._wire.finished or not self._kept

    def close(self) -> None:
        self._wire.outbox.close()  # an attempt that gives up now has not failed
        for kept in list(self._kept.values()):
            kept._cancel()
        self._threads.close()
        self._sender.close()
        self._client.close()

    def _forget(self, key: str) -> None:
        self._asked.pop(self._ids.pop(key, -1), None)
        if kept := self._kept.pop(key, None):
            kept._cancel()

    def _begin(self, message: Message) -> None:
        key, id = message["key"], message["id"]
        held = self._kept.pop(key, None) if message.get("attach") else None
        if held or key in self._kept:
            self._forget(key)
        begun = self._kept[key] = held or Attempt(message)
        self._asked[id], self._ids[key] = (key, begun), id
        begun._is_among_few = len(self._kept) <= _FEW_ATTEMPTS
        begun._attach(self._wire.outbox, id, self._copies.early_turn(message["early"]) if "early" in message else None)
        if held:
            return
        step = self._steps.get(begun._name)
        arguments = self._wire.inputs.find(message["ref"]) if message.get("ref") else message.get("input") or {}
        begun._raises = step._origin.raises if step else ()
        begun._scope = self._wire.scope.of_run(is_older_run=not message.get("defaults"))
        begun._non_retryable = step._options.get("retry", {}).get("nonRetryable", ()) if step else ()
        begun._seen = new_seen(self._wire.epoch)
        begun._sender = self._sender
        begun._client = self._client
        begun._code = step._code if step else None
        begun._retries_for_ever = not message.get("maxAttempts")
        if message.get("attach"):
            begun._fail(Failure("edri.outcome_unknown", "the worker no longer has the attempt", final=True))
        elif step is None:
            begun._fail(Failure("edri.not_found", f"step {begun._name} belongs to another App than its workflow"))
        elif arguments is None:
            lost = Failure("edri.not_found", f"the worker no longer has the input of step {begun._name}", final=True)
            begun._finish(f'"error":{to_json(encode_failure(lost))},"pause":true'.encode())
        elif step._code.is_async:
            self._spawn(begun, partial(step._call, arguments, begun._has_earlier_rules))
        else:
            try:
                self._threads.run(partial(contextvars.Context().run, self._call, begun, step, arguments))
            except RuntimeError as error:  # the process may have no more threads
                begun._fail(error)

    def _call(self, begun: Attempt, step: Step[..., Any], arguments: Message | str) -> None:
        _current.set(begun)
        run_of_step.set(begun.run)
        step_canceled.set(begun.canceled)
        set_scope(begun._scope)
        current_seen.set(begun._seen)
        function = partial(step._call, arguments, begun._has_earlier_rules)
        try:
            with begun._span():
                value = call_within(self._middleware, begun._work(), function) if self._middleware else function()
        except BaseException as error:  # noqa: BLE001
            return begun._fail(error)
        if inspect.isawaitable(value):  # a plain decorator around an async function
            return self._spawn(begun, lambda: value)
        begun._succeed(value)

    def _spawn(self, begun: Attempt, function: Callable[[], Any]) -> None:
        """Wakes the loop once for attempts that come together. Each wake-up is a system call, and yields the GIL."""
        self._unstarted.append((begun, function, contextvars.copy_context()))
        if not self._waking or self._wire.loop.is_closed():  # a closed loop raises, which ends the App
            self._waking = True
            self._wire.loop.call_soon_threadsafe(self._create_tasks)

    def _create_tasks(self) -> None:
        self._waking = False
        while self._unstarted:
            begun, function, context = self._unstarted.popleft()
            task = context.run(self._wire.loop.create_task, self._await(begun, function))
            if not task.done():  # the loop may start its tasks eagerly
                self._tasks[begun] = task

    async def _await(self, begun: Attempt, function: Callable[[], Any]) -> None:
        _current.set(begun)
        run_of_step.set(begun.run)
        step_canceled.set(begun.canceled)
        set_scope(begun._scope)
        current_seen.set(begun._seen)
        begun._task = asyncio.current_task()
        try:
            if begun.canceled.is_set():
                raise asyncio.CancelledError
            with begun._span():
                value = await (await_within(self._middleware, begun._work(), function) if self._middleware else function())
        except BaseException as error:  # noqa: BLE001
            return begun._fail(error)
        finally:
            self._tasks.pop(begun, None)
        begun._succeed(value)
