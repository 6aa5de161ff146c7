"""One execution of a run's code: it plays the host's turns, and answers its looks."""

from __future__ import annotations

import asyncio
import inspect
import random
import traceback
from asyncio.events import _set_running_loop
from bisect import bisect_right
from collections import deque
from collections.abc import Callable, Mapping
from functools import cached_property, partial
from itertools import accumulate
from types import CoroutineType
from typing import Any

from ..._errors import Failure
from ..._transport import logger
from ..._values import Message
from ..checks.options import checked
from ..host.app_parts import Wire
from ..host.kept_inputs import KeptInput
from ..operations.failures import EXPECTED, MAX_VALUE_BYTES, InvalidSignal, describe, encode_code_failure, leaves
from ..runtime.interpreter import is_unfinished
from ..runtime.interpreter_bytecode import place_of_function
from ..runtime.user_lines import place_of_error, with_place
from ..values.corrections_stored import MARK
from ..values.encode import encode_input, encode_public, to_json
from ..values.pydantic_unset import keeping_unset
from .branches import Branches
from .cleanup import CHANGE
from .definitions import Step, Workflow, present
from .futures import Task
from .generators import CLOSES, log_skipped_cleanup
from .guard import guard_thread, unguard_thread
from .large_inputs import LARGE_INPUTS
from .loop import Loop
from .mistakes import check_raised
from .settle_open_work import (
    await_compensation,
    await_open_work,
    cancel_late_work,
    has_children_to_cancel,
    has_late_work,
    has_owed_work,
)
from .sync_code import call_on_thread
from .turns import Command, Dropped
from .unfinished import FAILED, OWED, Unfinished
from .user_function import Function

_MAX_LINE_BYTES = 2 * MAX_VALUE_BYTES
_MAX_LINE_COMMANDS = 10_000


@checked
class ContinueAsNew(BaseException):
    """Raise it to end the run, and start the next run with the same id, this input and an empty history.

    The next run gets the memo, the attributes and the signals that were not received.
    It does not get the compensations, so a later failure or cancel does not undo the steps of this run.

    version selects the version of the workflow for the next run.
    """

    def __init__(self, input: Any = None, *, version: int | None = None) -> None:
        super().__init__(input)
        if type(self) is ContinueAsNew:
            check_raised("ContinueAsNew")
        self.input, self.version = input, version


