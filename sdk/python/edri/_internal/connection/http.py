"""HTTP/1.1 for both clients. http.client can only block."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping

from ..._servers import Server

_MAX_HEAD_BYTES = 64 << 10


def request(server: Server, path: str, body: bytes | None, headers: Mapping[str, str]) -> bytes:
    head = f"{'GET' if body is None else 'POST'} {server.path}{path} HTTP/1.1\r\nHost: {server.host}\r\n"
    head += "".join(f"{name}: {value}\r\n" for name, value in headers.items())
    if body is not None:
        head += f"Content-Length: {len(body)}\r\n"
    return (head + "Accept-Encoding: identity\r\n\r\n").encode() + (body or b"")


class Response:
    """Raises ConnectionError if the answer is cut, and ValueError if it is not HTTP."""

    def __init__(self, receive: Callable[[], Awaitable[bytes]]) -> None:
        self.status = 0
        self.headers: dict[str, str] = {}
        """By their names in lower case."""
        self._receive = receive
        self._unread = b""
        self._left: int | None = None  # bytes of the body or the chunk; None: up to the connection's end
        self._chunked = self._ended = self._keeps = False

    async def begin(self) -> None:
        while self.status < 200:
            first, *lines = (await self._until(b"\r\n\r\n")).decode("latin-1").split("\r\n")
            if not first.startswith("HTTP/1."):
                raise ValueError(f"the answer is not HTTP/1.1: {first[:40]!r}")
            self.status = int(first[9:12])
        for line in lines:
            name, _, value = line.partition(":")
            self.headers[name.lower()] = value.strip()
        self._chunked = "chunked" in self.headers.get("transfer-encoding", "").lower()
        if self._chunked or self.status in (204, 304):
            self._left = 0
        elif "content-length" in self.headers:
            self._left = _size(self.headers["content-length"], 10)
        closes = first.startswith("HTTP/1.0") or "close" in self.headers.get("connection", "").lower()
        self._keeps = not closes and self._left is not None

    def leaves_connection_usable(self) -> bool:
        return self._ended and self._keeps and not self._unread

    async def read(self) -> bytes:
        pieces = []
        while piece := await self.read_some():
            pieces.append(piece)
        return b"".join(pieces)

    async def read_some(self) -> bytes:
        """Returns the next bytes of the body, and none at its end."""
        if self._left == 0 and self._chunked and not self._ended:
            line = await self._until(b"\r\n") or await self._until(b"\r\n")  # a line break follows each chunk
            self._left = _size(line.partition(b";")[0], 16)
            while self._left == 0 and await self._until(b"\r\n"):
                pass  # trailers
        if self._left == 0:
            self._ended = True
            return b""
        if self._left is None:
            piece, self._unread = self._unread or await self._receive(), b""
            return piece
        data = self._unread or await self._more()
        piece, self._unread = data[: self._left], data[self._left :]
        self._left -= len(piece)
        return piece

    async def _until(self, end: bytes) -> bytes:
        while end not in self._unread:
            if len(self._unread) > _MAX_HEAD_BYTES:
                raise ValueError(f"the answer has over {_MAX_HEAD_BYTES} bytes of headers")
            self._unread += await self._more()
        text, _, self._unread = self._unread.partition(end)
        return text

    async def _more(self) -> bytes:
        if piece := await self._receive():
            return piece
        raise ConnectionError("the connection was closed before the answer ended")


def _size(text: str | bytes, base: int) -> int:
    if (size := int(text, base)) < 0:
        raise ValueError(f"the answer has the length {size}")
    return size
