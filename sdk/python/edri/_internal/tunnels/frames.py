"""The two directions of a tunnel at its caller: numbers, windows and resends."""

from __future__ import annotations

import base64
import time
from collections import deque
from typing import NamedTuple

from ..._values import Message

_WINDOW_BYTES = 1 << 20
_FIRST_WINDOW_BYTES = 64 << 10
_KEPT_WINDOW_BYTES = 128 << 10
_MAX_PACKETS_BYTES = 256 << 10
STALL_SECONDS = 60


class Frame(NamedTuple):
    number: int
    kind: str
    data: bytes

    @property
    def cost(self) -> int:
        return max(len(self.data), 64)

    def encode(self) -> Message:
        return {"number": self.number, "kind": self.kind, "data": base64.b64encode(self.data).decode()}


class Input:
    """The frames from the handler. The other end may forget those up to taken."""

    def __init__(self, after: int, restarts: bool) -> None:
        self.restarts = restarts
        """The node may send RESTART frames."""
        self.queue: deque[Frame] = deque()
        self.have = self.taken = after
        self.held = 0
        self.closed = self.due = self.resume = False

    def push(self, frame: Frame) -> None:
        if frame.number != self.have + 1 or self.closed or self.held > 2 * _WINDOW_BYTES:
            self.due = True  # the sender does not know where this end is
        elif frame.kind == "CLOSE":
            self.have, self.closed, self.due = frame.number, True, True
        else:
            self.queue.append(frame)
            self.have, self.held = frame.number, self.held + frame.cost

    def pop(self) -> Frame:
        frame = self.queue.popleft()
        self.taken, self.held = frame.number, self.held - frame.cost
        return frame

    def ack(self, kept: bool, forgotten: int) -> Message | None:
        """Returns the report that is due. In a kept tunnel it asks for more, so it waits until there is room."""
        if not self.due or (kept and (self.closed or self.held > _WINDOW_BYTES // 2)):
            return None
        taken = self.taken if self.queue else self.have
        ack = {"have": self.have, "taken": taken, "window": _WINDOW_BYTES - kept * self.held, "closed": self.closed}
        if self.restarts:
            ack["restarts"] = True
        if self.resume:
            ack.update(resume=True, forgotten=forgotten)
        self.due = self.resume = False
        return ack


class Output:
    """The frames to the handler."""

    def __init__(self, written: Message, kept: bool, again: bool) -> None:
        self.queue: deque[Frame] = deque()
        self.sent, self.closed = int(written.get("frames", 0)), bool(written.get("closed"))
        self.held, self.window = 0, _KEPT_WINDOW_BYTES if kept else _FIRST_WINDOW_BYTES
        self.placed = kept or not again
        """This caller knows how far its predecessor came."""
        self.flowing = False
        """A live tunnel's handler has asked for the frames."""
        self._next, self._moved = 1, time.monotonic()

    def push(self, kind: str, data: bytes) -> None:
        if not self.queue:
            self._moved = time.monotonic()
        self.sent, self.closed = self.sent + 1, kind == "CLOSE"
        self.queue.append(Frame(self.sent, kind, data))
        self.held += self.queue[-1].cost

    def forget(self, number: int) -> None:
        while self.queue and self.queue[0].number <= number:
            self.held -= self.queue.popleft().cost
            self._moved = time.monotonic()

    def forgotten(self) -> int:
        """Returns the last message that has left the queue. The end of the direction can always be sent again."""
        return self.sent - (len(self.queue) or self.closed)

    def acked(self, ack: Message) -> None:
        have = int(ack.get("have", 0))
        if ack.get("resume"):
            self.placed, self.flowing, self._next, self._moved = True, True, have + 1, time.monotonic()
            if self.closed and not self.queue and have < self.sent:
                self.sent -= 1
                self.push("CLOSE", b"")
        if self.placed:
            self.forget(int(ack.get("taken", 0)))
            if not self.queue and have > self.sent:  # another caller has sent them
                self.sent, self.closed = have, bool(ack.get("closed"))
            self.window = min(max(int(ack.get("window", 0)), 1), _WINDOW_BYTES)

    def take(self) -> list[Frame]:
        """Returns the next frames for the stream."""
        frames: list[Frame] = []
        first, size = self.sent - len(self.queue) + 1, 0
        self._next = max(self._next, first)
        while self.flowing and self._next <= self.sent and size < _MAX_PACKETS_BYTES:
            frames.append(self.queue[self._next - first])
            self._next, size = self._next + 1, size + frames[-1].cost
        return frames

    def has_stalled(self) -> bool:
        return self.flowing and bool(self.queue) and time.monotonic() - self._moved > STALL_SECONDS
