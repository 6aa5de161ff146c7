"""Notices if workflow code changes the arguments of a compensating step after it has registered the step.

Code may do that on purpose, as with one list of all bookings, so the step gets the changed arguments and the worker
warns. But a loop that reuses one object for each item would undo only its last item, several times. So a step that
is registered repeatedly with the same objects gets the values that they had at each registration.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Hashable
from copy import deepcopy
from functools import partial
from typing import Any

from ._corrections import outside_workflow
from ._define import Step
from ._guard import guard_thread, unguard_thread
from ._rules import warn_once
from ._turns import TurnLoop

_CHANGE = "edri.compensations"
_SCALARS = (str, int, float, bool, type(None))

Arguments = tuple[tuple[Any, ...], dict[str, Any]]


class CompensationArguments:
    def __init__(self) -> None:
        self._first_values: dict[Hashable, Arguments] = {}
        self._reused: set[Hashable] = set()
        """The calls that were registered again with the same objects, but with other values."""

    def bind(self, loop: TurnLoop, step: Step[..., Any], arguments: Arguments) -> Callable[[], Awaitable[Any]]:
        """Returns the function that starts the step."""
        values = [*arguments[0], *arguments[1].values()]
        snapshot = None if all(type(value) in _SCALARS for value in values) else _attempt(_snapshot, arguments)
        if snapshot is None:
            return partial(step, *arguments[0], **arguments[1])
        call = step.name, *map(_identity, values)
        if _attempt(self._first_values.setdefault(call, snapshot).__ne__, snapshot):
            self._reused.add(call)

        def start() -> Awaitable[Any]:
            args, kwargs = arguments
            if _attempt(snapshot.__ne__, arguments):
                which = "latest"
                if call in self._reused and loop.adopts(_CHANGE):
                    args, kwargs = snapshot
                    which = "registered"
                warn_once(f"an argument of compensation {step.name} changed after flow.compensate; the step gets the {which} value")
            return step(*args, **kwargs)

        return start


def _identity(value: Any) -> Hashable:
    """Whether two equal strings or numbers are one object may differ in a replay."""
    return repr(value) if type(value) in _SCALARS else id(value)


def _snapshot(arguments: Arguments) -> Arguments | None:
    snapshot = deepcopy(arguments)
    return snapshot if snapshot == arguments else None


def _attempt(function: Callable[[Arguments], Any], arguments: Arguments) -> Any:
    """Returns None if the arguments cannot be copied or compared. Their own methods cannot affect the run."""
    unguard_thread()
    try:
        return outside_workflow(function, arguments)
    except Exception:  # noqa: BLE001
        return None
    finally:
        guard_thread()
