"""One stream in both directions, on an HTTP/2 connection of its own (RFC 9113). Only tunnels need this.

The client never decodes headers: a procedure's error is in the stream, and the status 200 is one fixed byte.
"""

from __future__ import annotations

import struct

from ..._errors import Error
from ..._servers import Server
from .io import Connection

_DATA, _HEADERS, _RESET, _SETTINGS, _PING, _GO_AWAY, _WINDOW_UPDATE = 0, 1, 3, 4, 6, 7, 8
_END_STREAM = _ACK = 1
_END_HEADERS, _PADDED = 4, 8
_INITIAL_WINDOW_SIZE = 4  # a setting
_STREAM = 1
_STATUS_200 = 0x88
_MAX_FRAME_BYTES = 16384
_DEFAULT_WINDOW = 65535
_OWN_WINDOW = 4 << 20

_PING_SECONDS, _SILENCE_SECONDS = 2, 5


class Refused(Exception):
    """The answer's status is not 200."""


class Duplex:
    """Raises OSError if the stream ends. The caller bounds what it writes."""

    def __init__(self, connection: Connection) -> None:
        self._connection = connection
        self._unread, self._unsent = bytearray(), bytearray()
        self._initial = _DEFAULT_WINDOW
        self._windows = {0: _DEFAULT_WINDOW, _STREAM: _DEFAULT_WINDOW}
        self._greeted = self._answered = self._ended = False

    async def open(self, server: Server, path: str, headers: dict[str, str]) -> None:
        scheme = "https" if server.secure else "http"
        fields = {":method": "POST", ":scheme": scheme, ":authority": server.host, ":path": server.path + path}
        block = b"".join(b"\0" + _text(name.lower()) + _text(value) for name, value in {**fields, **headers}.items())
        if not await self._connection.open(_SILENCE_SECONDS):
            raise TimeoutError(f"no connection within {_SILENCE_SECONDS} s")
        await self._connection.send(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", _SILENCE_SECONDS)
        await self._send(_SETTINGS, 0, 0, struct.pack(">HI", _INITIAL_WINDOW_SIZE, _OWN_WINDOW))
        await self._send(_WINDOW_UPDATE, 0, 0, struct.pack(">I", _OWN_WINDOW))
        await self._send(_HEADERS, _END_HEADERS, _STREAM, block)

    async def write(self, data: bytes = b"") -> None:
        self._unsent += data
        while (size := min(len(self._unsent), _MAX_FRAME_BYTES, *self._windows.values())) > 0:
            piece = bytes(self._unsent[:size])
            del self._unsent[:size]
            self._windows = {stream: window - size for stream, window in self._windows.items()}
            await self._send(_DATA, 0, _STREAM, piece)

    async def read(self) -> bytes:
        """Returns the next bytes of the answer. It returns none if it has only heard that the node is alive."""
        if self._ended:
            raise ConnectionError("the stream has ended")
        if (piece := await self._connection.receive(_PING_SECONDS)) is None:
            await self._send(_PING, 0, 0, bytes(8))
            piece = await self._connection.receive(_SILENCE_SECONDS - _PING_SECONDS)
        if not piece:
            raise ConnectionError("the connection is closed or silent")
        if not self._greeted and piece.startswith(b"HTTP"):
            raise Error("invalid", "tunnels need HTTP/2 up to the node: connect to it directly, or through grpc_pass")
        self._greeted = True
        self._unread += piece
        data = b""
        while len(self._unread) >= (end := 9 + int.from_bytes(self._unread[:3], "big")):
            kind, flags, stream = struct.unpack(">BBI", self._unread[3:9])
            payload = bytes(self._unread[9:end])
            del self._unread[:end]
            data += await self._take(kind, flags, stream, payload)
        await self.write()
        return data

    async def _take(self, kind: int, flags: int, stream: int, payload: bytes) -> bytes:
        if kind in (_RESET, _GO_AWAY) or (kind in (_DATA, _HEADERS) and flags & _END_STREAM):
            self._ended = True
        if kind == _DATA and payload:
            for granted in (0, _STREAM):
                await self._send(_WINDOW_UPDATE, 0, granted, struct.pack(">I", len(payload)))
            return payload[1 : len(payload) - payload[0]] if flags & _PADDED else payload
        if kind == _HEADERS and not self._answered:
            self._answered = True
            if _STATUS_200 not in payload[:1]:
                raise Refused
        elif kind == _SETTINGS and not flags & _ACK:
            initial = dict(struct.iter_unpack(">HI", payload)).get(_INITIAL_WINDOW_SIZE, self._initial)
            self._windows[_STREAM] += initial - self._initial
            self._initial = initial
            await self._send(_SETTINGS, _ACK, 0, b"")
        elif kind == _PING and not flags & _ACK:
            await self._send(_PING, _ACK, 0, payload)
        elif kind == _WINDOW_UPDATE and stream in self._windows:
            self._windows[stream] += int.from_bytes(payload, "big")
        return b""

    async def _send(self, kind: int, flags: int, stream: int, payload: bytes) -> None:
        head = len(payload).to_bytes(3, "big") + struct.pack(">BBI", kind, flags, stream)
        await self._connection.send(head + payload, _SILENCE_SECONDS)


def _text(text: str) -> bytes:
    """Encodes a string of HPACK without compression."""
    data = text.encode()
    if len(data) < 127:
        return bytes([len(data)]) + data
    length, rest = [127], len(data) - 127
    while rest >= 128:
        length.append(rest & 127 | 128)
        rest >>= 7
    return bytes([*length, rest]) + data
