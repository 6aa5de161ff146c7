"""Tells the host of compensations, and of the failures of children that the code has read."""

from __future__ import annotations

from collections.abc import Callable
from itertools import islice
from typing import Any

from ._define import Step
from ._failure import describe, leaves
from ._values import Message

OWED = "compensation_owed"
FAILED = "compensation_failed"
_UNREAD = "child_failure_unread"

_MAX_CHANGES = 5000
_MAX_NAME_CHARACTERS = 200


def compensation_name(function: Callable[..., object]) -> str:
    name = function.name if isinstance(function, Step) else getattr(function, "__name__", "")
    return "" if name == "<lambda>" else describe(name)[:_MAX_NAME_CHARACTERS]


class Unfinished:
    """The changes of a copy's unfinished work. asyncio clears a future's _log_traceback when its exception is read."""

    def __init__(self) -> None:
        self._changes: dict[tuple[str, str, int], int] = {}
        self._children: dict[int, tuple[int, BaseException]] = {}
        """The number and the exception of each failed child, by the id of that exception."""
        self._holders: dict[int, list[Any]] = {}
        """The futures that hold each unread failure, by the child's number."""

    def add(self, kind: str, name: str, count: int, seq: int = 0) -> None:
        key = kind, name, seq
        self._changes[key] = self._changes.get(key, 0) + count

    def operation_failed(self, operation: Any) -> None:
        if getattr(operation, "_on_close", "") and operation._log_traceback:
            self._children[id(operation._exception)] = operation._number, operation._exception
            self._holders[operation._number] = [operation]

    def task_failed(self, task: Any) -> None:
        """A task that only passes a child's failure on has not dealt with it."""
        for error in leaves(task._exception):
            if child := self._children.get(id(error)):
                seq = child[0]
                if seq not in self._holders:
                    self.add(_UNREAD, "", 1, seq)
                self._holders.setdefault(seq, []).append(task)

    def take(self) -> list[Message]:
        """Returns the changes that the host does not know yet."""
        if not self._changes and not self._holders:
            return []
        for seq, holders in list(self._holders.items()):
            if not any(holder._log_traceback for holder in holders):
                del self._holders[seq]
                self.add(_UNREAD, "", -1, seq)
        changes: list[Message] = []
        for kind, name, seq in list(islice(self._changes, _MAX_CHANGES)):
            if count := self._changes.pop((kind, name, seq)):
                changes.append({"kind": kind, "name": name, "seq": seq, "add": count})
        return changes
