"""The exceptions that calls raise."""

from __future__ import annotations

from typing import Any

from ._internal.checks.rules import convert, integer, text


class Error(Exception):
    """A call failed. If it was a commit, it had no effect and never will.

    If code is "check_failed", violations has the error of each failed operation.
    """

    position = 0
    """For "id_conflict", and for "exists" of an idempotency key or a duplicate: where the first event is."""
    _stream = ""

    def __init__(self, code: str, message: str, violations: dict[int, Error] | None = None) -> None:
        super().__init__(code, message)
        self.code = code
        """edri's error code, such as "revision_conflict"."""
        self.message = message
        self.violations = violations or {}
        """For "check_failed": the error of each failed operation, by its index in the commit."""

    def __str__(self) -> str:
        causes = "".join(f"; operation {i}: {e}" for i, e in self.violations.items())
        return f"{self.code}: {self.message}{causes}"


class NoToken(Error):
    """The token function failed, so nothing was sent. Its issuer may be back soon."""


class NodeTooOld(Error):
    """The node runs an older release than this SDK needs."""


class OutcomeUnknown(Exception):
    """A write may have taken effect, or may do so later.

    This is not an Error, so that `except Error` never takes it for a failure.
    """


class Problem(Exception):
    """A negative answer to a request (RFC 9457). A handler raises it, and so does the caller's call.

    status is an HTTP status. detail explains this occurrence, and type is a URI for the kind of problem.
    """

    def __init__(self, status: int, title: str, detail: str = "", type: str = "about:blank") -> None:
        status = status if isinstance(status, int) else convert(integer, status, "status of Problem")
        title, detail, type = (convert(text, each, "a text of Problem") for each in (title, detail, type))
        super().__init__(status, title, detail, type)
        self.status, self.title, self.detail, self.type = status, title, detail, type

    def __str__(self) -> str:
        return f"{self.status} {self.title}" + (f": {self.detail}" if self.detail else "")


class RunFailed(Exception):
    """A run ended without a result. type, message and details are those of the run's error."""

    def __init__(self, status: str, type: str, message: str, details: Any = None) -> None:
        super().__init__(status, type, message, details)
        self.status = status
        """One of "failed", "canceled", "terminated" and "timed_out"."""
        self.type, self.message, self.details = type, message, details

    def __str__(self) -> str:
        return f"run {self.status}: {self.message}"


class Failure(Exception):
    """The error of a step, a child or a request. If a workflow raises it, the run fails.

    type names the kind of error, for callers and for RetryPolicy. A final failure is not retried.
    message describes the error, and details is a JSON value with more information.
    """

    def __init__(self, type: str, message: str = "", details: Any = None, final: bool = False) -> None:
        super().__init__(type, message, details, final)
        self.type, self.message, self.details, self.final = type, message, details, final

    def __str__(self) -> str:
        return f"{self.type}: {self.message}" if self.message else self.type
