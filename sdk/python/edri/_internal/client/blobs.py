"""The calls about blobs. api/edriv1/blobs.proto describes the protocol."""

from __future__ import annotations

import asyncio
import base64
import hashlib
import inspect
import os
import secrets
import threading
from collections.abc import AsyncGenerator, AsyncIterable, Callable, Iterable, Mapping
from contextlib import ExitStack, suppress
from contextvars import ContextVar
from dataclasses import dataclass
from typing import Any, Protocol, TypeVar, Union

from ..._errors import Error
from ..._transport import Tries
from ..._values import Message, nanoseconds
from ..checks.options import checked
from ..connection.io import Blocking
from ..values.duration import Seconds
from .events import Base

T = TypeVar("T")

_CHUNK_BYTES = 256 << 10
_READ_BYTES = 1 << 20
_ABORT_SECONDS = 2  # the cluster deletes an idle upload anyway
_BYTES = (bytes, bytearray, memoryview)

run_of_step: ContextVar[str] = ContextVar("edri.run_of_step", default="")
"""The id of the run whose step is executing."""
step_canceled: ContextVar[threading.Event | None] = ContextVar("edri.step_canceled", default=None)
"""The field canceled of that step's attempt."""


class _Readable(Protocol):
    def read(self, size: int, /) -> Any: ...


BlobData = Union[bytes, bytearray, memoryview, "os.PathLike[str]", _Readable, Iterable[bytes], AsyncIterable[bytes]]


@dataclass(frozen=True)
class Blob:
    """Refers to stored bytes. It is small, so it fits into events, keys, and the inputs and results of steps."""

    id: str
    """The blob's name, a slash, and the SHA-256 of its bytes."""
    size: int
    type: str
    """The media type."""


@checked
class BlobCalls(Base):
    async def put_blob(
        self, data: BlobData, *, name: str = "", type: str = "", ttl: Seconds | None = None, with_run: str = ""
    ) -> Blob:
        """Stores up to 1 GiB. The same name and bytes give the same blob, so a put that has failed can be repeated.

        data is bytes, a pathlib.Path, a binary file, or an iterable of bytes, which for AsyncClient may be async.
        In a step whose attempt is canceled, the put stores nothing, and raises asyncio.CancelledError.

        name: The beginning of the blob's id. In a step, the default is the id of the run.
        type: The media type. The default is application/octet-stream.
        ttl: Deletes the blob after this time. By default, a blob stays until you delete it.
        with_run: Deletes the blob when no run has this id any more.
        """
        upload = {"name": name or run_of_step.get(), "upload": secrets.token_hex(16)}
        if not upload["name"]:
            raise TypeError("name of put_blob is missing: only a step has a default, so pass a name")
        begin: Message = {**upload, "type": type, "ttl": nanoseconds(ttl), "withRun": with_run}
        with ExitStack() as files:
            if isinstance(data, os.PathLike):
                begin["size"] = os.path.getsize(data)
                data = files.enter_context(await self._aside(open, data, "rb"))
            elif isinstance(data, _BYTES):
                begin["size"] = memoryview(data).nbytes
                begin["sha256"] = (await self._aside(hashlib.sha256, data)).hexdigest()
            try:
                return _decode(await self._upload(upload, begin, data))
            except (Exception, asyncio.CancelledError, KeyboardInterrupt):
                with suppress(Error):
                    await self._transport.call("Blobs/Abort", upload, Tries(_ABORT_SECONDS))
                raise

    async def read_blob(self, blob: Blob | str) -> AsyncGenerator[bytes, None]:
        """Yields the bytes of a blob, in pieces of up to 1 MiB. The last piece comes only if the digest is right."""
        id = _id_of(blob)
        digest = hashlib.sha256()
        offset = 0
        while True:
            answer = await self._transport.call("Blobs/Read", {"id": id, "offset": offset, "length": _READ_BYTES})
            piece = base64.b64decode(answer.get("data", ""))
            digest.update(piece)
            offset += len(piece)
            is_last = not piece or offset >= _decode(answer["blob"]).size
            if is_last and not id.endswith("/" + digest.hexdigest()):
                raise Error("internal", f"the bytes of blob {id} do not have its SHA-256")
            if piece:
                yield piece
            if is_last:
                return

    async def delete_blob(self, blob: Blob | str) -> None:
        """Deletes a blob, if it exists."""
        await self._transport.call("Blobs/Delete", {"id": _id_of(blob)})

    async def _upload(self, upload: Message, begin: Message, data: Any) -> Message:
        _stop_if_canceled()
        existing: Message | None = (await self._transport.call("Blobs/Begin", begin)).get("blob")
        if existing:
            return existing
        digest = hashlib.sha256()
        size = 0
        pieces = self._pieces(data)
        chunks = _chunks(pieces)
        try:
            async for chunk in chunks:
                _stop_if_canceled()
                write = {**upload, "index": size // _CHUNK_BYTES, "data": base64.b64encode(chunk).decode()}
                await self._transport.call("Blobs/Write", write)
                digest.update(chunk)
                size += len(chunk)
        finally:
            await chunks.aclose()
            await pieces.aclose()
        _stop_if_canceled()
        return await self._transport.call("Blobs/Finish", {**upload, "size": size, "sha256": digest.hexdigest()})

    async def _pieces(self, data: Any) -> AsyncGenerator[Any, None]:
        if isinstance(data, _BYTES):
            yield data
        elif hasattr(data, "read"):
            while (piece := await self._read(data)) != b"":
                yield piece
        elif isinstance(data, Iterable):
            for piece in data:
                yield piece
        else:
            self._need_loop()
            async for piece in data:
                yield piece

    async def _read(self, file: _Readable) -> Any:
        if inspect.iscoroutinefunction(file.read):
            self._need_loop()
            return await file.read(_CHUNK_BYTES)
        return await self._aside(file.read, _CHUNK_BYTES)

    def _need_loop(self) -> None:
        if isinstance(self._transport.io, Blocking):
            raise TypeError("data of put_blob is async: pass it to an AsyncClient")

    async def _aside(self, function: Callable[..., T], *args: Any) -> T:
        """Calls a function that may block, without blocking a loop."""
        if isinstance(self._transport.io, Blocking):
            return function(*args)
        return await asyncio.to_thread(function, *args)


def _stop_if_canceled() -> None:
    """The run of a canceled attempt may be erased already, and then nothing would delete the blob."""
    if (canceled := step_canceled.get()) and canceled.is_set():
        raise asyncio.CancelledError


async def _chunks(pieces: AsyncIterable[Any]) -> AsyncGenerator[bytearray, None]:
    """Cuts pieces of any sizes into the chunks of the protocol."""
    chunk = bytearray()
    async for piece in pieces:
        if not isinstance(piece, _BYTES):
            raise TypeError(f'data of put_blob has yielded a {type(piece).__name__}: pass bytes, or open the file with "rb"')
        rest = memoryview(piece).cast("B")
        while rest:
            room = _CHUNK_BYTES - len(chunk)
            chunk += rest[:room]
            rest = rest[room:]
            if len(chunk) == _CHUNK_BYTES:
                yield chunk
                chunk = bytearray()
        rest.release()  # the source may resize its buffer
    if chunk:
        yield chunk


def _id_of(blob: Blob | Mapping[str, Any] | str) -> str:
    """A value without an annotation arrives as a dict."""
    if isinstance(blob, Mapping):
        return str(blob["id"])
    return blob if isinstance(blob, str) else blob.id


def _decode(message: Message) -> Blob:
    return Blob(message["id"], int(message.get("size", 0)), message["type"])
