"""The caller's end of a tunnel. internal/frames describes the exchange with the nodes.

Each direction numbers its frames, and a receiver takes only the next number. So after a broken
stream the end joins again at any node, and frames are sent again. A live tunnel's frames stay in
the queue until the handler has taken them, and a kept tunnel's until they are committed.
"""

from __future__ import annotations

import asyncio
import base64
import math
import time
from collections.abc import Awaitable, Callable, Coroutine
from contextlib import suppress
from typing import Any

from ..._errors import Error, Problem
from ..._servers import Server
from ..._transport import Transport, Tries, encode
from ..._values import Message
from ..connection.envelopes import envelope, take_message
from ..connection.http2 import Duplex, Refused
from ..connection.io_asyncio import Stream
from ..connection.node_monitor import watching
from ..connection.refusals import decode_error
from ..operations.failures import decode_problem
from ..values.encode import from_json
from ..warnings.scope import Within
from .end import End, decode_message, encode_message
from .frames import STALL_SECONDS, Frame, Input, Output

OnRestart = Callable[[int], object]
"""Discards so many of the last messages that the caller has received."""


class AsyncTunnel(End):
    """The caller's end of a tunnel. Use it in `async with`, or call close.

    The end of `async with` calls wait if all messages were received, and otherwise close.
    An exception only detaches from a kept tunnel, so its handler does not take a part of the input for the whole.
    It has the tunnel's id and key, whether it is kept, and the number of the last message received.
    Its calls raise Problem if the handler has ended the tunnel with one, and Error if the tunnel is broken.
    """

    def __init__(
        self, transport: Transport, opened: Message, key: str, ticket: str, after: int, on_restart: OnRestart | None
    ) -> None:
        super().__init__()
        self.id, self.key, self.kept = int(opened["id"]), key, bool(opened.get("kept"))
        self.received = after
        """The number of the last message that was received. Give it as `after` to go on in another caller."""
        self._transport, self._ticket, self._lost = transport, ticket, int(opened.get("lost", 0))
        self._again = int(opened.get("callers", 0)) > 1
        self._on_restart, self._discards = on_restart, False
        self._in = Input(after, restarts=self.kept)
        self._out = Output(opened.get("in", {}), self.kept, self._again)
        self._round = self._batch = 0
        self._last: int | None = None  # once the tunnel has ended: the last frame that is still to be received
        self._error: Error | Problem | None = None
        self._due = asyncio.Event()  # packets wait
        self._tasks = [self._spawn(self._stay_joined()), *([self._spawn(self._commit_all())] if self.kept else [])]

    async def __aenter__(self) -> AsyncTunnel:  # noqa: PYI034 (Python 3.9 lacks Self)
        return self

    async def __aexit__(self, kind: object, *_: object) -> None:
        if kind is not None and self.kept:
            await self.detach()
            return
        try:
            if kind is None and self._in.closed and not self._in.queue:
                await self.wait()
        finally:
            await self.close()

    async def send(self, message: Any) -> None:
        """Queues a message, and waits while the handler is too far behind."""
        with Within(self._transport.scope):
            await self._send(*encode_message(message))

    async def close_send(self) -> None:
        """Tells the handler that no more messages come."""
        with suppress(BrokenPipeError):
            await self._send("CLOSE", b"")

    async def flush(self) -> int:
        """Waits until all messages are committed or, in a live tunnel, taken. Returns the number of the last."""
        while self._last is None and (self._out.queue or not self._out.placed):
            await self._change()
        self._raise_error()
        return self._out.sent - self._out.closed

    async def wait(self) -> None:
        """Ends the input, discards further messages, and returns when the handler has finished well."""
        await self.close_send()
        self._discards = True
        async for _ in self:
            pass
        while self._last is None:
            await self._change()
        self._raise_error()

    async def close(self) -> None:
        """Leaves the tunnel. A kept tunnel's handler finishes all messages that were sent.

        Any other tunnel is aborted, unless it has ended.
        """
        if not self.kept or self._last is not None:
            await self.abort()
            return
        try:
            await self.close_send()
            await self.flush()
        finally:
            await self.detach()

    async def abort(self) -> None:
        """Ends the tunnel at once. The handler is canceled, and the messages that it has not committed are discarded."""
        if self._last is None:
            await self._abort("the caller closed the tunnel")
        await self.detach()

    async def detach(self) -> None:
        """Leaves the tunnel open, for a caller who has the key."""
        if self._last is None or self._in.have < self._last:
            self._stop(Error("unavailable", "this caller has left the tunnel"))
        for task in self._tasks:
            task.cancel()
        await asyncio.wait(self._tasks)

    async def _next(self) -> Any:
        while (frame := await self._next_frame()).kind == "RESTART":
            if self._on_restart and not self._discards:
                told = self._on_restart(from_json(frame.data)["count"])
                if isinstance(told, Awaitable):
                    await told
        return decode_message(frame.kind, frame.data)

    async def _next_frame(self) -> Frame:
        source = self._in
        while not source.queue:
            if source.closed:
                raise EOFError("the handler has no more messages")
            if self._is_over():
                self._raise_error()
                raise EOFError("the tunnel has ended")
            await self._change()
        if source.queue[0].kind == "RESTART" and not (self._on_restart or self._discards):
            raise Error("broken", "the handler was retried and its answer starts again; pass on_restart to go on")
        frame = source.pop()
        self.received = frame.number
        source.due = source.due or not self.kept
        self._due.set()
        return frame

    async def _send(self, kind: str, data: bytes) -> None:
        out = self._out
        while self._last is None and not out.closed and (not out.placed or (out.held >= out.window and data)):
            await self._change()
        self._raise_error()
        if self._last is not None or out.closed:
            raise BrokenPipeError("the tunnel takes no more messages")
        out.push(kind, data)
        self._due.set()
        self._changed.set()

    def _is_over(self) -> bool:
        return self._last is not None and self._in.have >= self._last

    def _raise_error(self) -> None:
        if self._error:
            raise self._error

    def _stop(self, error: Error) -> None:
        self._last, self._error = 0, error
        self._changed.set()

    def _spawn(self, work: Coroutine[Any, Any, None]) -> asyncio.Task[None]:
        def ended(task: asyncio.Task[None]) -> None:
            work.close()
            if not task.cancelled() and (error := task.exception()):
                self._stop(error if isinstance(error, Error) else Error("internal", repr(error)))

        task = asyncio.create_task(work)
        task.add_done_callback(ended)
        return task

    async def _abort(self, reason: str) -> None:
        self._stop(Error("broken", reason))
        with suppress(Error):  # the leader then ends a live tunnel, because this end has left
            await self._write({"end": "ABORT", "reason": reason}, Tries(5))

    async def _write(self, fields: Message, tries: Tries) -> None:
        self._batch += 1
        write = {"tunnel": self.id, "ticket": self._ticket, "batch": self._batch, **fields}
        await self._transport.call("Events/Commit", {"ops": [{"writeTunnel": write}]}, tries)

    async def _commit_all(self) -> None:
        out = self._out
        while self._last is None:
            if not out.queue:
                await self._change()
                continue
            frames = list(out.queue)
            try:
                await self._write({"frames": [frame.encode() for frame in frames]}, Tries(math.inf))
            except Error as error:
                if error.code == "already_answered":
                    return  # the stream says how the tunnel has ended
                if error.code != "already_acked":
                    raise
            out.forget(frames[-1].number)
            self._changed.set()

    async def _stay_joined(self) -> None:
        tries, refusals, serial = Tries(math.inf), None, 0
        while not self._is_over():
            server, began, serial = self._transport.current, time.monotonic(), serial + 1
            try:
                connection = Stream(server, http2=True)
                with watching(self._transport.io, server, self._transport.servers, connection.interrupt):
                    await self._exchange(connection, server, serial)
                return
            except Refused:
                await self._transport.call("Cluster/Status", {}, Tries(math.inf))  # raises if credentials are the cause
                refusals = refusals or Tries(self._transport.timeout)
                error = Error("unavailable", f"{server.url}: the stream of the tunnel was refused")
            except (OSError, ValueError) as broken:
                refusals, error = None, Error("unavailable", f"{server.url}: {broken}")
            except Error as ended:
                refusals, error = None, ended
            tries = Tries(math.inf) if time.monotonic() - began > 1 else tries
            self._transport.fail_over(server)
            await self._transport.back_off(refusals or tries, error)

    async def _exchange(self, connection: Stream, server: Server, serial: int) -> None:
        stream, writer = Duplex(connection), None
        self._round, self._out.flowing, self._in.due, self._in.resume = 0, False, self.kept, False
        try:
            headers = {"Content-Type": "application/connect+json", **server.headers()}
            await stream.open(server, "/edri.v1.Tunnels/Connect", headers)
            await self._put(stream, [{"join": {"tunnel": self.id, "ticket": self._ticket, "serial": serial}}])
            writer, unread = self._spawn(self._put_all(stream)), bytearray()
            while not self._is_over():
                unread += await stream.read()
                while (message := take_message(unread)) is not None:
                    for packet in message.get("packets", []):
                        await self._accept(packet)
                if self._out.has_stalled() and self._last is None:
                    await self._abort(f"the receiver took no data for {STALL_SECONDS} s")
                self._due.set()
                self._changed.set()
        finally:
            if writer:
                writer.cancel()
            connection.close()

    async def _put(self, stream: Duplex, packets: list[Message]) -> None:
        await stream.write(envelope(encode({"packets": [{"channel": 1, "round": self._round, **p} for p in packets]})))

    async def _put_all(self, stream: Duplex) -> None:
        while True:
            self._due.clear()
            if ack := self._in.ack(self.kept, self._out.forgotten()):
                await self._put(stream, [{"ack": ack}])
            while frames := self._out.take():
                await self._put(stream, [{"frame": frame.encode()} for frame in frames])
            await self._due.wait()

    async def _accept(self, packet: Message) -> None:
        source = self._in
        if self._is_over():
            return
        if "frame" in packet:
            frame = packet["frame"]
            source.push(
                Frame(int(frame["number"]), frame.get("kind", "BYTES"), base64.b64decode(frame.get("data", "")))
            )
            source.due = source.due or self.kept
        elif "ack" in packet and not self.kept:
            forgotten = int(packet["ack"].get("forgotten", 0))
            if forgotten > source.have == 0 and self._again:  # an earlier caller has taken these frames
                source.have = source.taken = forgotten
            if forgotten > source.have:
                self._stop(Error("broken", f"frames {source.have + 1} to {forgotten} of this live tunnel are gone"))
            self._out.acked(packet["ack"])
        elif "state" in packet:
            state = packet["state"]
            self._round, self._out.flowing = int(packet.get("round", 0)), False
            if state.get("ended"):
                self._last = int(state.get("last", 0))
                if "error" in state or "problem" in state:
                    failed = state.get("error")
                    self._error = decode_error(failed) if failed else decode_problem(from_json(state["problem"]))
            elif not self.kept and int(state.get("lost", 0)) > self._lost:
                await self._abort("the handler failed in the middle of the tunnel")
            elif not self.kept and state.get("resume"):
                source.due = source.resume = True
