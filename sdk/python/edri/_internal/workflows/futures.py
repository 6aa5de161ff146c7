"""What workflow code waits for.

asyncio keeps futures in sets. So their hashes are numbers that are equal in each replay, on each version of Python.
"""

from __future__ import annotations

import asyncio
import math
from bisect import bisect_left
from collections.abc import Callable, Coroutine
from types import FrameType
from typing import TYPE_CHECKING, Any, Protocol, TypeVar

from ..._values import Message
from ..checks.options import checked
from ..runtime.interpreter import (
    Lines,
    cleanup_depth,
    frame_at,
    function_of,
    is_cleanup,
    joined_tasks,
    locals_of,
    module_of,
)
from ..values.duration import Seconds, in_seconds
from .cleanup import CHANGE, GRACE_MS
from .declared_errors import UNNAMED, Origin
from .mistakes import warn_of_missing_await
from .ready_waits import Watches
from .sync_code import block_on
from .turns import Command, TurnLoop

T = TypeVar("T")


class WaitTimeout(*{asyncio.TimeoutError: 0, TimeoutError: 0}):  # type: ignore[misc]
    """Has both bases, which are two classes before Python 3.11."""


class Stopping(Protocol):
    """Stops the tasks that a failed or canceled function leaves. See branches.py."""

    def spares(self, operation: Operation[Any]) -> bool: ...
    def cancel_orphans(self) -> None: ...


class TaskLoop(TurnLoop):
    """The state that the tasks and futures of a loop share."""

    def __init__(self) -> None:
        super().__init__()
        self.watches = Watches()
        self.timeout_depth = math.inf
        self.branched = False
        """It has had several tasks. Until then, operations need not look up their task."""
        self.stopping: Stopping | None = None
        self.owing: dict[Task[Any], object] = {}
        """Tasks whose cancel was absorbed by a step that succeeded or by cleanup code, with the wait in which that happened."""
        self.hashed = self.watched = 0
        self.awaited_children: set[int] = set()
        """The numbers of the children that code has waited for in this turn."""
        self.has_cancel = False
        """The run has the current rules, and its cancel has arrived. The code may not have got it yet."""
        self._canceled = False
        """The run's cancel was passed to its tasks."""

    def is_ahead_of_cancel(self) -> bool:
        """Reports whether the current code is no cleanup, and runs only because it has not waited since the run's cancel."""
        task = self.current_task()
        if task is None or (self._canceled and task not in self.owing):
            return False
        return not task._shielded and task._depth() == 0 and not task._is_cleanup()

    def current_task(self) -> Task[Any] | None:
        task: Any = asyncio.current_task(self)
        return task if type(task) is Task else None

    def pass_cancel_on(self, ended: Operation[Any] | Task[Any]) -> None:
        """Is called for an operation or a task that has ended although it was canceled."""
        task = ended._canceler
        if task is not None and task._fut_waiter is ended:
            self.owing[task] = ended

    def take_timeout_depth(self) -> float:
        """A timeout of 0 has no timer, and interrupts any code."""
        depth, self.timeout_depth = self.timeout_depth, math.inf
        return depth


if TYPE_CHECKING:

    class _Future(asyncio.Future[T], Coroutine[Any, Any, T]):
        """create_task takes a Future in a workflow, but its stubs want a coroutine."""

        def send(self, value: Any, /) -> Any: ...
        def throw(self, *error: Any) -> Any: ...

else:
    _Future = asyncio.Future


class Future(_Future[T]):
    """An asyncio.Future of a workflow. Await it, or call get in a workflow that is not async."""

    _loop: TaskLoop
    _number = 0
    _name = ""
    _limit_ms = math.inf
    """The time of the timer that ends it."""
    _awaited = True
    """It is false in the future of a step or a wait until code awaits that future."""

    def __bool__(self) -> bool:
        if not self._awaited:
            warn_of_missing_await("a future is always true", "; to test for a future, use `is not None`")
        return True

    def __str__(self) -> str:
        warn_of_missing_await("the code puts a future into a string")
        return repr(self)

    def __hash__(self) -> int:
        if not self._number:  # late, since the versions of asyncio create different numbers of private futures
            self._loop.hashed += 1
            self._number = self._loop.hashed
        return self._number

    @checked
    def get(self, timeout: Seconds | None = None) -> T:
        """Waits for the result. After the timeout it cancels the future, as asyncio.wait_for does."""
        return block_on(lambda: self if timeout is None else asyncio.wait_for(self, in_seconds(timeout)))

    # create_task returns the future itself, so it has these methods of tasks and coroutines.

    def get_name(self) -> str:
        """Returns the name of the future, as for an asyncio.Task."""
        return self._name

    def set_name(self, name: object) -> None:
        """Sets the name of the future, as for an asyncio.Task."""
        self._name = "" if name is None else str(name)

    def close(self) -> None:
        """Cancels the future."""
        self.cancel()


