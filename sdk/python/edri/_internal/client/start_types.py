"""The types of both clients' start. Only type checkers import this module."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Protocol, TypedDict

from ..._ops import Conflict, Reuse
from ..._values import Result
from ..values.duration import Seconds


class TakesNone(Protocol[Result]):
    """A workflow that may be started without an input."""

    def _types(self, input: None, /) -> Result: ...


class StartOptions(TypedDict, total=False):
    id: str
    version: int
    reuse: Reuse
    conflict: Conflict
    delay: Seconds | None
    timeout: Seconds | None
    attributes: Mapping[str, Any] | None
    memo: Any
    correlation: str
    signal: tuple[str, Any] | None
    priority: int
    cause: str
    pass_signal: bool
