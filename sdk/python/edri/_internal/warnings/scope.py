"""For whom the running code works: a client, an App or a run.

A client's calls have the client's scope, and handlers have their App's. Workflow code and steps have their run's.
"""

from __future__ import annotations

from collections.abc import Iterable
from contextvars import ContextVar


class Scope:
    def __init__(self, silence: Iterable[str] = (), *, is_older_run: bool = False) -> None:
        self.silence = frozenset(silence)
        """The codes of the warnings that are not logged."""
        self.is_older_run = is_older_run
        """The code works for a run with older rules. See docs/reference/compatibility/older-runs.md."""
        self.event_classes: dict[str, type] = {}
        """The classes whose own names are event types, by those names."""

    def of_run(self, *, is_older_run: bool) -> Scope:
        """Returns the scope of a run's code or step in this App."""
        scope = Scope(self.silence, is_older_run=is_older_run)
        scope.event_classes = self.event_classes
        return scope


PROCESS = Scope()
"""The scope of all other code. It silences the codes of every client and App."""

_current = ContextVar("edri.scope", default=PROCESS)
current_scope = _current.get
set_scope = _current.set


def new_scope(silence: Iterable[str]) -> Scope:
    """Returns the scope of a new client or App."""
    scope = Scope(silence)
    PROCESS.silence |= scope.silence
    return scope


class Within:
    """Makes a scope the current one in a with block, and in the tasks that the block starts."""

    def __init__(self, scope: Scope) -> None:
        self._scope = scope

    def __enter__(self) -> None:
        self._token = _current.set(self._scope)

    def __exit__(self, *_: object) -> None:
        try:
            _current.reset(self._token)
        except ValueError:  # the collector closes an abandoned coroutine in another context
            return
