"""The parts of an App (workflows, steps, handlers), and their way to the host."""

from __future__ import annotations

import asyncio
import base64
import re
from collections.abc import Callable
from queue import Empty, SimpleQueue
from typing import Union

from ..._values import Message
from ..values.encode import from_json, to_json
from ..warnings.scope import PROCESS, Scope
from .kept_inputs import Inputs

MAX_LINE_BYTES = 8 << 20

_TOKEN = re.compile(rb'"(?:[^"\\]|\\.)*"|[][{}]')

Line = Union[bytes, Callable[[], bytes]]


def encode_line(kind: str, message: Message) -> bytes:
    return f'{{"{kind}":{to_json(message)}}}\n'.encode()


def decode_line(line: bytes) -> tuple[str, Message]:
    """A tunnel's message or a key may nest deeper than Python decodes. It stays bytes, and does not end the App."""
    try:
        message: dict[str, Message] = from_json(line.decode("utf-8", "surrogatepass"))
    except RecursionError:
        field, depth = re.search(rb'[,{]"(data|value)":(?=[\[{])', line[1:]), 0
        if not field:
            raise
        for token in _TOKEN.finditer(line, field.end() + 1):
            depth += (token[0] in b"[{") - (token[0] in b"]}")
            if not depth:
                break
        raw = base64.b64encode(line[field.end() + 1 : token.end()])
        message = from_json(b'%bBase64":"%b"%b' % (line[: field.end(1) + 1], raw, line[token.end() :]))
    return message.popitem()


class Outbox:
    """The lines for one connection. After its end they are dropped, so no answer reaches the wrong host.

    It needs no bound of its own: each line answers a message, and the host limits its open messages.
    """

    def __init__(self, offer: Callable[[bytes], bytes | None] = lambda lines: lines) -> None:
        """offer writes lines without waiting. It returns None if all is written, and else the lines for the writer."""
        self.closed = False
        self._offer = offer
        self._lines: SimpleQueue[Line] = SimpleQueue()
        self._unwritten: list[None] = []  # an item for each put, until it is written: a counter without a lock
        self._taken = 0

    def put(self, line: Line) -> None:
        """Takes whole lines, or a function that returns them when they are sent."""
        if not self.closed:
            self._unwritten.append(None)
            self._lines.put(line)

    def put_now(self, lines: bytes) -> None:
        """Is put for lines that no others follow soon. It saves the writer's wake-up, unless earlier lines wait."""
        rest = lines if self.closed or self._unwritten else self._offer(lines)
        if rest is not None:
            self.put(rest)

    def send(self, kind: str, message: Message) -> None:
        self.put(encode_line(kind, message))

    def close(self) -> None:
        self.closed = True
        self._lines.put(b"")

    def take(self, timeout: float) -> bytes:
        """Returns all waiting lines, or none after the timeout. The caller writes them before it calls again."""
        del self._unwritten[: self._taken]
        self._taken = 0
        try:
            lines = [self._lines.get(timeout > 0, timeout)]  # Python 3.9 may wait for ever with a timeout of 0
        except Empty:
            return b""
        lines += [self._lines.get() for _ in range(self._lines.qsize())]
        self._taken = len(lines)
        return b"".join([line if isinstance(line, bytes) else line() for line in lines])


class Wire:
    """What the parts of a running App share. Any thread may use it."""

    def __init__(self, loop: asyncio.AbstractEventLoop, fail: Callable[[BaseException], None], scope: Scope = PROCESS) -> None:
        self.scope = scope
        """The App's. A run takes only its silenced codes."""
        self.loop = loop
        """Runs the async steps and handlers."""
        self.fail = fail
        """Ends the App with an exception."""
        self.outbox = Outbox()
        """The current connection's. Part.receive keeps it for an answer that comes later."""
        self.outbox.close()
        self.inputs = Inputs()
        """The large inputs of steps, for the current connection."""
        self.epoch = ""
        """The cluster's epoch in the last host's hello."""
        self.heard = 0
        """Grows when data comes from a host that has answered hello."""
        self.finished = False
        """No connection follows."""
        self.debugging = False
        """A debugger may stop the code at any time."""

    def send(self, kind: str, message: Message) -> None:
        self.outbox.send(kind, message)


class Part:
    """One kind of work on the App's connection. No method may block or wait for the user's code."""

    kinds: tuple[str, ...] = ()
    """The host's messages that receive gets."""

    def start(self, wire: Wire) -> None:
        """Is called once, before the App has threads. It may block."""

    def prepare(self) -> None:
        """Is called once on the link's thread, before the first connection. It may block until stop or close."""

    def prepare_again(self) -> None:
        """Is called like prepare, after a host has said that the part's definitions belong to another epoch."""

    def hello(self) -> Message:
        """Returns fields for the next hello."""
        return {}

    def restored(self) -> None:
        """The host's hello has shown that the cluster was restored or replaced."""

    def receive(self, kind: str, message: Message) -> None:
        """Is called on the thread that reads the connection, as are hello, disconnected and unsupported."""

    def disconnected(self) -> None:
        """The connection has ended."""

    def unsupported(self) -> bool:
        """No node is a host. Returns whether the part goes on without one."""
        return False

    def tick(self, seconds: float) -> None:
        """Says that the process has run for some more time. Time in which it was frozen does not count."""

    def stop(self) -> None:
        """Takes no new work."""

    def idle(self) -> bool:
        """Reports, after stop, whether all work has ended."""
        return True

    def close(self) -> None:
        """Abandons the remaining work."""
