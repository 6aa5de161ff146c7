"""The events that begin, pause, resume or end a run."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any, ClassVar, Literal, cast, get_args
from urllib.parse import unquote

from ..._errors import Failure
from ..._values import Recorded, Run
from ..checks.options import checked

_PREFIX = "edri.workflow."

_Open = Literal["started", "reset", "paused", "resumed"]
_Ended = Literal["completed", "failed", "canceled", "terminated", "timed_out", "continued"]
_NO_RUN: Run[Any] = Run("")


@checked
@dataclass(frozen=True)
class RunEvent:
    """An event that begins, pauses, resumes or ends a run. Each one gives the run's whole status.

    Its kind is its type without the prefix "edri.workflow.".

    A handler whose first parameter has this class gets the events of all runs, in order for each run id.
    A unit test of such a handler builds an event with only the fields that it needs.
    """

    TYPES: ClassVar[tuple[str, ...]] = tuple(_PREFIX + kind for kind in get_args(_Open) + get_args(_Ended))
    """The types of these events."""

    kind: Literal[
        "started", "reset", "paused", "resumed", "completed", "failed", "canceled", "terminated", "timed_out", "continued"
    ] = "started"
    workflow: str = ""
    """The name of the run's workflow."""
    run: Run[Any] = _NO_RUN
    blocked: bool = False
    """True if a failure or changed code has paused the run, and False if a person has paused it."""
    reason: str = ""
    """Why the run was paused, resumed, reset, terminated or timed out. It may be empty."""
    previous: int = 0
    """The number of the run that this run continues, retries or resets, or 0. It is set in the first event."""
    input: Any = None
    """The run's input in "started", and the next run's input in "continued"."""
    result: Any = None
    """The result of a completed run."""
    error: Failure | None = None
    """The error of a failed or canceled run."""

    @property
    def status(self) -> Literal["running"] | _Ended:
        """The run's status after the event. A paused run is "running"."""
        return "running" if self.kind in get_args(_Open) else cast(_Ended, self.kind)

    @property
    def paused(self) -> bool:
        """True if the run is paused after the event."""
        return self.kind == "paused"

    @classmethod
    @checked
    def of(cls, event: Recorded) -> RunEvent:
        """Reads an event that has one of the TYPES. Raises ValueError for any other event."""
        if event.type not in cls.TYPES:
            raise ValueError(f"an event of type {event.type!r} is no run event")
        kind = cast(Any, event.type[len(_PREFIX) :])
        data = event.data or {}
        error = data.get("error")
        return cls(
            kind=kind,
            workflow=unquote(event.source[len("/edri/workflows/") :]),
            run=Run(str(event.attributes["subject"]), int(event.id.partition("/")[0])),
            blocked=kind == "paused" and "details" in data,
            reason=data.get("reason", ""),
            previous=int(data.get("continues") or data.get("from") or 0),
            input=data.get("input"),
            result=data.get("result"),
            error=Failure(error["type"], error.get("message", ""), error.get("details")) if error else None,
        )
