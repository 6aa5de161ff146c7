"""Keeps a forked process from using the sessions and connections of its parent."""

from __future__ import annotations

import codecs
import os
from collections import deque
from typing import Any, Generic, TypeVar

T = TypeVar("T")

_forks = 0

# The first connection would import this. A child that another thread forks meanwhile waits for that import for ever.
codecs.lookup("idna")


def _count_fork() -> None:
    global _forks
    _forks += 1


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_count_fork)


def this_process() -> tuple[int, int]:
    """The id alone may be an ancestor's again. The count alone misses forks in C code, such as uWSGI's."""
    return os.getpid(), _forks


class Pool(Generic[T]):
    """Idle things of which each process has its own. It has no lock, since a fork could copy a held one.

    A child leaves its parent's things alone. It does not even close a socket: a daemon may have closed
    all descriptors, and reused their numbers.
    """

    def __init__(self) -> None:
        self._idle: dict[tuple[int, int], deque[T]] = {}

    def __reduce__(self) -> tuple[Any, ...]:
        """A copy, also by pickle, is empty."""
        return Pool, ()

    def own(self) -> deque[T]:
        """Returns the things of this process. Threads may append and pop at the same time."""
        return self._idle.setdefault(this_process(), deque())
