"""Settles the steps, requests and children that are open when a run ends. docs/internals/host-commands.md has the rules."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import Any

from .cleanup import CHANGE
from .futures import Operation, Task
from .loop import Loop
from .waits import Watch

_ENDINGS = "edri.endings"


def has_owed_work(loop: Loop, after: int = 0) -> bool:
    """Reports whether the code still wants any open work with a number above after to be done."""
    return any(
        work._number > after and work._on_close in ("", "default") and not work._asked and not _has_lost(work)
        for work in _open_work(loop)
    )


def has_children_to_cancel(loop: Loop) -> bool:
    """Reports whether a canceled run must cancel children that its end would terminate."""
    return any(map(_is_awaited_and_terminated, _open_work(loop))) and _adopts_endings(loop)


def has_late_work(loop: Loop) -> bool:
    """Reports whether the code has called a step or a child after the run's cancel had arrived, and has not awaited it."""
    return any(
        work._ahead_of_cancel and work._reports and work._on_close in ("", "default") and not work._awaited and not work._asked
        for work in _open_work(loop)
    )


def cancel_late_work(loop: Loop) -> None:
    """Cancels the work that the code has called after the run's cancel had arrived, apart from cleanup."""
    for work in list(_open_work(loop)):
        if work._ahead_of_cancel and work._on_close in ("", "default"):
            work.cancel()


async def await_open_work(loop: Loop, is_called_off: Callable[[], bool]) -> None:
    """Waits for the owed work of a function that has succeeded, for at most the grace period."""
    await _when_all_wait(loop, lambda: True)
    if has_owed_work(loop):
        grace: Operation[None] = Operation(loop, {"op": "grace"}, lambda _: None)
        await _when_all_wait(loop, lambda: grace.done() or is_called_off() or not has_owed_work(loop))


async def await_compensation(loop: Loop, before: int) -> None:
    """Waits for the work that a compensation has begun and not awaited. Its numbers are above before."""
    has_tasks = not loop.is_older_run and len(loop._tasks) > 1
    if has_tasks or (has_owed_work(loop, before) and _adopts_endings(loop)):
        await _when_all_wait(loop, lambda: not has_owed_work(loop, before))


async def stop_open_work(loop: Loop, *, failed: bool, run_canceled: bool) -> None:
    """Cancels the work that no task has canceled, and waits for its end. A step that has lost a race gets no wait."""
    stops_all = failed and not loop.is_older_run

    def must_stop(work: Operation[Any]) -> bool:
        if work._on_close == "terminate":
            return run_canceled and _is_awaited_and_terminated(work)
        return stops_all and work._on_close != "abandon" and not work._shielded

    stopped = list(filter(must_stop, _open_work(loop)))
    if not stopped or not (loop.adopts(CHANGE) if stops_all else _adopts_endings(loop)):
        return
    awaited = [work for work in stopped if work._on_close or not _has_lost(work)]
    for work in stopped:
        work.cancel()
    await _when_all_wait(loop, lambda: all(work.done() for work in awaited))


def _open_work(loop: Loop) -> Iterator[Operation[Any]]:
    for settle in loop.operations.values():
        work = getattr(settle, "__self__", None)
        if isinstance(work, Operation) and work._works:
            yield work


def _is_awaited_and_terminated(work: Operation[Any]) -> bool:
    return work._awaited and work._on_close == "terminate"


def _has_lost(work: Operation[Any] | Task[Any] | None) -> bool:
    """Reports whether the work, or a task that it belongs to, has lost a race."""
    return work is not None and not work.done() and (work._lost_race or _has_lost(work._creator))


def _adopts_endings(loop: Loop) -> bool:
    return not loop.is_older_run or loop.adopts(_ENDINGS)


def _when_all_wait(loop: Loop, holds: Callable[[], bool]) -> Watch[None]:
    return Watch(loop, holds, lambda: None, None)