class Task(asyncio.Task[T]):
    """An asyncio.Task of a workflow."""

    _loop: TaskLoop
    _fut_waiter: asyncio.Future[Any] | None
    _canceler: Task[Any] | None = None
    """The task that was canceled while it waited for this task."""
    _cancels = 0
    _level: tuple[object, int] = None, 0
    """The last wait that was canceled, and how many cancels the task had before."""
    _depths: tuple[float, ...] = ()
    """For each cancel since then, the depth of cleanup code that it may interrupt. Ascending."""
    _gather: asyncio.Future[Any] | None = None
    """A canceled gather. The cancel is owed only if a branch's failure ends it instead."""
    _blocks = 0
    """How many blocks of without_cancel are open."""
    _creator: Task[Any] | None = None
    _created_at: Lines = ()
    _creates = False
    _group_depth = 0
    """The depth of cleanup code in which the task was added to its TaskGroup."""
    _shielded = False
    """It was created by asyncio.shield, or in without_cancel."""
    _stopped = False
    """It has got a cancel that no timeout or group takes back."""
    _lost_race = False
    """A wait for it has ended before it did."""

    def __init__(self, coroutine: Coroutine[Any, Any, T], loop: TaskLoop, number: int, **options: Any) -> None:
        self._number = number
        super().__init__(coroutine, loop=loop, **options)
        self._log_destroy_pending = False

    def __hash__(self) -> int:
        return self._number

    @checked
    def get(self, timeout: Seconds | None = None) -> T:
        """See Future.get."""
        return block_on(lambda: self if timeout is None else asyncio.wait_for(self, in_seconds(timeout)))

    def cancel(self, msg: Any = None) -> bool:
        """Asks the task to stop. msg is the message of its CancelledError."""
        if self._level[0] is not self._fut_waiter:
            self._level = self._fut_waiter, self._cancels
            self._depths = ()
        self._cancels += 1
        if self.done():
            return False
        depth = self._depth_of_cancel(frame_at(1))
        self._depths = tuple(sorted((*self._depths, depth)))
        if self._defers(depth):
            self._owe()
            return True
        return self._cancel(msg)

    def remove_done_callback(self, fn: Callable[[Any], object], /) -> int:
        self._lost_race = not self.done()
        return super().remove_done_callback(fn)

    def add_done_callback(self, fn: Callable[[Any], object], /, **options: Any) -> None:
        self._lost_race = False
        super().add_done_callback(fn, **options)

    def cancelling(self) -> int:
        """Leaves out cancels that wait for the end of cleanup code, so that a timeout in there raises TimeoutError."""
        if self._gather or self not in self._loop.owing or not (self._blocks or self._loop.would_adopt(CHANGE)):
            return self._cancels
        return self._cancels - bisect_left(self._depths, self._depth())

    def uncancel(self) -> int:
        """A timeout or a group takes its cancel back. Then the next wait is no longer owed that cancel."""
        self._loop.timing_out = False
        self._cancels = max(0, self._cancels - 1)
        self._depths = self._depths[:-1]
        if self._cancels <= self._level[1]:
            self._loop.owing.pop(self, None)
            self._gather = None
        return self.cancelling()

    def _depth(self) -> int:
        return cleanup_depth(self.get_coro(), self._blocks, not self._loop.is_older_run)

    def _depth_of_cancel(self, caller: FrameType) -> float:
        """A timeout or a group inside cleanup code may interrupt that code."""
        module = module_of(caller)
        if module in ("asyncio.timeouts", f"{__package__}.wait_for"):
            return self._loop.take_timeout_depth()
        if module == "asyncio.taskgroups" and function_of(caller) == "_on_task_done":
            return getattr(locals_of(caller).get("task"), "_group_depth", 0)
        self._stopped = True
        return 0

    def _defers(self, depth: float) -> bool:
        """Reports whether a new cancel is left to a later wait."""
        wait = self._fut_waiter
        has_result = isinstance(wait, Operation) and wait._works and wait.done() and not wait.cancelled()
        if (has_result or self is self._loop.current_task()) and self._loop.adopts(CHANGE):
            return True  # asyncio would drop the result, or cancel the next wait even in cleanup code
        return self._depth() > depth and (self._blocks > 0 or (self._goes_on_soon() and self._loop.adopts(CHANGE)))

    def _is_cleanup(self) -> bool:
        any_raise = not self._loop.is_older_run
        return is_cleanup(self._created_at, any_raise) or (self._creator is not None and self._creator._is_cleanup())

    def _goes_on_soon(self) -> bool:
        return _ends_soon(self._fut_waiter) or any(map(_ends_soon, joined_tasks(self.get_coro())))

    def _is_protected(self, depth: float) -> bool:
        return self._depth() > depth and (self._blocks > 0 or self._loop.adopts(CHANGE))

    def _owe(self) -> None:
        """Leaves the cancel to the next wait."""
        self._loop.owing[self] = self._fut_waiter
        self._gather = None
        self._level = self._fut_waiter, self._level[1]

    def _is_owed(self) -> bool:
        """Is called once, after the wait that has absorbed a cancel."""
        gather, self._gather = self._gather, None
        return not gather or (not isinstance(gather.exception(), asyncio.CancelledError) and self._loop.adopts(CHANGE))

    def _cancel_as_owed(self) -> None:
        depths, wait = self._depths or (0,), self._fut_waiter
        if self._is_protected(depths[0]):
            self._owe()
        if not self._is_protected(depths[-1]) and not (isinstance(wait, Operation) and wait._withdraw()):
            self._cancel()

    def _cancel(self, msg: Any = None) -> bool:
        if isinstance(self._fut_waiter, (Task, Operation)):
            self._fut_waiter._canceler = self
        elif hasattr(self._fut_waiter, "_children") and self not in self._loop.owing:
            self._gather = self._loop.owing[self] = self._fut_waiter
        self._level = self._fut_waiter, self._level[1]
        return super().cancel(msg)


