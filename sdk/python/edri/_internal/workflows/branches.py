"""Stops the tasks that a failed or canceled function leaves. docs/internals/host-commands.md has the rules."""

from __future__ import annotations

import asyncio
from typing import Any, Literal

from .cleanup import CHANGE, GRACE_MS
from .futures import Operation, Task
from .loop import Loop
from .settle_open_work import stop_open_work
from .waits import Watch


class Branches:
    """Belongs to the task that ends the run."""

    def __init__(self, loop: Loop, run_canceled: bool) -> None:
        self._loop, self._run_canceled = loop, run_canceled
        self._own = asyncio.current_task(loop)
        self._before = loop._seq
        self._grace: Operation[None] | None = None
        self._spared: dict[Operation[Any], None] = {}

    async def stop(self, *, failed: bool = True) -> None:
        """Cancels the other tasks and then the work that they leave, and waits for their cleanup."""
        await self._stop_tasks()
        await stop_open_work(self._loop, failed=failed, run_canceled=self._run_canceled)

    async def _stop_tasks(self) -> None:
        loop = self._loop
        if not any(map(self._is_branch, loop._tasks)) or not loop.adopts(CHANGE):
            return
        loop.stopping = self
        self.cancel_orphans()
        await Watch(loop, lambda: self._activity() != "work", lambda: None, None)
        if self._activity() == "wait" and not self._grace:
            self._grace = Operation(loop, {"op": "timer", "ms": GRACE_MS}, lambda _: None)
        await Watch(loop, lambda: self._activity() == "done", lambda: None, None)
        loop.stopping = None

    def cancel_orphans(self) -> None:
        """Cancels the tasks whose creators have ended. A creator may need its tasks for its cleanup."""
        for task in list(self._loop._tasks):
            if self._is_branch(task) and not self._is_branch(task._creator) and not task._shielded and not task._stopped:
                task.cancel()

    def spares(self, operation: Operation[Any]) -> bool:
        """Reports whether a child is left to its close policy."""
        policies = ("abandon",) if self._run_canceled else ("abandon", "terminate")
        if operation._on_close in policies and operation._number <= self._before:
            self._spared[operation] = None
        return operation in self._spared

    def release(self) -> bool:
        """Ends the waits for spared children, and reports whether there were any."""
        spared = [child for child in self._spared if not child.done()]
        for child in spared:
            del self._loop.operations[child._number]
            asyncio.Future.cancel(child)
        return bool(spared)

    def _is_branch(self, task: Task[Any] | None) -> bool:
        return task is not None and task is not self._own and not task.done()

    def _activity(self) -> Literal["work", "wait", "done"]:
        if not any(map(self._is_branch, self._loop._tasks)):
            return "done"
        waits = False
        for seq, settle in self._loop.operations.items():
            begun: Any = getattr(settle, "__self__", None)
            if not isinstance(begun, Operation):  # a timer of asyncio
                waits = waits or self._is_branch(begun.sleeper)
            elif begun._asked:
                return "work"
            elif self._is_branch(begun._creator) and begun not in self._spared and begun._on_close != "abandon":
                if begun._works and not (begun._on_close and seq <= self._before):
                    return "work"
                waits = True
        return "wait" if waits and not (self._grace and self._grace.done()) else "done"
