"""The client's side of a WebSocket (RFC 6455), as a stream of bytes. One thread reads, and any thread writes."""

from __future__ import annotations

import base64
import hashlib
import os
import socket
import ssl
import struct
import threading
from contextlib import suppress
from email.message import Message as Headers
from email.parser import BytesHeaderParser

from ..._servers import Server
from ..runtime.fork_tls import wrap_bio_between_forks

_ACCEPT_SUFFIX = b"258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
_MAX_HEAD_BYTES = 64 << 10
_READ_BYTES = 128 << 10
_MAX_OFFER_BYTES = 16 << 10
_FINAL, _BINARY, _CLOSE, _PING, _PONG = 0x80, 2, 8, 9, 10


class Refused(Exception):
    """The server answered the upgrade with another status than 101."""

    def __init__(self, status: int, headers: Headers, body: bytes) -> None:
        super().__init__(f"HTTP {status}: {' '.join(body[:500].decode(errors='replace').split())}")
        self.status, self.headers = status, headers


class _Stream:
    """A TCP connection, with TLS in memory: two threads must not use an SSLSocket at the same time."""

    def __init__(self, server: Server, timeout: float) -> None:
        context = server.context()
        self.socket = socket.create_connection(server.address, timeout)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._received, self._to_send = ssl.MemoryBIO(), ssl.MemoryBIO()
        self._writing = threading.Lock()  # taken before _ciphering
        self._ciphering = threading.Lock()
        name = server.address[0]
        self._tls = context and wrap_bio_between_forks(context, self._received, self._to_send, server_hostname=name)
        self._nonblocking = self.socket.dup()  # a socket with a timeout waits for room
        self._nonblocking.setblocking(False)
        self.unsent = b""
        """The bytes that write_at_once has left to the next write."""

    def shake_hands(self) -> None:
        while self._tls:
            try:
                self._tls.do_handshake()
                return
            except ssl.SSLWantReadError:
                self.socket.sendall(self._to_send.read())
                self._received.write(self._receive())

    def read(self) -> bytes:
        if not self._tls:
            return self._receive()
        while True:
            with self._ciphering, suppress(ssl.SSLWantReadError):
                if data := self._tls.read(_READ_BYTES):
                    return data
                raise ConnectionError("the other side closed the connection")
            data = self._receive()
            with self._ciphering:
                self._received.write(data)

    def write(self, data: bytes) -> None:
        """Waits for as long as it takes. The reader notices a dead peer, and closes the connection."""
        with self._writing:
            rest = memoryview(self.unsent + self._encrypt(data))
            self.unsent = b""
            while rest:
                with suppress(socket.timeout):
                    rest = rest[self.socket.send(rest) :]

    def write_at_once(self, data: bytes) -> bool:
        """Never waits. Reports whether it has taken the data, of which a part may stay in unsent."""
        if not self._writing.acquire(blocking=False):
            return False
        try:
            self.unsent += self._encrypt(data)
            self.unsent = self.unsent[self._nonblocking.send(self.unsent) :]
        except OSError:  # there is no room, or the connection has ended, which the reader notices
            pass
        finally:
            self._writing.release()
        return True

    def close(self) -> None:
        with self._writing:  # else a write could reach the next owner of the file descriptor
            self._nonblocking.close()
            self.socket.close()

    def _encrypt(self, data: bytes) -> bytes:
        if not self._tls:
            return data
        with self._ciphering:
            self._tls.write(data)
            return self._to_send.read()

    def _receive(self) -> bytes:
        if data := self.socket.recv(_READ_BYTES):
            return data
        raise ConnectionError("the other side closed the connection")


