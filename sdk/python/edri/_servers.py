"""The addresses of the nodes, the credentials, and connections that are kept open."""

from __future__ import annotations

import ipaddress
import os
import re
import ssl
import threading
import time
from collections.abc import Callable
from http.client import HTTPConnection, HTTPSConnection
from pathlib import Path
from typing import Union
from urllib.parse import urlsplit

TLS = Union[str, "os.PathLike[str]", ssl.SSLContext]
Token = Union[str, Callable[[], str]]

# Older connections are not used again. If the other side has closed one, a write is in doubt for no reason.
_MAX_IDLE_SECONDS = 15


class Server:
    """One node. It keeps as many connections as were in use at one time."""

    def __init__(self, url: str, tls: TLS | None, token: Token | None) -> None:
        bare = "://" not in url
        parts = urlsplit(("https://" if tls else "http://") + url if bare else url)
        if parts.scheme not in ("http", "https") or not parts.hostname:
            raise ValueError(f"server {url!r}: use HOST:PORT, or a URL with http or https")
        self._secure = parts.scheme == "https"
        if token and not self._secure and not _is_loopback(parts.hostname):
            raise ValueError(f"server {url!r}: a token is not sent in plain text; use https")
        self.url, self.path = url, parts.path.rstrip("/")
        self._address = parts.hostname, parts.port or (7420 if bare else 443 if self._secure else 80)
        self._tls, self._token = tls, token
        self._lock = threading.Lock()
        self._idle: list[tuple[HTTPConnection, float]] = []
        if tls:
            _context(tls)  # reports a wrong folder now

    def headers(self) -> dict[str, str]:
        if not self._token:
            return {}
        token = (self._token() if callable(self._token) else self._token).strip()
        if not re.fullmatch("[!-~]+", token):
            raise ValueError("the token is empty or has characters that a header cannot carry")
        return {"Authorization": "Bearer " + token}

    def connect(self, timeout: float) -> HTTPConnection:
        """Returns an open connection. Release or close it."""
        with self._lock:
            while self._idle:
                connection, since = self._idle.pop()
                if connection.sock and time.monotonic() - since < _MAX_IDLE_SECONDS:
                    return connection
                connection.close()
        if self._secure:
            connection = HTTPSConnection(*self._address, timeout=timeout, context=_context(self._tls))
        else:
            connection = HTTPConnection(*self._address, timeout=timeout)
        connection.connect()
        return connection

    def release(self, connection: HTTPConnection) -> None:
        with self._lock:
            self._idle.append((connection, time.monotonic()))

    def close_idle(self) -> None:
        with self._lock:
            while self._idle:
                self._idle.pop()[0].close()


def token_from_environment() -> Token | None:
    path = os.environ.get("EDRI_TOKEN_FILE")
    return os.environ.get("EDRI_TOKEN") or (Path(path).read_text if path else None)


def _context(tls: TLS | None) -> ssl.SSLContext:
    """Reads the folder for each connection, so renewed certificates need no restart."""
    if isinstance(tls, ssl.SSLContext):
        return tls
    if not tls:
        return ssl.create_default_context()
    folder = Path(tls)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(cadata=(folder / "ca.crt").read_text())
    if (folder / "client.crt").exists():
        context.load_cert_chain(folder / "client.crt", folder / "client.key")
    return context


def _is_loopback(host: str) -> bool:
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return host == "localhost"
