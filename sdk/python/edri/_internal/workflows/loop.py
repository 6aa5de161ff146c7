"""An event loop without clock, sockets or threads. The same inputs give the same commands, on each version of Python.

Histories depend on the order in which it runs callbacks. Never change that order.
"""

from __future__ import annotations

import asyncio
import contextvars
import logging
import math
import sys
from asyncio.events import _get_running_loop
from collections.abc import Callable
from typing import TYPE_CHECKING, Any, NoReturn, cast

from ..._values import Message
from ..operations.failures import decode_failure
from ..runtime.interpreter import asyncio_callers, calling_lines, frame_at, is_call_of, locals_of, module_of
from ..runtime.outside_workflow import outside_workflow
from ..runtime.user_lines import place_of_frame, with_place
from .futures import Future, Task, TaskLoop
from .generators import Generators
from .turns import Dropped
from .wait_for import Waiter, is_timeout
from .waits import Watch

_OLD_WAIT_FOR = sys.version_info < (3, 12)
# Code that catches Dropped gets it again, this often.
_MAX_THROWS = 100


def running_loop(what: str, advice: str = "") -> Loop:
    loop = _get_running_loop()
    if not isinstance(loop, Loop):
        raise RuntimeError(f"{what} works only in a workflow{advice}")  # noqa: TRY004
    return loop


class _Handle:
    __slots__ = ("args", "callback", "context")

    def __init__(self, callback: Callable[..., Any], args: tuple[Any, ...], context: contextvars.Context | None) -> None:
        self.callback: Callable[..., Any] | None = callback
        self.args, self.context = args, contextvars.copy_context() if context is None else context

    def cancel(self) -> None:
        self.callback = None

    def cancelled(self) -> bool:
        return self.callback is None


class _Timer(_Handle):
    __slots__ = ("depth", "loop", "seq", "sleeper")

    loop: Loop
    seq: int
    depth: float
    """Of a timeout: the depth of cleanup code in which it was set."""
    sleeper: Task[Any] | None
    """Of another timer: the task that has set it."""

    def cancel(self) -> None:
        self.callback = None
        if self.seq in self.loop.operations:
            self.loop.cancel_operation(self.seq, forget=True)

    def settle(self, news: Message) -> None:
        if "error" not in news:
            if self.callback and self.args and isinstance(self.args[0], Watch):
                self.args[0]._timer_fired(self)
            self.loop.timing_out = is_timeout(self.callback)
            self.loop.timeout_depth = self.depth
            self.loop.ready.append(self)
        elif self.args and isinstance(self.args[0], Future) and not isinstance(self.args[0], Waiter):  # of sleep, wait or a Watch
            self.args[0].set_exception(decode_failure(news["error"]))
        else:
            raise RuntimeError(f"a timer cannot be set: {decode_failure(news['error'])}")


