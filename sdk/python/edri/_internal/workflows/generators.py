"""Decides when a run closes its unfinished async generators.

asyncio closes a generator when the collector finds it, which no replay could repeat. So a run keeps its generators:

- One that was made for an `async for` is closed after that loop. With the current rules, that applies only
  if nothing but the loop refers to it. Any other reference might be garbage, whose end the collector decides.
- Any other is closed at the end of the run, unless its task is still at work.

Histories depend on these answers, which must be the same on each version of Python.
"""

from __future__ import annotations

import asyncio
from contextlib import suppress
from functools import cache
from typing import Any, NamedTuple

from ..._transport import logger
from ..runtime.interpreter import is_only_in, is_unfinished, needs_closing
from ..runtime.outside_workflow import outside_workflow

CLOSES = "edri.generators"
"""The change by which a run closes them. Without it, they end with their copy, and cannot begin any work."""


@cache
def log_skipped_cleanup(workflow: str) -> None:
    """Tells the operator once for each workflow that it has runs without CLOSES."""
    outside_workflow(
        logger.warning,
        "workflow %s: runs from an earlier release skip the steps in the finally block of an unfinished async generator; "
        "check whether these runs need a manual cleanup",
        workflow,
    )


class _Kept(NamedTuple):
    number: int
    generator: Any
    task: asyncio.Task[Any] | None


class Generators:
    def __init__(self) -> None:
        self.looped: list[_Kept] = []
        self.others: list[_Kept] = []
        self.unclosable: set[Any] = set()
        """These have ignored their GeneratorExit."""
        self._count = 0

    def add(self, generator: Any, is_looped: bool, task: asyncio.Task[Any] | None) -> None:
        kept = self.looped if is_looped else self.others
        if len(kept) % 64 == 63:
            kept[:] = [each for each in kept if is_unfinished(each.generator)]
        self._count += 1
        kept.append(_Kept(self._count, generator, task))

    def take_left(self) -> list[Any]:
        """Returns the generators whose loops have ended early, and that have code to run."""
        left = []
        looped = self.looped
        self.looped = []
        for kept in looped:
            if not is_only_in(kept, 1):
                self.looped.append(kept)
            elif needs_closing(kept.generator):
                left.append(kept.generator)
                self.others.append(kept)
            else:
                _close_at_once(kept.generator)  # that may end its own loop over a later one
        return left

    def first_unused(self, ending: asyncio.Task[Any] | None) -> Any:
        """Returns the oldest generator that the run's end must close, or None. Its cleanup may need newer ones."""
        for _, generator, task in sorted(self.others + self.looped):
            if generator in self.unclosable:
                continue
            if needs_closing(generator) and (task is None or task is ending or task.done()):
                return generator
        return None

    def unwind(self) -> None:
        for kept in self.looped + self.others:
            _close_at_once(kept.generator)
        self.looped = []
        self.others = []
        self.unclosable.clear()


def _close_at_once(generator: Any) -> None:
    with suppress(BaseException):
        generator.aclose().send(None)
