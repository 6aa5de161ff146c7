"""The handler's end of a tunnel. The host keeps the tunnel; docs/guides/protocols/worker-tunnels.md has the messages."""

from __future__ import annotations

import asyncio
import base64
from collections import deque
from collections.abc import Iterable
from typing import Any

from ..._errors import Error
from ..._ops import Append, CheckStream, Delete, Op, Put
from ..._values import Message
from ..checks.options import checked
from ..connection.revisions import Seen
from ..deliveries.effects import Delivery, Reject
from ..host.app_parts import MAX_LINE_BYTES, Outbox, encode_line
from ..host.effects import worker_effects
from ..values.encode import from_json
from .end import End, decode_file, encode_message

_FIRST_WINDOW_BYTES = 64 << 10


class HandlerTunnel(End):
    """The handler's end of a tunnel. If the tunnel breaks or the caller aborts it, the handler is canceled.

    resumed is true if an earlier attempt has committed output.
    """

    def __init__(self, outbox: Outbox, deliver: Message, delivery: Delivery) -> None:
        super().__init__()
        self._seen: Seen | None = None  # only after a restore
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
        self._read = self._read_before = 0  # the last two messages that the handler has received
        self._refusal: Exception | None = None  # of a commit or a reply; it fails the attempt
        self._receivers = 0  # the calls that wait for a message
        self._committer: object = None  # the task that has committed the last message, until the handler asks for the next
        self._committed = (0, self._number)  # the input that commits cover, and _number at the last commit
        self._input_ended = self._output_ended = False

    @property
    def received(self) -> int:
        """The number of the last message that this attempt has received, or 0. It is for the option through of commit."""
        return self._read

    async def send(self, message: Any) -> None:
        """Queues a message, and waits while the caller is too far behind.

        A later attempt of a kept tunnel repeats its messages, and the caller gets none of them twice.
        It cannot repeat a reply that follows its message's commit, so such a reply gives the tunnel up.
        """
        content = _content(message)
        self._check_reply()
        await self._await_window()
        self._check_output()
        self._put("frame", {"n": self._number, **content})
        self._number += 1

    async def close_send(self) -> None:
        """Tells the caller that no more messages come. The input goes on."""
        if not self._output_ended:
            self._output_ended = True
            self._outbox.send("end", {"id": self._id})

    @checked
    async def commit(
        self, *effects: Append | CheckStream | Put | Delete, replies: object = (), through: int | None = None
    ) -> None:
        """Queues a commit of effects. If the cluster refuses it, the attempt fails.

        In a kept tunnel it also has the messages that were sent, and the next attempt gets only later input.

        replies: A list of messages that are sent if, and only if, the commit succeeds.
        through: The last message that the commit covers, as a value of received. A kept tunnel needs it if
            the handler has received several messages that no commit covers.
        """
        if not all(isinstance(effect, (Append, CheckStream, Put, Delete)) for effect in effects):
            raise TypeError("a tunnel commits Append, CheckStream, Put and Delete; return other effects at its end")
        if not isinstance(replies, (list, tuple)):
            raise TypeError(f"replies is a {type(replies).__name__}: pass a list of messages")
        commit = {"read": self._covered(through), **self._encode_effects(effects)}
        contents = [_content(reply) for reply in replies]
        await self._await_window()
        number = self._number
        if contents:
            self._check_output()
            number = number if self.kept else max(number, self._had + 1)  # only a comparison drops these replies
            commit["replies"] = [{"n": number + i, **content} for i, content in enumerate(contents)]
        self._put("commit", commit)
        self._number = number + len(contents)
        if self.kept and not self._receivers and self._committed[0] < commit["read"] == self._read:
            self._committer = asyncio.current_task()
        self._committed = (max(commit["read"], self._committed[0]), self._number)

    async def receive(self, cls: Any = Any) -> Any:
        """Returns the next message, as an instance of cls if that is given. Raises EOFError after the last."""
        await self._commit_late_replies()
        return await super().receive(cls)

    async def __anext__(self) -> Any:
        await self._commit_late_replies()
        return await super().__anext__()

    def start_anew(self) -> bool:
        """Has the next messages follow those of earlier attempts, which the caller then keeps.

        Reports whether the caller has messages that were sent after the last commit.
        """
        behind = self._number <= self._had
        self._number = max(self._number, self._had + 1)
        return behind

    def _covered(self, through: int | None) -> int:
        """Returns the last message that a commit covers."""
        if through is not None:
            if not 0 <= through <= self._read:
                raise ValueError(f"through is {through}, but the last message that was received is {self._read}")
            return through
        if self.kept and self._read_before > self._committed[0]:
            self._refusal = Error(
                "invalid",
                f"the handler has received several messages that no commit covers, up to message {self._read}; "
                "name the last one that is handled with through=",
            )
            raise self._refusal
        return self._read

    async def _commit_late_replies(self) -> None:
        """A retry does not get committed input, so it would never repeat the replies that have followed that commit."""
        self._committer = None
        read, number = self._committed
        if self.kept and 0 < read == self._read and number < self._number:
            await self.commit()

    def _check_reply(self) -> None:
        """Refuses a message that a task sends between its commit of a message and the request for the next."""
        if self._committer is asyncio.current_task():
            self._refusal = Reject(
                "the handler replies after it has committed the message, and a retry could not repeat that reply: "
                "send it before the commit, or pass it to the commit in replies="
            )
            raise self._refusal

    def _check_output(self) -> None:
        if self._output_ended:
            raise BrokenPipeError("the tunnel takes no more messages")

    def _encode_effects(self, ops: Iterable[Op]) -> Message:
        effects = worker_effects(ops)
        if self._seen:
            try:
                self._seen.check_effects(effects)
            except Error as refusal:
                self._refusal = refusal
                raise
        return effects

    def _check_attempt(self) -> None:
        """Raises the refusal of a commit or a reply, also if the handler has caught it."""
        if self._refusal:
            raise self._refusal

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
            self._receivers += 1
            try:
                await self._change()
            finally:
                self._receivers -= 1
        frame = self._input.popleft()
        self._read_before, self._read = self._read, frame["n"]
        self._outbox.send("window", {"id": self._id, "bytes": frame["lineBytes"]})
        if "dataBase64" in frame:
            return base64.b64decode(frame["dataBase64"])
        return decode_file(frame["file"]) if "file" in frame else frame.get("text", frame.get("data"))

    async def _await_window(self) -> None:
        self._check_attempt()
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


def _content(message: Any) -> Message:
    """Returns the field of a frame that has a message."""
    kind, data = encode_message(message)
    if kind == "BYTES":
        return {"dataBase64": base64.b64encode(data).decode()}
    return {"text": message} if kind == "TEXT" else {"file" if kind == "FILE" else "data": from_json(data)}
