"""Tells the host of compensations, of the children that the code awaits, and of the failures that it has read."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from contextlib import suppress
from itertools import islice
from typing import Any
from weakref import ref

from ..._values import Message
from ..operations.failures import describe, encode_code_failure, leaves
from .definitions import Step

OWED = "compensation_owed"
FAILED = "compensation_failed"
_UNREAD = "child_failure_unread"  # also of a step
_BRANCH_UNREAD = "branch_failure_unread"
_NOT_AWAITED = "child_not_awaited"

_MAX_CHANGES = 5000
_MAX_NAME_CHARACTERS = 200


def compensation_name(function: Callable[..., object]) -> str:
    name = function.name if isinstance(function, Step) else getattr(function, "__name__", "")
    return "" if name == "<lambda>" else describe(name)[:_MAX_NAME_CHARACTERS]


def mark_losers(futures: Iterable[Any]) -> None:
    """Waits for the open steps, children and tasks for no time, since a race may be decided before it waits."""
    for future in futures:
        if hasattr(future, "_lost_race") and not future.done():
            future.add_done_callback(id)
            future.remove_done_callback(id)


class Unfinished:
    """The changes of a copy's unfinished work. asyncio clears a future's _log_traceback when its exception is read."""

    def __init__(self) -> None:
        self._changes: dict[tuple[str, str, int], int] = {}
        self._failures: dict[int, tuple[int, bool, ref[BaseException]]] = {}
        """Each failed call's number, whether it is a step, and its exception, by the id of that exception."""
        self._holders: dict[int, list[Any]] = {}
        """The futures that hold each unread failure, by the call's number."""
        self._branches: dict[Any, str] = {}
        """The tasks that hold any other unread failure, with its type."""

    def add(self, kind: str, name: str, count: int, seq: int = 0) -> None:
        key = kind, name, seq
        self._changes[key] = self._changes.get(key, 0) + count

    def operation_failed(self, operation: Any) -> None:
        if getattr(operation, "_reports", False) and operation._log_traceback:
            is_step = not operation._on_close
            with suppress(TypeError):  # a built-in exception has no weak reference
                self._failures[id(operation._exception)] = operation._number, is_step, ref(operation._exception)
            self._holders[operation._number] = [] if is_step and operation._lost_race else [operation]

    def task_failed(self, task: Any) -> None:
        """A task that only passes a failure on has not dealt with it."""
        for error in leaves(task._exception):
            failure = self._failures.get(id(error))
            if not failure or failure[2]() is not error:
                self._branch_failed(task, error)
                continue
            seq, is_step, _ = failure
            if is_step and task._lost_race:
                continue
            if seq not in self._holders:
                self.add(_UNREAD, "", 1, seq)
            self._holders.setdefault(seq, []).append(task)

    def _branch_failed(self, task: Any, error: BaseException) -> None:
        """Counts a failure that comes from no step or child, unless the code has given the task up."""
        if task._loop.is_older_run or task._lost_race or task._stopped or task in self._branches:
            return
        name = describe(encode_code_failure(error)["type"])[:_MAX_NAME_CHARACTERS]
        if name != "edri.canceled":
            self._branches[task] = name
            self.add(_BRANCH_UNREAD, name, 1)

    def take(self, awaited_children: set[int]) -> list[Message]:
        """Returns the changes that the host does not know yet, and empties the set."""
        while awaited_children:
            self.add(_NOT_AWAITED, "", -1, awaited_children.pop())
        if not self._changes and not self._holders and not self._branches:
            return []
        for task in list(self._branches):
            if not task._log_traceback:
                self.add(_BRANCH_UNREAD, self._branches.pop(task), -1)
        for seq, holders in list(self._holders.items()):
            if not any(holder._log_traceback for holder in holders):
                del self._holders[seq]
                self.add(_UNREAD, "", -1, seq)
        changes: list[Message] = []
        for kind, name, seq in list(islice(self._changes, _MAX_CHANGES)):
            if count := self._changes.pop((kind, name, seq)):
                changes.append({"kind": kind, "name": name, "seq": seq, "add": count})
        return changes
