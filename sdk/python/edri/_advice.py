"""Warnings for workflow code that is valid, but probably does not do what its author expects."""

from __future__ import annotations

import sys
from collections.abc import Callable
from opcode import opmap
from typing import Any

from ._losses import fingerprint
from ._places import is_in_runtime
from ._warning_codes import Code
from ._warnings import warn_here

_DISCARD = opmap["POP_TOP"]
_CACHE = opmap.get("CACHE")
_INSTRUCTION_BYTES = 2
_FIVE_YEARS_MS = 5 * 365 * 86_400_000


def warn_of_missing_await(mistake: str, more: str = "") -> None:
    """Is called by a method of a future. It warns only if the application has called that method."""
    caller = sys._getframe(2)
    if not is_in_runtime(caller):
        warn_here("missing-await", f"in {caller.f_code.co_name}, {mistake}: use await or get() for its result{more}")


def warn_if_discarded(call: str, advice: str = "does not wait without await or get()", code: Code = "missing-await") -> None:
    """Warns if the application's current call of the SDK is a statement by itself, which discards the result."""
    frame = sys._getframe(1)
    while frame.f_back and frame.f_globals.get("__package__") == __package__:
        frame = frame.f_back
    bytecode = frame.f_code.co_code
    for offset in range(frame.f_lasti + _INSTRUCTION_BYTES, len(bytecode), _INSTRUCTION_BYTES):
        if bytecode[offset] != _CACHE:
            if bytecode[offset] == _DISCARD and not is_in_runtime(frame):
                warn_here(code, f"in {frame.f_code.co_name}, {call} {advice}")
            return


def warn_if_arguments_change(name: str, start: Callable[[], Any], arguments: object) -> Callable[[], Any]:
    """Wraps the start of a compensation. Code may change the arguments on purpose, for example to add a payment's id."""
    registered = fingerprint(arguments)

    def warn_and_start() -> Any:
        if fingerprint(arguments) != registered:
            warn_here(
                "value-changed-later",
                f"an argument of compensation {name} changed after flow.compensate, and the step gets the latest value: "
                "to keep the registered value, pass copy.deepcopy(argument)"
            )
        return start()

    return warn_and_start


def warn_of_timestamp(duration_ms: float, now_ms: int) -> None:
    if abs(duration_ms - now_ms) < _FIVE_YEARS_MS:
        warn_here(
            "timestamp-as-duration",
            "flow.sleep takes a duration, so this timestamp means decades: subtract flow.now().timestamp()",
        )