class Copy(Loop):
    def __init__(self, number: int, workflow: Workflow[Any, Any], start: Message, wire: Wire) -> None:
        super().__init__()
        self.number, self.workflow, self.start = number, workflow, start
        self.rules = start.get("rules", 0)
        self.is_older_run = not start.get("defaults")
        self.scope = wire.scope.of_run(is_older_run=self.is_older_run)
        self.inputs = wire.inputs
        self.records_inputs = bool(workflow._hello.get("recordInputs"))
        self.kept_inputs: dict[int, KeptInput] = {}
        """The large inputs of the open steps, by the numbers of the operations."""
        self.unwanted = False
        """The host has dropped the copy, so its waiting turns are skipped."""
        self.received = 0
        """How many turns, looks and drops the copy has got."""
        self.mailbox: dict[str, deque[Any]] = {}
        self.delivered: dict[str, int] = {}
        """How many signals of each name have reached the mailbox."""
        self.versions: dict[str, int] = {}
        self.values_mark = 0
        self.compensations: list[tuple[str, Callable[[], Any]]] = []
        self.unfinished = Unfinished()
        self._timed_out = False
        self._returned = False
        """The function has succeeded. Its tasks then get no signals, which the result or the next run would miss."""
        self._main: Task[None] | None = None
        self._closing: list[Task[None]] = []
        self.queries: dict[str, Function] = {}
        self.updates: dict[str, tuple[Function, Function | None]] = {}
        self.updating: dict[str, Task[None]] = {}
        # All tasks of the process are in one set, so their hashes must differ between runs.
        self.spawned = int(start.get("seed", 0)) % (1 << 30) << 16
        if start.get("trace"):
            self.trace = self.place() or workflow.name

    @cached_property
    def random(self) -> random.Random:
        return random.Random(int(self.start.get("seed", 0)))

    def adopts_from_level(self, level: int, change: str) -> bool:
        """Is like adopts. Below the feature level, an earlier release may yet replay the run, and it would not know the mark."""
        may_mark = self.start.get("feature", 0) >= level or bool(self.turn.get("replay"))
        return may_mark and self.adopts(change)

    def place(self) -> str:
        return place_of_function(inspect.unwrap(self.workflow.function))

    def is_replaying(self) -> bool:
        return self.dropped or (self.commands is not None and bool(self.turn.get("replay")))

    def play(self, turn: Message) -> bytes:
        """Gives the code the news one at a time, so that the history decides each race. Returns the answer."""
        self.begin_turn(turn)
        try:
            late = self._take_signals(turn["signals"]) if "signals" in turn else None
            if "start" in turn:
                self._main = self.create_task(self._run())
            all_news = turn.get("news", ())
            if all_news and "cancel" in all_news[-1]:  # the host sends it last
                self.has_cancel = not self.is_older_run
            guard_thread()  # so far, no code of the workflow has run
            if self.ready or self.watches.due or self.watches.idle:
                self.run_until_waiting()
                if self.generators.looped:
                    self._run_left_generators()
            for news in all_news:
                if not self.ended:
                    self._give(news)
                    while late and late[0]["after"] == news.get("seq"):
                        self._deliver(late.popleft())
                    self.run_until_waiting()
                    if self.generators.looped:
                        self._run_left_generators()
            if self.failed:
                self._report_lost_bugs()
        except BaseException as error:  # noqa: BLE001 - of a callback
            self._crash_by(error)
        if "marks" in turn and MARK in turn["marks"]:  # new code may not have asked for it
            self.values_mark = turn["marks"][MARK]
        if "marks" in turn and LARGE_INPUTS in turn["marks"]:
            self._adopted[LARGE_INPUTS] = True
        commands, self.commands = self.commands or [], None
        unguard_thread()
        return self._answer(commands)

    def look(self, look: Message, steps: Mapping[str, Step[..., Any]]) -> bytes:
        try:
            answer = b'"value":' + to_json(self._ask(look["kind"], look["name"], look.get("input"), steps)).encode()
            if len(answer) > MAX_VALUE_BYTES:
                raise Failure("edri.too_large", f"an answer of {len(answer)} bytes exceeds 1 MiB")
        except BaseException as error:  # noqa: BLE001
            answer = b'"error":' + to_json(encode_code_failure(error)).encode()
        return b'{"did":{"copy":%d,%b}}\n' % (self.number, answer)

    async def call(self, function: Callable[..., Any], /, *args: Any, **kwargs: Any) -> Any:
        """Calls workflow code. In a workflow that is not async, a plain function gets a thread, so it can wait."""
        if self.workflow._code.is_async or isinstance(function, Step) or inspect.iscoroutinefunction(function):
            value = function(*args, **kwargs)
        else:
            value = await call_on_thread(self, self._prepare_thread, partial(function, *args, **kwargs))
        return await value if type(value) is CoroutineType or inspect.isawaitable(value) else value

    def unwind(self) -> None:
        super().unwind()
        self.kept_inputs.clear()
        self._main = None  # it refers to the copy, and only the collector could free that cycle

    def _run_left_generators(self) -> None:
        while self.generators.looped and self.is_playing() and self._close_left_generators():
            self.run_until_waiting()

    def _close_left_generators(self) -> bool:
        """Gives each a task, as asyncio does. Reports whether there were any."""
        left = self.generators.take_left()
        if not left or not self._may_close_generators():
            return False
        self._closing = [task for task in self._closing if not task.done()]
        for generator in left:
            self._closing.append(self.create_task(self._close(generator)))
            self._closing[-1]._shielded = True
        return True

    def _has_generators(self) -> bool:
        """Reports whether the end of the run must wait for generators."""
        if not self.generators.looped and not self.generators.others and not self._closing:
            return False
        return bool(self._closing or self.generators.first_unused(self.current_task())) and self._may_close_generators()

    def _may_close_generators(self) -> bool:
        """Call it only if a generator needs closing. It logs if the run's history does not allow that."""
        if self.adopts(CLOSES):
            return True
        if self.is_playing():
            log_skipped_cleanup(self.start["workflow"])
        return False

    async def _close_generators(self) -> None:
        while self.is_playing() and self._has_generators():
            if self._closing:
                await self._closing.pop()
            else:
                await self._close(self.generators.first_unused(self.current_task()))

    async def _close(self, generator: Any) -> None:
        try:
            await generator.aclose()
        except BaseException as error:
            if self.dropped or isinstance(error, Dropped):
                raise
            if not self.is_replaying():  # asyncio.run only logs it too
                logger.warning("run %s: closing the generator %s failed", self.start["id"], generator.__name__, exc_info=error)
        if is_unfinished(generator):
            self.generators.unclosable.add(generator)

    def _prepare_thread(self) -> None:
        _set_running_loop(self)
        guard_thread()

    def _take_signals(self, signals: list[Message]) -> deque[Message]:
        """Returns the signals that came after a timer of the turn, and delivers the others."""
        late: deque[Message] = deque()
        for signal in signals:
            if "after" in signal:
                late.append(signal)
            else:
                self._deliver(signal)
        return late

    def _deliver(self, signal: Message) -> None:
        if self._returned:
            return
        self.mailbox.setdefault(signal["name"], deque()).append(signal.get("input"))
        self.delivered[signal["name"]] = self.delivered.get(signal["name"], 0) + 1
        self.watches.offer(signal["name"])

    def _give(self, news: Message) -> None:
        if "seq" in news:
            if self.kept_inputs:
                self.kept_inputs.pop(news["seq"], None)
            if settle := self.operations.pop(news["seq"], None):
                settle(news)
                if "error" in news:
                    self.unfinished.operation_failed(getattr(settle, "__self__", None))
        elif "update" in news:
            self.updating[news["update"]["id"]] = self.create_task(self._update(news["update"]))
        elif "cancel" in news:
            self._canceled = True
            self._timed_out = news["cancel"].get("timedOut", False)
            for task in filter(None, [self._main, *self.updating.values()]):
                task.cancel()

    async def _run(self) -> None:
        code = self.workflow._code
        try:
            arguments = code.arguments(self.start.get("input"), "input of workflow " + self.workflow.name)
            result = self.workflow._encode_result(await self.call(code.call, *arguments))
            if self.has_cancel and has_late_work(self):
                self.refuse(
                    "the run is canceled, but its function calls a step or a child and returns without waiting: "
                    "await the call, or make it inside flow.without_cancel() if it must run anyway"
                )
            undoable = ',"undoable":true' if self.compensations else ""
            self._finish(f'{{"op":"return","value":{result}{undoable}}}')
        except BaseException as error:
            if self.dropped:
                raise
            try:
                if isinstance(first := leaves(error)[0], ContinueAsNew):
                    same = first.version in (None, self.workflow.version)
                    value = encode_input(self.workflow if same else "", first.input)
                    fields = present(version=first.version, undoable=bool(self.compensations) or None)
                    self._finish({"op": "continue", "value": value, **fields}, ends_canceled=self.has_cancel)
                elif self._is_failure(error):
                    self.create_task(self._fail(first))  # a task of its own, which no cancel reaches
            except Exception as unsent:  # noqa: BLE001
                self._crash_by(unsent)

    def _finish(self, command: Command, *, ends_canceled: bool = False) -> None:
        """Ends a run whose function has not failed. If it was canceled, its other tasks clean up first."""
        canceled = self._canceled or ends_canceled
        has_tasks = len(self._tasks) > 1
        stops = canceled and (self.adopts(CHANGE) if has_tasks else has_children_to_cancel(self))
        settles = not self.is_older_run

        async def after_cleanup() -> None:
            if ends_canceled:
                cancel_late_work(self)
            if stops and not self._timed_out:
                await Branches(self, canceled).stop(failed=False)
            await self._close_generators()
            if settles and not self._timed_out:
                self._returned = True
                self.mailbox.clear()
                await await_open_work(self, lambda: self._timed_out)
            if self._timed_out:
                await self._fail(Failure("edri.canceled", "the run took longer than it may"))
            else:
                self.end(command)

        if stops or self._has_generators() or self._timed_out or (settles and (has_tasks or has_owed_work(self))):
            self.create_task(after_cleanup()).add_done_callback(Task.result)  # an error pauses the run
        else:
            self.end(command)

    async def _fail(self, failure: BaseException) -> None:
        error, failed = encode_code_failure(failure), []
        branches, undoing = Branches(self, self._canceled), False
        await branches.stop()
        await self._close_generators()
        while (self.compensations and (not undoing or self.adopts(CHANGE))) or branches.release():
            undo, self.compensations = self.compensations[::-1], []
            if undo and not undoing:
                self.do({"op": "undo"})
                undoing = True
            for name, compensation in undo:
                before = self._seq
                try:
                    await compensation()
                except BaseException as raised:  # noqa: BLE001
                    if not self._is_failure(raised):
                        return
                    failed.append(describe(leaves(raised)[0]))
                    self.unfinished.add(FAILED, name, 1)
                await await_compensation(self, before)
                self.unfinished.add(OWED, name, -1)
            await branches.stop()
            await self._close_generators()
        if failed:
            error["message"] += "; compensation: " + "\n".join(failed)
        self.end({"op": "fail", "error": error})

    async def _update(self, update: Message) -> None:
        try:
            handler, _ = _handler(self.updates, "update", update["name"])
            arguments = handler.arguments(update.get("input"), "input of update " + update["name"])
            result = await self.call(handler.call, *arguments)
            answer = keeping_unset(encode_public, result, handler.result_type, "result of update " + update["name"])
            self.do({"op": "answer", "id": update["id"], "value": answer})
        except BaseException as error:  # noqa: BLE001
            if self.stopping and not self._canceled and isinstance(error, asyncio.CancelledError):
                return  # the run's end answers it
            if self._is_failure(error):
                self.do({"op": "answer", "id": update["id"], "error": encode_code_failure(leaves(error)[0])})
        finally:
            self.updating.pop(update["id"], None)

    def _ask(self, kind: str, name: str, value: Any, steps: Mapping[str, Step[..., Any]]) -> Any:
        what = f"input of {kind} {name}"
        if kind == "query":
            query = _handler(self.queries, kind, name)
            result = query.call(*query.arguments(value, what))
            return keeping_unset(encode_public, result, query.result_type, "result of query " + name)
        if kind == "update":
            handler, validate = _handler(self.updates, kind, name)
            arguments = handler.arguments(value, what)
            if validate and validate.call(*arguments[: len(validate.signature.parameters)]) is False:
                raise Failure("edri.invalid", f"the validator of update {name} returned False", final=True)
        elif name in steps:
            steps[name]._result(value)
        return None

    def _is_failure(self, error: BaseException) -> bool:
        """Reports whether an exception is an ordinary failure. Any other exception pauses the run."""
        for leaf in leaves(error):
            if isinstance(leaf, InvalidSignal) or not isinstance(leaf, EXPECTED):
                self._crash_by(leaf)
                return False
        return True

    def _report_lost_bugs(self) -> None:
        """A bug in a task that nobody awaits would leave the run waiting, without a reason."""
        failed, self.failed = self.failed, []
        for task in failed:
            if task._log_traceback and (error := task._exception) is not None:  # it must stay unread
                self.unfinished.task_failed(task)
                self._is_failure(error)

    def _crash_by(self, error: BaseException) -> None:
        if isinstance(error, Dropped):
            return
        text = f"{type(error).__name__}: {describe(error)}"
        if isinstance(error, ContinueAsNew):
            text = "only the workflow's function can raise ContinueAsNew"
        stack = "".join(traceback.format_exception(type(error), error, error.__traceback__))
        signal = error.signal if isinstance(error, InvalidSignal) else ""
        self.crash(with_place(place_of_error(error) or self.place(), text), stack, signal)

    def _answer(self, commands: list[bytes]) -> bytes:
        lines, joined = [], b",".join(commands)
        sent = sent_bytes = 0
        while len(joined) - sent_bytes > _MAX_LINE_BYTES or len(commands) - sent > _MAX_LINE_COMMANDS:
            sizes = accumulate(map(len, commands[sent : sent + _MAX_LINE_COMMANDS]))
            fitting = bisect_right(list(sizes), MAX_VALUE_BYTES)
            part = b",".join(commands[sent : sent + fitting])
            lines.append(b'{"did":{"copy":%d,"more":true,"do":[%b]}}\n' % (self.number, part))
            sent += fitting
            sent_bytes += len(part) + 1
        awaits = b""
        if (self.watches.idle or self.watches.due) and not self.ended and (names := self.watches.awaited_signals()):
            awaits = b',"awaits":' + to_json([describe(name) for name in names[:20]]).encode()
        reports = b""
        if self.undecoded:
            reports = b',"undecoded":' + to_json(self.undecoded).encode()
            self.undecoded = []
        if changes := self.unfinished.take(self.awaited_children):
            reports += b',"unfinished":' + to_json(changes).encode()
        last = b'{"did":{"copy":%d,"do":[%b]%b%b}}\n' % (self.number, joined[sent_bytes:], awaits, reports)
        return b"".join([*lines, last]) if lines else last


def _handler(handlers: Mapping[str, Any], kind: str, name: str) -> Any:
    if name not in handlers:
        has = "it has: " + ", ".join(sorted(handlers)) if handlers else "it has none"
        raise Failure("edri.not_found", f'the run has no {kind} "{name}"; {has}')
    return handlers[name]
