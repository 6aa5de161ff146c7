"""Decodes the errors with which nodes and proxies answer."""

from __future__ import annotations

import json

from ..._errors import Error
from ..._values import Message
from .http import Response
from .tries import Tries

DOUBTFUL = {"outcome_unknown", "deadline_exceeded", "internal"}

# For answers without edri's code, which come from a proxy or from a node that lacks the call.
_CODE_OF_STATUS = {400: "internal", 401: "unauthenticated", 403: "denied", 404: "internal", 413: "too_large"}


def refusal_of(response: Response, body: bytes, tries: Tries) -> Error:
    code = response.headers.get("edri-error-code")
    if not code or code in DOUBTFUL:
        tries.in_doubt = True
    if not code:
        text = body[:200].decode(errors="replace").strip()
        return Error(_CODE_OF_STATUS.get(response.status, "unavailable"), f"HTTP {response.status}: {text}")
    return error_in(json.loads(body), code)


def error_in(answer: Message, code: str) -> Error:
    """Decodes the error of a procedure or a route. code applies if the answer has no details."""
    for detail in answer.get("details", []):
        if detail["type"] == "edri.v1.Error" and "debug" in detail:
            return decode_error(detail["debug"])
    return Error(code, answer.get("detail") or answer.get("message", ""))


def decode_error(message: Message) -> Error:
    violations = {v.get("op", 0): decode_error(v["error"]) for v in message.get("violations", [])}
    error = Error(message["code"], message.get("message", ""), violations)
    error.position = int(message.get("position", 0))
    error._stream = message.get("stream", "")
    return error
