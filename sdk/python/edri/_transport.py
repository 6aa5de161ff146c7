"""Calls over HTTP/1.1, with retries and failover. Any node takes any call."""

from __future__ import annotations

import json
import logging
import random
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from http.client import HTTPException, HTTPResponse

from ._errors import Error, NoToken
from ._json import to_json
from ._process import this_process
from ._servers import Server
from ._values import Message

logger = logging.getLogger("edri")

# How long a node may take to answer before the next one is asked.
_PATIENCE_SECONDS = 5.0
# No node reads a larger request, and its refusal could be lost while the client still writes.
_MAX_REQUEST_BYTES = (8 << 20) + (64 << 10)

_JSON = {"Content-Type": "application/json"}

_RETRYABLE = {"unavailable", "not_leader", "overloaded", "outcome_unknown", "deadline_exceeded"}
_DOUBTFUL = {"outcome_unknown", "deadline_exceeded", "internal"}

# For answers without edri's code, which come from a proxy or from a node that lacks the call.
_CODE_OF_STATUS = {400: "internal", 401: "unauthenticated", 403: "denied", 404: "internal", 413: "too_large"}


class Tries:
    """The attempts of one call."""

    def __init__(self, timeout: float, stopping: Callable[[], bool] = lambda: False) -> None:
        self.in_doubt = False
        """An attempt may have been executed, although no result came."""
        self.reasons: dict[Server, str] = {}
        """Why each node failed last. One may refuse connections, while another says that there is no leader."""
        self.renewed = False
        """An attempt was repeated because its token was replaced meanwhile."""
        self._deadline = time.monotonic() + timeout
        self._stopping = stopping
        self._failures = 0

    def left(self) -> float:
        return self._deadline - time.monotonic()

    def back_off(self, error: Error) -> None:
        """Waits before the next attempt, or raises if there is none."""
        if error.code not in _RETRYABLE and not isinstance(error, NoToken):
            raise error
        self._failures += 1
        pause = 0.015 * 2 ** min(self._failures, 6) * random.uniform(0.5, 1)
        if pause >= self.left() or self._stopping():
            if isinstance(error, NoToken):
                raise error
            reasons = dict.fromkeys([*self.reasons.values(), error.message])
            raise Error("unavailable", "no node could answer in time: " + "; ".join(reasons)) from error
        if self._failures % 10 == 0:
            logger.warning("still retrying after %d attempts: %s", self._failures, error)
        elif self._failures == 1 and isinstance(error, NoToken):
            logger.warning("retrying: %s", error)
        time.sleep(pause)


class Transport:
    """Stays with one node until that one fails."""

    def __init__(self, servers: list[Server], timeout: float) -> None:
        self.timeout = timeout
        self._servers = servers
        self._current = 0

    def call(self, procedure: str, request: Message, tries: Tries | None = None, wait: float = 0) -> Message:
        """Calls a procedure that is safe to repeat. wait is how long the node may hold back its answer."""
        tries = tries or Tries(self.timeout + wait)
        body = to_json(request).encode()
        if len(body) > _MAX_REQUEST_BYTES:
            raise Error("too_large", f"the request has {len(body)} bytes, and the limit is {_MAX_REQUEST_BYTES}")
        while True:
            try:
                with self.attempt("/edri.v1." + procedure, body, _JSON, tries, wait) as response:
                    answer: Message = json.loads(response.read())
                    return answer
            except Error as error:
                tries.back_off(error)

    @contextmanager
    def attempt(
        self, path: str, body: bytes | None, headers: dict[str, str], tries: Tries, wait: float
    ) -> Iterator[HTTPResponse]:
        """Sends one request. Every failure becomes an Error, also while the response is read."""
        index = self._current
        try:
            with _exchange(self._servers[index], path, body, headers, tries, wait) as response:
                yield response
        except Error as error:
            tries.reasons[self._servers[index]] = error.message
            if error.code in _RETRYABLE and index == self._current:
                self.fail_over()
            raise

    def fail_over(self) -> None:
        self._current = (self._current + 1) % len(self._servers)

    def close(self) -> None:
        for server in self._servers:
            server.close_idle()


@contextmanager
def _exchange(
    server: Server, path: str, body: bytes | None, headers: dict[str, str], tries: Tries, wait: float
) -> Iterator[HTTPResponse]:
    # A silent node must leave time for another.
    patience = max(0.1, min(_PATIENCE_SECONDS, tries.left() / 2))
    credentials = server.headers()
    headers = {**headers, **credentials}
    process = this_process()  # a reader may be forked before its response ends
    try:
        connection = server.connect(patience)
    except OSError as error:
        raise Error("unavailable", f"{server.url}: {error}") from error
    response = None
    try:
        connection.sock.settimeout(patience + min(wait, max(0, tries.left())))
        with suppress(OSError):  # a node may refuse a request before it has read all of it
            connection.request("GET" if body is None else "POST", server.path + path, body, headers)
        response = connection.getresponse()
        if response.status != 200:
            refusal = _refusal(response, tries)
            if refusal.code == "unauthenticated" and not tries.renewed and server.headers() != credentials:
                tries.renewed = True  # a call may wait for longer than its token lasts
                raise Error("unavailable", refusal.message)
            raise refusal
        yield response
    except (OSError, HTTPException, ValueError) as error:
        tries.in_doubt = True
        connection.close()
        server.close_idle()
        raise Error("unavailable", f"{server.url}: {error!r}") from error
    finally:
        if response and response.isclosed() and process == this_process():
            server.release(connection)
        else:
            connection.close()


def _refusal(response: HTTPResponse, tries: Tries) -> Error:
    body = response.read()
    code = response.getheader("Edri-Error-Code")
    if not code or code in _DOUBTFUL:
        tries.in_doubt = True
    if not code:
        text = body[:200].decode(errors="replace").strip()
        return Error(_CODE_OF_STATUS.get(response.status, "unavailable"), f"HTTP {response.status}: {text}")
    answer = json.loads(body)
    for detail in answer.get("details", []):
        if detail["type"] == "edri.v1.Error" and "debug" in detail:
            return _decode_error(detail["debug"])
    return Error(code, answer.get("detail") or answer.get("message", ""))


def _decode_error(message: Message) -> Error:
    violations = {v.get("op", 0): _decode_error(v["error"]) for v in message.get("violations", [])}
    return Error(message["code"], message.get("message", ""), violations)
