"""A program's declaration of defaults, and which declaration the running code follows.

A client's calls follow the client's declaration, and handlers follow their App's. Workflow code and steps follow the
defaults of their run, and so does a client that shares its worker's declaration while a step calls it. All other code
follows no declaration.
"""

from __future__ import annotations

from collections.abc import Iterable
from contextvars import ContextVar
from typing import Any, NamedTuple

from .warning_codes import Code

VERSIONS = ("0.6", "0.7")


class _Any:
    def __repr__(self) -> str:
        return "edri.ANY"

    def __reduce__(self) -> str:
        return "ANY"


ANY: Any = _Any()
"""Says that a condition is left out on purpose, as in `expected=edri.ANY` or `stream=name or edri.ANY`."""


class Mistake(NamedTuple):
    code: Code
    text: str


class Declaration:
    def __init__(self, version: str | None = None, silence: Iterable[str] = ()) -> None:
        if version is not None and version not in VERSIONS:
            raise ValueError(f"defaults is {version!r}, which this SDK does not know: pass {VERSIONS[-1]!r}")
        self.version = version
        self.silence = frozenset(silence or ())
        self.tolerated: Mistake | None = None
        """The first mistake that this version has let pass. A later version may still meet its value."""
        self.worker: Declaration | None = None
        """The App's declaration, if this one belongs to a step or to app.client."""

    def has(self, version: str) -> bool:
        """Reports whether the defaults of a version apply."""
        step = _step.get()
        followed = step.version if step and step.worker and self._is_shared_with(step.worker) else self.version
        return followed is not None and VERSIONS.index(followed) >= VERSIONS.index(version)

    def _is_shared_with(self, worker: Declaration) -> bool:
        return self.worker is worker or (self.version is not None and self.version == worker.version)

    def with_version(self, version: str | None) -> Declaration:
        return Declaration(version, self.silence)

    def of_step(self, version: str | None) -> Declaration:
        """Returns the declaration of a step of this App, whose run has the given version."""
        step = self.with_version(version)
        step.worker = self
        return step


UNDECLARED = Declaration()

_followed = ContextVar("edri.declaration", default=UNDECLARED)
_step: ContextVar[Declaration | None] = ContextVar("edri.step_declaration", default=None)
current = _followed.get
set_current = _followed.set


def follow(step: Declaration) -> None:
    """Makes a step's declaration the current one for the rest of its context."""
    _followed.set(step)
    _step.set(step)


class Following:
    """Makes a declaration the current one in a with block, and in the tasks that the block starts."""

    def __init__(self, declaration: Declaration) -> None:
        self._declaration = declaration

    def __enter__(self) -> None:
        self._token = _followed.set(self._declaration)

    def __exit__(self, *_: object) -> None:
        try:
            _followed.reset(self._token)
        except ValueError:  # the collector closes an abandoned coroutine in another context
            return
