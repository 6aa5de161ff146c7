"""What both ends of a tunnel have in common."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from dataclasses import dataclass
from typing import Any

from ..._errors import Error
from ..values.constraints import check_constraints
from ..values.encode import from_json, to_json
from ..values.from_plain import from_plain

MAX_MESSAGE_BYTES = 1 << 20


@dataclass(frozen=True)
class File:
    """A message that describes the file whose bytes follow.

    name is the file name, type is the media type, and size is the length in bytes, if known.
    """

    name: str = ""
    type: str = ""
    size: int | None = None


class End:
    """A str travels as text, bytes as they are, and other values as JSON. One task may receive while others send."""

    def __init__(self) -> None:
        self._changed = asyncio.Event()

    async def receive(self, cls: Any = Any) -> Any:
        """Returns the next message, as an instance of cls if that is given. Raises EOFError after the last."""
        return check_constraints(from_plain(await self._next(), cls), cls)

    def __aiter__(self) -> AsyncIterator[Any]:
        return self

    async def __anext__(self) -> Any:
        try:
            return await self._next()
        except EOFError:
            raise StopAsyncIteration from None

    async def _next(self) -> Any:
        raise NotImplementedError

    async def _change(self) -> None:
        self._changed.clear()
        await self._changed.wait()


def encode_message(message: Any) -> tuple[str, bytes]:
    """Returns the kind and the data of an edri.v1.TunnelFrame."""
    if isinstance(message, (bytes, bytearray, memoryview)):
        kind, data = "BYTES", bytes(message)
    elif isinstance(message, str):
        kind, data = "TEXT", message.encode()
    elif isinstance(message, File):
        kind, data = "FILE", to_json({name: v for name, v in vars(message).items() if v is not None}).encode()
    else:
        kind, data = "JSON", to_json(message).encode()
    if len(data) > MAX_MESSAGE_BYTES:
        raise Error("too_large", f"the message has {len(data)} bytes, and the limit is {MAX_MESSAGE_BYTES}")
    return kind, data


def decode_message(kind: str, data: bytes) -> Any:
    """A message that does not fit its kind stays bytes."""
    try:
        if kind == "FILE":
            return decode_file(from_json(data))
        return data.decode() if kind == "TEXT" else from_json(data) if kind == "JSON" else data
    except (ValueError, RecursionError):
        return data


def decode_file(fields: Any) -> File:
    given = fields if isinstance(fields, dict) else {}
    return File(given.get("name", ""), given.get("type", ""), given.get("size"))
