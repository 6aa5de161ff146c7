"""Reads the files of a request from the gateway that holds them."""

from __future__ import annotations

import base64
import hashlib
from collections.abc import AsyncGenerator, Mapping
from dataclasses import dataclass
from typing import Any

from ..._errors import Error
from ..._transport import Tries
from ..._values import Message
from ..checks.options import checked
from ..deliveries.effects import Delivery, Reject
from .events import Base

_PIECE_BYTES = 1 << 20
_SLOW_PIECE_BYTES = 256 << 10  # after a piece has not come in time
_PIECE_SECONDS = 15  # a working node answers in this time
_GATEWAY_SECONDS = 60  # for the client to send the file to another gateway


@dataclass(frozen=True)
class Upload:
    """Describes a file that a client has sent to a gateway. Use it as a field of the request's data."""

    name: str
    """The client chooses it, so never use it as a path."""
    type: str
    """The media type that the client claims."""
    size: int
    sha256: str


@checked
class UploadCalls(Base):
    async def read_upload(self, delivery: Delivery, file: Upload | Mapping[str, Any]) -> AsyncGenerator[bytes, None]:
        """Yields a file of a handler's request, in pieces. The last piece comes only if the digest is right.

        Each piece starts the handler's timeout anew. Raises Reject if the request came without files.
        """
        size, sha256 = (file["size"], file["sha256"]) if isinstance(file, Mapping) else (file.size, file.sha256)
        key = delivery.event.attributes.get("httpfiles")
        if not key or (size <= 0 and sha256 != hashlib.sha256().hexdigest()):
            raise Reject("the file was not uploaded with this request")
        request = {"subscription": delivery.subscription, "key": key, "sha256": sha256}
        digest, offset = hashlib.sha256(), 0
        while offset < size:
            piece = await self._piece(delivery, {**request, "offset": offset}, min(size - offset, _PIECE_BYTES))
            for restart in delivery._on_progress:
                restart()
            digest.update(piece)
            offset += len(piece)
            if offset >= size and digest.hexdigest() != sha256:
                raise Error("internal", "the uploaded file does not have its SHA-256")
            yield piece

    async def _piece(self, delivery: Delivery, request: Message, length: int) -> bytes:
        tries = Tries(_GATEWAY_SECONDS, delivery.lost.is_set)
        while tries.left() > 0:
            if delivery.lost.is_set():
                raise TimeoutError("the handler's time or lease ended before the upload was read: raise its timeout")
            answer = await self._transport.call("Files/Read", {**request, "length": length}, tries, _PIECE_SECONDS)
            if answer.get("data"):
                return base64.b64decode(answer["data"])
            length = min(length, _SLOW_PIECE_BYTES)
        raise Error("unavailable", "no gateway has offered the file for a minute; the client must send it again")
