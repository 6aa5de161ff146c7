"""The operation that starts a run."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any, Literal, Protocol

from ..checks.options import checked

Reuse = Literal["always", "if_failed", "never"]
Conflict = Literal["fail", "use", "terminate"]


class Named(Protocol):
    """A workflow of an App."""

    @property
    def name(self) -> str: ...


@checked
@dataclass(frozen=True)
class Start:
    """Starts a run, by default with a new id. Fails with "exists" while a run with this id is under way.

    See Client.start for the options.
    """

    workflow: str | Named
    input: Any = None
    id: str = ""
    version: int = 0
    """By default the version with which new runs begin."""
    reuse: Reuse = "always"
    """Whether the id of a run that has ended may be used again."""
    conflict: Conflict = "fail"
    """What happens if a run with this id is under way."""
    delay: float | None = None
    timeout: float | None = None
    attributes: Mapping[str, Any] | None = None
    memo: Any = None
    correlation: str = ""
    signal: tuple[str, Any] | None = None
    """The name and input of a signal that the run gets first, also a run that is already under way."""
    priority: int = 0
    """In queues: from 1, the highest, to 5. By default 3."""
    cause: str = ""
    """Why the run starts, such as an invoice's number. The same cause, workflow and input give the same effect ids."""
    pass_signal: bool = False
    """If the open run ends without receiving the signal, a new run starts and gets the signal."""

    def __post_init__(self) -> None:
        if self.pass_signal:
            check_pass_signal(self.id, self.signal, self.conflict, self.reuse, self.cause)


def check_pass_signal(id: str, signal: object, conflict: str, reuse: str, cause: str = "") -> None:
    if not id or not signal or conflict != "use":
        raise ValueError('pass_signal needs an id, a signal and conflict="use"')
    if reuse != "always" or cause:
        raise ValueError("pass_signal may start further runs with the same id, so leave out reuse and cause")
