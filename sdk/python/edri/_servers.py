"""The addresses of the nodes, and the credentials."""

from __future__ import annotations

import ipaddress
import os
import re
import ssl
from codecs import BOM_UTF16_BE, BOM_UTF16_LE
from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path
from typing import Any, Union, cast
from urllib.parse import urlsplit

from ._errors import Error, NoToken
from ._internal.runtime.fork_tls import between_forks

TLS = Union[str, "os.PathLike[str]", ssl.SSLContext]
Token = Union[str, Callable[[], str]]

# A token of edri or of an OpenID issuer. The error of a missing file would repeat it.
_TOKEN_FORM = r"\s*(edri_[\w-]{43}|eyJ[\w-]+\.[\w-]+\.[\w-]*)\s*"

# ssl.VERIFY_X509_PARTIAL_CHAIN, which Python 3.9 lacks: an authority in ca.crt need not be a root.
_PARTIAL_CHAIN = 0x80000
# Like edri, OpenSSL's level 1 takes RSA keys from 1024 bits, and refuses signatures with SHA-1.
_CIPHERS = "ECDHE+AESGCM:ECDHE+CHACHA20:@SECLEVEL=1"
_CERTIFICATE = re.compile("-----BEGIN CERTIFICATE-----.+?-----END CERTIFICATE-----", re.DOTALL)


class Server:
    """One node."""

    round_trip = 0.0
    """The shortest measured round trip in seconds, or 0 before the first measurement."""

    def __init__(self, url: str, tls: TLS | None, token: Token | None) -> None:
        bare = "://" not in url
        parts = urlsplit(("https://" if tls else "http://") + url if bare else url)
        if parts.scheme not in ("http", "https") or not parts.hostname:
            raise ValueError(f"server {url!r}: use HOST:PORT, or a URL with http or https")
        self.secure = parts.scheme == "https"
        if token and not self.secure and not _is_loopback(parts.hostname):
            raise ValueError(f"server {url!r}: a token is not sent in plain text; use https")
        self.url, self.path = url, parts.path.rstrip("/")
        self.address = parts.hostname, parts.port or (7420 if bare else 443 if self.secure else 80)
        self.host = parts.netloc.rpartition("@")[2].encode("idna").decode()
        """The value of the header Host."""
        self._tls, self._token = tls, token
        self._last_context = _context(tls) if tls else None  # reports a wrong folder now
        self._first_certificate = _certificate(tls)

    def __getstate__(self) -> dict[str, object]:
        return {**vars(self), "_last_context": None}  # pickle refuses an SSLContext

    def headers(self) -> dict[str, str]:
        if not self._token:
            return {}
        try:
            token = (self._token() if callable(self._token) else self._token).strip()
            if not re.fullmatch("[!-~]+", token):
                raise ValueError("the token is empty or has characters that a header cannot carry")
        except Exception as error:
            failure = NoToken if callable(self._token) else Error
            raise failure("unauthenticated", f"get the token: {error}") from error
        return {"Authorization": "Bearer " + token}

    def has_new_certificate(self) -> bool:
        """Reports whether the client's certificate was replaced, so open connections may use an old key."""
        return _certificate(self._tls) != self._first_certificate

    def context(self, http2: bool = False) -> ssl.SSLContext | None:
        """Returns the settings for a new connection, or None without TLS."""
        if not self.secure:
            return None
        if not http2:
            return self._renewed_context()
        if isinstance(self._tls, ssl.SSLContext):
            return _OffersHTTP2.around(self._tls)
        context = _context(self._tls)
        context.set_alpn_protocols(["h2"])
        return context

    def _renewed_context(self) -> ssl.SSLContext:
        """Reads the folder for each connection, so renewed certificates need no restart."""
        if self._last_context and not self._tls:
            return self._last_context  # the system's authorities take long to load
        try:
            self._last_context = _context(self._tls)
        except OSError:  # during a renewal, the files may not match each other
            if not self._last_context:
                raise
        return self._last_context


class _OffersHTTP2(ssl.SSLContext):
    """Lends a program's own context to HTTP/2. A context cannot be copied, and its other connections use HTTP/1.1."""

    _inner: ssl.SSLContext

    @classmethod
    def around(cls, inner: ssl.SSLContext) -> ssl.SSLContext:
        outer = between_forks(cls, ssl.PROTOCOL_TLS_CLIENT)
        outer._inner = inner
        return outer

    def wrap_bio(self, *args: Any, **options: Any) -> ssl.SSLObject:
        self._inner.set_alpn_protocols(["h2"])  # a connection copies the list when it is made
        try:
            return self._inner.wrap_bio(*args, **options)
        finally:
            self._inner.set_alpn_protocols(["http/1.1"])


def find_servers(servers: str | Sequence[str] = (), tls: TLS | None = None, token: Token | None = None) -> list[Server]:
    """Applies the defaults of the environment. Under `edri workflow check`, only its own node counts."""
    if servers and all(isinstance(server, Server) for server in servers):  # an App's
        return cast("list[Server]", servers)
    if url := os.environ.get("EDRI_WORKFLOW_CHECK_URL"):
        return [Server(url, None, None)]
    servers = servers or os.environ.get("EDRI_URL") or "127.0.0.1:7420"
    urls = servers.split(",") if isinstance(servers, str) else servers
    tls = tls or os.environ.get("EDRI_TLS")
    token = token or token_from_environment()
    return [Server(url.strip(), tls, token) for url in urls]


def token_from_environment() -> Token | None:
    path = os.environ.get("EDRI_TOKEN_FILE")
    if path and not os.environ.get("EDRI_TOKEN") and re.fullmatch(_TOKEN_FORM, path) and not os.path.exists(path):
        raise ValueError("EDRI_TOKEN_FILE has a token, and not the name of a file; put the token in EDRI_TOKEN")
    return os.environ.get("EDRI_TOKEN") or (partial(_read_token, Path(path)) if path else None)


def _read_token(path: Path) -> str:
    text = path.read_bytes()  # Windows may put a byte order mark first
    return text.decode("utf-16" if text.startswith((BOM_UTF16_LE, BOM_UTF16_BE)) else "utf-8-sig")


def _context(tls: TLS | None) -> ssl.SSLContext:
    """Takes the same folders as client.TLSFolder in Go. Raises OSError for others."""
    if isinstance(tls, ssl.SSLContext):
        return tls
    return between_forks(_read_folder, Path(tls)) if tls else between_forks(ssl.create_default_context)


def _read_folder(folder: Path) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.verify_flags |= _PARTIAL_CHAIN
    context.set_ciphers(_CIPHERS)
    authorities = _CERTIFICATE.findall((folder / "ca.crt").read_text("latin-1"))  # comments may have any bytes
    if not authorities:
        raise ssl.SSLError(f"{folder / 'ca.crt'} has no certificate in PEM")
    context.load_verify_locations(cadata="\n".join(authorities))
    for holder in ("node", "client"):
        if (folder / f"{holder}.crt").exists():
            context.load_cert_chain(folder / f"{holder}.crt", folder / f"{holder}.key")
            break
    return context


def _certificate(tls: TLS | None) -> bytes:
    if not tls or isinstance(tls, ssl.SSLContext):
        return b""
    for holder in ("node", "client"):
        try:
            return Path(tls, f"{holder}.crt").read_bytes()
        except OSError:
            continue
    return b""


def _is_loopback(host: str) -> bool:
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return host == "localhost"
