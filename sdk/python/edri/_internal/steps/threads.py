"""The threads on which plain steps run."""

from __future__ import annotations

import threading
from collections.abc import Callable
from functools import partial
from queue import Empty, SimpleQueue

from ..host.link import start_thread

_IDLE_THREAD_SECONDS = 60


class StepThreads:
    """Gives each job a thread at once. The host limits the jobs to the App's option steps.

    Not a ThreadPoolExecutor: the process could not end while a step hangs, and a child forked there exits with an error.
    """

    def __init__(self) -> None:
        self._jobs: SimpleQueue[Callable[[], None] | None] = SimpleQueue()
        self._lock = threading.Lock()
        self._idle = 0  # waiting threads, less the jobs in the queue
        self._closed = False

    def run(self, job: Callable[[], None]) -> None:
        with self._lock:
            if self._idle:
                self._idle -= 1
                return self._jobs.put(job)
        start_thread("step", partial(self._work, [job]))

    def close(self) -> None:
        with self._lock:
            self._closed = True
            for _ in range(self._idle):
                self._jobs.put(None)
            self._idle = 0

    def _work(self, first: list[Callable[[], None]]) -> None:
        first.pop()()  # in a list, so that the thread does not keep its first job's input
        while self._run_next():
            pass

    def _run_next(self) -> bool:
        with self._lock:
            if self._closed:
                return False
            self._idle += 1
        while True:
            try:
                job = self._jobs.get(timeout=_IDLE_THREAD_SECONDS)
                break
            except Empty:
                with self._lock:
                    if self._idle:
                        self._idle -= 1
                        return False
        if job:
            job()
        return job is not None