class Loop(TaskLoop):
    def __init__(self) -> None:
        super().__init__()
        self.ready: list[_Handle] = []
        self.generators = Generators()
        self.failed: list[Task[Any]] = []
        self.spawned = 0
        self._tasks: dict[Task[Any], None] = {}

    # Running the code

    def run_until_waiting(self) -> None:
        """Runs the ready callbacks. Then it ends the oldest wait whose condition holds, and begins again."""
        self._drain()
        if self.watches.idle:
            self.note("peek")
        while self.watches.due and self.is_playing() and self.watches.end_oldest():
            self._drain()
        self.timing_out = False

    def _drain(self) -> None:
        """Goes depth first. So the order does not depend on how many callbacks a version of asyncio needs."""
        stack: list[_Handle] = []
        while (self.ready or stack) and not self.ended and not self.dropped:
            stack += self.ready[::-1]
            self.ready = []
            handle = stack.pop()
            if handle.callback is not None:
                handle.context.run(handle.callback, *handle.args)
            while self.owing and self._cancel_next_wait():
                pass

    def _cancel_next_wait(self) -> bool:
        for task, wait in self.owing.items():
            if task.done() or task._fut_waiter is not wait:
                del self.owing[task]
                if not task._is_owed():
                    return True
                if task.done():
                    if not task.cancelled():
                        self.pass_cancel_on(task)
                else:
                    task._cancel_as_owed()
                return True
        return False

    def has_open_code(self) -> bool:
        """Reports whether unwind may run code of the workflow."""
        return bool(self.generators.looped or self.generators.others) or not all(map(Task.done, self._tasks))

    def unwind(self) -> None:
        """Ends all code here and now. The collector would run `finally` blocks inside another run."""
        self.dropped = True
        for task in list(self._tasks):
            if task.done():
                continue
            coroutine: Any = task.get_coro()
            for _ in range(_MAX_THROWS):
                try:
                    coroutine.throw(Dropped())
                except BaseException:  # noqa: BLE001
                    break
        self.generators.unwind()
        self.watches.clear()
        for part in (self._tasks, self.operations, self.owing, self.ready):
            part.clear()

    # What asyncio needs

    def call_soon(self, callback: Callable[..., Any], *args: Any, context: Any = None) -> Any:  # type: ignore[override]
        handle = _Handle(callback, args, context)
        self.ready.append(handle)
        return handle

    def call_later(self, delay: float, callback: Callable[..., Any], *args: Any, context: Any = None) -> Any:  # type: ignore[override]
        timer = _Timer(Waiter.expire if args and isinstance(args[0], Waiter) else callback, args, context)
        timer.loop, timer.seq = self, 0
        timer.depth, timer.sleeper = math.inf, self.current_task()
        if timer.sleeper and is_timeout(timer.callback):
            timer.depth, timer.sleeper = timer.sleeper._depth(), None
        elif args and isinstance(args[0], Future):
            args[0]._limit_ms = round(delay, 5) * 1000
        if delay != math.inf:
            self.check_duration(delay * 1000)
            # Whole milliseconds: call_at gets a sum of floats, which has lost finer digits.
            timer.seq = self.begin({"op": "timer", "ms": max(0, round(round(delay, 5) * 1000))}, timer.settle)
        return timer

    def call_at(self, when: float, callback: Callable[..., Any], *args: Any, context: Any = None) -> Any:  # type: ignore[override]
        return self.call_later(when - self.time(), callback, *args, context=context)

    def time(self) -> float:
        if _OLD_WAIT_FOR or "wait_for" not in asyncio_callers(Loop.call_at):  # wait_for only sets a timer
            self.note("clock")
        return cast(float, self.turn["now"] / 1000)

    def create_future(self) -> Future[Any]:
        self.check_playing()
        if _OLD_WAIT_FOR and is_call_of(caller := frame_at(1), asyncio.tasks.wait_for):
            waiter = Waiter(loop=self)
            waiter.caller = caller
            return waiter
        return Future(loop=self)

    def create_task(self, coro: Any, **options: Any) -> Task[Any]:
        callers = asyncio_callers(Loop.call_at)
        if self.commands is None or self.dropped or "wait" in callers or "as_completed" in callers:
            coro.close()
            self.check_playing()
            raise TypeError("asyncio would start these coroutines in a random order: wrap each in asyncio.create_task")
        if "wait_for" in callers and (waiter := locals_of(callers["wait_for"]).get("waiter")):
            waiter.coroutine = coro
            return cast("Task[Any]", Future(loop=self))
        creator = None
        if self._tasks:
            self.branched = True
            creator = self.current_task()
        task = self._as_task(coro, options) if isinstance(coro, (Future, Task)) else self._new_task(coro, options)
        if creator:
            creator._creates = True
            task._creator, task._shielded = creator, creator._blocks > 0 or "shield" in callers
            task._created_at = calling_lines(creator.get_coro())
            if "create_task" in callers and module_of(callers["create_task"]) == "asyncio.taskgroups":
                task._group_depth = creator._depth()
        return task

    def _as_task(self, future: Future[Any] | Task[Any], options: Message) -> Task[Any]:
        """A step or a wait has begun already. A task around it would lose its result at an early cancel."""
        if options.get("name") is not None:
            future.set_name(options["name"])
        if not getattr(future, "_on_close", ""):  # a child would count as awaited
            future.add_done_callback(lambda _: None)  # a Watch ends only while it is awaited
        return cast("Task[Any]", future)

    def _new_task(self, coro: Any, options: Message) -> Task[Any]:
        self.spawned += 1
        options = {name: options[name] for name in ("name", "context") if options.get(name) is not None}
        task: Task[Any] = Task(coro, self, self.spawned, **options)
        self._tasks[task] = None
        task.add_done_callback(self._task_ended)
        return task

    def _task_ended(self, task: Task[Any]) -> None:
        self._tasks.pop(task, None)
        task._creator = None
        if self.stopping and task._creates:
            self.stopping.cancel_orphans()
        if task._log_traceback:
            self.failed.append(task)

    def get_debug(self) -> bool:
        return False

    def is_running(self) -> bool:
        return True

    def is_closed(self) -> bool:
        return False

    def call_exception_handler(self, context: dict[str, Any]) -> None:
        """Is called by the collector, at no fixed point. Copy looks at failed tasks after each turn instead."""

    def _refuse(self, *_: Any, **__: Any) -> NoReturn:
        message = "a workflow cannot use threads, processes or sockets: do that in a step"
        # A library may catch the error. For example, an agent only tells its model that the tool has failed.
        outside_workflow(logging.getLogger("edri").error, "%s", with_place(place_of_frame(frame_at()), message))
        raise RuntimeError(message)

    if not TYPE_CHECKING:
        run_in_executor = call_soon_threadsafe = getaddrinfo = create_connection = sock_connect = _refuse
        create_unix_connection = create_server = subprocess_exec = subprocess_shell = add_reader = _refuse