def _frame(data: bytes, opcode: int) -> bytes:
    size = len(data)
    if size < 126:
        head = struct.pack("!BB", _FINAL | opcode, 0x80 | size)
    elif size < 1 << 16:
        head = struct.pack("!BBH", _FINAL | opcode, 0x80 | 126, size)
    else:
        head = struct.pack("!BBQ", _FINAL | opcode, 0x80 | 127, size)
    mask = os.urandom(4)
    masked = int.from_bytes(data, "little") ^ int.from_bytes((mask * (size // 4 + 1))[:size], "little")
    return head + mask + masked.to_bytes(size, "little")


class WebSocket:
    """Raises Refused or OSError if it cannot connect. Later, each failure is an OSError."""

    def __init__(self, server: Server, path: str, headers: dict[str, str], timeout: float) -> None:
        self._stream = _Stream(server, timeout)
        self._buffer = bytearray()
        self._process = os.getpid()
        self.server, self.url = server, server.url
        try:
            self._stream.shake_hands()
            self.headers = self._upgrade(server, path, headers)
        except BaseException:
            self._stream.close()
            raise

    def set_timeout(self, seconds: float) -> None:
        """Sets how long receive bears silence."""
        self._stream.socket.settimeout(seconds)

    def send(self, data: bytes, opcode: int = _BINARY) -> None:
        self._stream.write(_frame(data, opcode))

    def offer(self, data: bytes) -> bytes | None:
        """Sends without waiting. Returns None if all is sent, and else the data for a call of send, possibly empty."""
        if len(data) > _MAX_OFFER_BYTES or os.getpid() != self._process:  # a forked child shares the socket
            return data
        try:
            if not self._stream.write_at_once(_frame(data, _BINARY)):
                return data
        except BaseException:  # of a signal's handler: nobody knows how much was written
            self.interrupt()
            raise
        return b"" if self._stream.unsent else None

    def receive(self) -> bytes:
        """Returns the data of the next frame. It need not be a whole message."""
        while True:
            first, size = self._take(2)
            if size & 0x80 or first & 0x70:
                raise ConnectionError("the server sent an invalid WebSocket frame")
            if size >= 126:
                size = int.from_bytes(self._take(2 if size == 126 else 8), "big")
            opcode, data = first & 0x0F, self._take(size)
            if opcode <= _BINARY:
                return data
            if opcode == _CLOSE:
                raise ConnectionError("the other side closed the connection")
            if opcode == _PING:
                self.send(data, _PONG)

    def interrupt(self) -> None:
        """Ends the connection, also for forked children, and wakes the threads that use it."""
        with suppress(OSError):
            self._stream.socket.shutdown(socket.SHUT_RDWR)

    def close(self) -> None:
        self.interrupt()
        self._stream.close()

    def _take(self, size: int) -> bytes:
        while len(self._buffer) < size:
            self._buffer += self._stream.read()
        data = bytes(self._buffer[:size])
        del self._buffer[:size]
        return data

    def _upgrade(self, server: Server, path: str, headers: dict[str, str]) -> Headers:
        key = base64.b64encode(os.urandom(16))
        fields = {"Host": server.host, "Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13"}
        lines = [f"{name}: {value}\r\n" for name, value in {**fields, "Sec-WebSocket-Key": key.decode(), **headers}.items()]
        self._stream.write(f"GET {server.path}{path} HTTP/1.1\r\n{''.join(lines)}\r\n".encode())
        while (end := self._buffer.find(b"\r\n\r\n")) < 0 and len(self._buffer) < _MAX_HEAD_BYTES:
            self._buffer += self._stream.read()
        first, _, rest = self._take(end + 4).partition(b"\r\n")
        if end < 0 or not first.startswith(b"HTTP/1.") or not first[9:12].isdigit():
            raise ConnectionError("the answer is not HTTP")
        answer = BytesHeaderParser().parsebytes(rest)
        if (status := int(first[9:12])) != 101:
            raise Refused(status, answer, bytes(self._buffer))
        accept = base64.b64encode(hashlib.sha1(key + _ACCEPT_SUFFIX, usedforsecurity=False).digest())
        if answer["Sec-WebSocket-Accept"] != accept.decode():
            raise ConnectionError("the answer is not a WebSocket's")
        return answer
