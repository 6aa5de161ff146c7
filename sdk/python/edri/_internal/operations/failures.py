"""Failures of steps, runs and requests, and their form in the protocol."""

from __future__ import annotations

import asyncio

from ..._errors import Failure, Problem
from ..._values import Message
from ..checks.rules import Refused, integer
from ..values.encode import to_json

MAX_VALUE_BYTES = 2 << 20
"""The host refuses values from 1 MiB on. Far larger values would pause the run."""

RECORDED = "_edri_failure"
"""The attribute in which a declared exception keeps its Failure, since its own fields may have the same names."""

_MAX_TEXT_CHARACTERS = 16 << 10


class InvalidSignal(Failure):
    """Pauses the run unless the code catches it: a bad signal must not end a run."""

    signal = ""


EXPECTED = (Failure, asyncio.CancelledError, asyncio.TimeoutError, TimeoutError)
"""The exceptions that fail a run. All others are bugs, and pause it."""


def decode_failure(error: Message) -> Failure:
    return Failure(error["type"], error.get("message", ""), error.get("details"), error.get("final", False))


def encode_failure(error: BaseException) -> Message:
    """Returns an error of the protocol. It can always be sent."""
    error = vars(error).get(RECORDED, error)
    if isinstance(error, asyncio.CancelledError):
        return {"type": "edri.canceled", "message": "canceled", "final": True}
    if not isinstance(error, Failure):
        return {"type": type(error).__name__, "message": describe(error)}
    encoded: Message = {"type": describe(error.type), "message": describe(error.message), "final": bool(error.final)}
    if error.details is not None:
        try:
            if len(to_json(error.details).encode()) > MAX_VALUE_BYTES:
                raise ValueError("they exceed 1 MiB")
            encoded["details"] = error.details
        except Exception as bad:  # noqa: BLE001 (a property may raise anything)
            encoded["message"] += f" (without its details: {describe(bad)})"
    return encoded


def encode_code_failure(error: BaseException) -> Message:
    """Is encode_failure for workflow code, in which every other timeout is a durable timer's."""
    if isinstance(error, (asyncio.TimeoutError, TimeoutError)) and not isinstance(error, Failure):
        return {"type": "edri.timeout", "message": describe(error) or "a wait timed out"}
    return encode_failure(error)


def describe(value: object) -> str:
    """Returns a bounded text that UTF-8 can hold."""
    try:
        return str(value)[:_MAX_TEXT_CHARACTERS].encode(errors="replace").decode()
    except Exception:  # noqa: BLE001
        return type(value).__name__


def leaves(error: BaseException) -> list[BaseException]:
    """Returns the exceptions in a group, such as a TaskGroup raises, or else the exception itself."""
    if any(kind.__name__ == "BaseExceptionGroup" for kind in type(error).__mro__):  # Python 3.9 lacks the name
        return [leaf for member in getattr(error, "exceptions", ()) for leaf in leaves(member)]
    return [error]


def is_temporary(problem: Problem) -> bool:
    """Reports whether a retry may help. The host judges the answer to a workflow's request by the same statuses."""
    return problem.status in (None, 0, 408, 425, 429) or problem.status >= 500


def decode_problem(data: object) -> Problem:
    """Takes any JSON, since another program has written it."""
    p = data if isinstance(data, dict) else {}
    texts = p.get("title"), p.get("detail"), p.get("type", "about:blank")
    try:
        status = integer(p.get("status", 0), "status")
    except Refused:
        status = 0
    title, detail, kind = (text if isinstance(text, str) else "" if text is None else to_json(text) for text in texts)
    return Problem(status, title, detail, kind)
