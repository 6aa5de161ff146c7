"""The messages of a streaming procedure. Each has a byte of flags and its length in four bytes, and then JSON."""

from __future__ import annotations

import json

from ..._values import Message
from .refusals import error_in


def envelope(message: bytes) -> bytes:
    """Frames a message of a streaming procedure."""
    return b"\0" + len(message).to_bytes(4, "big") + message


def _take_envelope(unread: bytearray) -> tuple[bool, bytes] | None:
    """Removes the first whole message of a streaming procedure. Returns whether it is the last, and its bytes."""
    end = 5 + int.from_bytes(unread[1:5], "big")
    if len(unread) < end:
        return None
    last, message = bool(unread[0] & 2), bytes(unread[5:end])
    del unread[:end]
    return last, message


def take_message(unread: bytearray) -> Message | None:
    """Removes the next whole message of a stream that is not meant to end. Its end raises Error."""
    if (taken := _take_envelope(unread)) is None:
        return None
    last, text = taken
    message: Message = json.loads(text)
    if last:
        error = message.get("error", {"message": "the node ended the stream"})
        raise error_in(error, "invalid" if error.get("code") == "invalid_argument" else "unavailable")
    return message
