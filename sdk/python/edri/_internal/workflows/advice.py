"""Warnings for workflow code that is valid, but probably does not do what its author expects."""

from __future__ import annotations

from ..runtime.interpreter import caller_of_sdk, frame_at, function_of
from ..runtime.interpreter_bytecode import discards_result
from ..runtime.user_lines import is_in_runtime
from ..warnings.warn import warn_here
from ..warnings.warning_codes import Code

_FIVE_YEARS_MS = 5 * 365 * 86_400_000


def warn_of_missing_await(mistake: str, more: str = "") -> None:
    """Is called by a method of a future. It warns only if the application has called that method."""
    caller = frame_at(2)
    if not is_in_runtime(caller):
        warn_here("missing-await", f"in {function_of(caller)}, {mistake}: use await or get() for its result{more}")


def warn_if_discarded(call: str, advice: str = "does not wait without await or get()", code: Code = "missing-await") -> None:
    """Warns if the application's current call of the SDK is a statement by itself, which discards the result."""
    frame = caller_of_sdk()
    if discards_result(frame) and not is_in_runtime(frame):
        warn_here(code, f"in {function_of(frame)}, {call} {advice}")


def warn_of_timestamp(duration_ms: float, now_ms: int) -> None:
    if abs(duration_ms - now_ms) < _FIVE_YEARS_MS:
        warn_here(
            "timestamp-as-duration",
            "flow.sleep takes a duration, so this timestamp means decades: subtract flow.now().timestamp()",
        )