def _ends_soon(wait: object) -> bool:
    """Reports whether a wait is for steps, requests, children or short timers, also through tasks of cleanup code."""
    if isinstance(wait, Task):  # an older task may be the run's endless main work
        return wait._is_cleanup() and wait._goes_on_soon()
    if isinstance(wait, Future):
        return wait._limit_ms <= GRACE_MS or (isinstance(wait, Operation) and wait._works)
    return any(map(_ends_soon, getattr(wait, "_children", ())))  # of gather


class Operation(Future[T]):
    """A step, timer, request, event or child. A step or a child reports its end, also after a cancel."""

    _canceler: Task[Any] | None = None
    _works = True
    """It is no timer, and no wait for an event."""
    _on_close = ""
    """The close policy of a child. It is empty for other operations."""
    _awaited = False
    _lost_race = False

    def __init__(
        self, loop: TaskLoop, command: Command, decode: Callable[[Any], T], reports: bool = False, origin: Origin = UNNAMED
    ) -> None:
        super().__init__(loop=loop)
        self._origin = origin
        self._decode, self._reports, self._asked = decode, reports, False
        self._creator = loop.current_task() if loop.branched else None
        self._shielded = self._creator is not None and (self._creator._blocks > 0 or self._creator._shielded)
        self._ahead_of_cancel = loop.has_cancel and loop.is_ahead_of_cancel()
        if type(command) is dict:
            self._works = command["op"] not in ("timer", "event", "grace")
            if command["op"] == "timer":
                self._limit_ms = command["ms"]
            elif command["op"] == "child":
                self._on_close = command.get("onClose") or ("terminate" if loop.is_older_run else "default")
        self._number = loop.begin(command, self._settle)

    def cancel(self, msg: Any = None) -> bool:
        if self.done():
            return False
        if self._loop.stopping and self._loop.stopping.spares(self):
            return True
        if not self._asked or (self._loop.timing_out and self._loop.rules):  # a timeout also limits a canceled step
            self._loop.cancel_operation(self._number, forget=not self._reports)
            self._asked = True
        return self._reports or super().cancel(msg)

    def add_done_callback(self, fn: Callable[[Any], object], /, **options: Any) -> None:
        self._lost_race = False
        self._awaited = True
        if self._on_close:
            self._loop.awaited_children.add(self._number)
        super().add_done_callback(fn, **options)

    def remove_done_callback(self, fn: Callable[[Any], object], /) -> int:
        self._lost_race = not self.done()
        return super().remove_done_callback(fn)

    def _withdraw(self) -> bool:
        """Cancels the operation if the host has not heard of it."""
        return self._loop.withdraw(self._number) and super().cancel()

    def _settle(self, news: Message) -> None:
        error = news.get("error")
        if self._asked and error and error["type"] == "edri.canceled":
            super().cancel()
            return
        if self._canceler is not None:
            self._loop.pass_cancel_on(self)
        try:
            if error:
                raise self._origin.exception(error, self._loop)
            self.set_result(self._decode(news.get("value")))
        except Exception as failure:  # noqa: BLE001
            self.set_exception(failure)


class Sending(Operation[T]):
    """A start, a signal or a delayed event. Nothing takes it back, so a cancel reaches the next wait."""

    def cancel(self, msg: Any = None) -> bool:
        return not self.done()
