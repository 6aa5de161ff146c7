"""SIGTERM and Ctrl-C. A child that a step forks gets the earlier handlers back, so that it can be ended."""

from __future__ import annotations

import os
import signal
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

from .lifecycle import Worker

_replaced: dict[int, Any] = {}
_forking = threading.local()


@contextmanager
def stopping_on_signals(worker: Worker, takes: Callable[[object], bool]) -> Iterator[list[int]]:
    """The first signal stops the worker, and the second aborts it. Yields the signals that came.

    takes says whether to replace a signal's present handler.
    """
    received: list[int] = []
    numbers = (signal.SIGINT, signal.SIGTERM) if threading.current_thread() is threading.main_thread() else ()
    before = {int(n): signal.getsignal(n) for n in numbers if takes(signal.getsignal(n))}

    def handle(number: int, _: object) -> None:
        received.append(number)
        if len(received) == 1:
            worker.stop()
        else:
            worker.abort()

    _replaced.update(before)
    for number in before:
        signal.signal(number, handle)
    try:
        yield received
    finally:
        for number, handler in before.items():
            if signal.getsignal(number) is handle:
                signal.signal(number, handler)
            _replaced.pop(number, None)


def _before_fork() -> None:
    """Python forgets a signal that reaches a child during the fork. So the signal must wait."""
    _forking.mask = signal.pthread_sigmask(signal.SIG_BLOCK, list(_replaced)) if _replaced else None


def _after_fork() -> None:
    if (mask := getattr(_forking, "mask", None)) is not None:
        signal.pthread_sigmask(signal.SIG_SETMASK, mask)


def _after_fork_in_child() -> None:
    while _replaced:
        signal.signal(*_replaced.popitem())
    _after_fork()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_before_fork, after_in_parent=_after_fork, after_in_child=_after_fork_in_child)
