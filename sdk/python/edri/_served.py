"""The handler's end of a tunnel. The host keeps the tunnel; docs/worker-protocol.md has the messages."""

from __future__ import annotations

import base64
from collections import deque
from typing import Any

from ._effects import Delivery
from ._errors import Error
from ._json import from_json
from ._ops import Append, CheckStream, Delete, Put
from ._parts import MAX_LINE_BYTES, Outbox, encode_line
from ._tunnel import End, decode_file, encode_message
from ._values import Message
from ._writes import worker_effects

_FIRST_WINDOW_BYTES = 64 << 10


class HandlerTunnel(End):
    """The handler's end of a tunnel. If the tunnel breaks or the caller closes it, the handler is canceled.

    resumed is true if an earlier attempt has committed output.
    """

    def __init__(self, outbox: Outbox, deliver: Message, delivery: Delivery) -> None:
        super().__init__()
        place = deliver["tunnel"]
        self.delivery = delivery
        """Of the opening event."""
        self.kept: bool = place.get("kept", False)
        self.resumed: bool = place.get("next", 1) > 1
        """An earlier attempt has committed output, so a greeting must not be repeated."""
        self._outbox, self._id = outbox, deliver["id"]
        self._number: int = place.get("next") or 1  # of the next frame
        self._had: int = place.get("sent", 0)  # the last frame that the caller has from earlier attempts
        self._window = _FIRST_WINDOW_BYTES
        self._input: deque[Message] = deque()  # bounded by the host's window
        self._read = 0
        self._committed = (0, self._number)  # _read and _number at the last commit
        self._input_ended = self._output_ended = False

    async def send(self, message: Any) -> None:
        """Queues a message, and waits while the caller is too far behind.

        A later attempt of a kept tunnel repeats its messages, and the caller gets none of them twice.
        """
        kind, data = encode_message(message)
        content: Message
        if kind == "BYTES":
            content = {"dataBase64": base64.b64encode(data).decode()}
        else:
            content = {"text": message} if kind == "TEXT" else {"file" if kind == "FILE" else "data": from_json(data)}
        await self._await_window()
        if self._output_ended:
            raise BrokenPipeError("the tunnel takes no more messages")
        self._put("frame", {"n": self._number, **content})
        self._number += 1

    async def close_send(self) -> None:
        """Tells the caller that no more messages come. The input goes on."""
        if not self._output_ended:
            self._output_ended = True
            self._outbox.send("end", {"id": self._id})

    async def commit(self, *effects: Append | CheckStream | Put | Delete) -> None:
        """Queues a commit of effects. If the cluster refuses it, the attempt fails.

        In a kept tunnel it also has the messages that were sent, and the next attempt gets only later input.
        """
        if not all(isinstance(effect, (Append, CheckStream, Put, Delete)) for effect in effects):
            raise TypeError("a tunnel commits Append, CheckStream, Put and Delete; return other effects at its end")
        commit = {"read": self._read, **worker_effects(effects)}
        await self._await_window()
        self._put("commit", commit)
        self._committed = (commit["read"], self._number)

    async def __anext__(self) -> Any:
        # A retry never repeats the replies to committed input, and would drop as many new replies instead.
        read, number = self._committed
        if self.kept and 0 < read == self._read and number < self._number:
            await self.commit()
        return await super().__anext__()

    def start_anew(self) -> bool:
        """Has the next messages follow those of earlier attempts, for a handler that cannot repeat itself.

        Reports whether the caller has messages that were sent after the last commit.
        """
        behind = self._number <= self._had
        self._number = max(self._number, self._had + 1)
        return behind

    def _accept(self, kind: str, message: Message) -> None:
        if kind == "frame":
            self._input.append(message)
        elif kind == "window":
            self._window += message["bytes"]
        else:
            self._input_ended = True
        self._changed.set()

    async def _next(self) -> Any:
        while not self._input:
            if self._input_ended:
                raise EOFError("the caller has no more messages")
            await self._change()
        frame = self._input.popleft()
        self._read = frame["n"]
        self._outbox.send("window", {"id": self._id, "bytes": frame["lineBytes"]})
        if "dataBase64" in frame:
            return base64.b64decode(frame["dataBase64"])
        return decode_file(frame["file"]) if "file" in frame else frame.get("text", frame.get("data"))

    async def _await_window(self) -> None:
        while self._window <= 0 and not self.delivery.lost.is_set():
            await self._change()
        if self.delivery.lost.is_set():  # for a task that the handler has started
            raise Error("broken", "the tunnel is over for this handler")

    def _put(self, kind: str, message: Message) -> None:
        line = encode_line(kind, {"id": self._id, **message})
        if len(line) > MAX_LINE_BYTES:
            raise Error("too_large", f"the {kind} has {len(line)} bytes, and the limit is {MAX_LINE_BYTES}")
        self._window -= len(line)
        self._outbox.put(line)
