"""A worker in Python that serves tunnels: it answers each question word by word.

    edri worker run --subscription chat -- python3 answer.py

Kill it in the middle of an answer. If the tunnel is kept, the next process gets the question
again and repeats its answer, and the caller still gets each word once.
docs/guides/protocols/worker-tunnels.md describes the messages.
"""

import base64
import json
import os
import queue
import sys
import threading
import time
from collections.abc import Iterator
from typing import Any

Fields = dict[str, Any]

# Keep standard output for the protocol. All other output goes to edri's log.
protocol = os.fdopen(os.dup(1), "w")
os.dup2(2, 1)
sys.stdout = sys.stderr
writing = threading.Lock()


def say(kind: str, fields: Fields) -> int:
    """Writes a message, and returns the size of its line."""
    line = json.dumps({kind: fields}) + "\n"
    with writing:
        protocol.write(line)
        protocol.flush()
    return len(line)


class Ended(Exception):
    """The tunnel has ended, and edri wants no more of it."""


class Tunnel:
    """One tunnel. The main thread feeds it, and a thread of its own serves it."""

    def __init__(self, delivery: Fields) -> None:
        self.id: int = delivery["id"]
        self.frames: queue.SimpleQueue[tuple[Fields, int] | None] = queue.SimpleQueue()
        self.changed = threading.Condition()
        self.window = 65536
        self.ended = False

    def feed(self, kind: str, fields: Fields, size: int) -> None:
        """Takes a message of edri. It never waits, so that no tunnel delays another."""
        if kind == "frame":
            self.frames.put((fields, size))
        elif kind == "end":
            self.frames.put(None)
        with self.changed:
            self.window += fields["bytes"] if kind == "window" else 0
            self.ended = self.ended or "error" in fields
            self.changed.notify()

    def receive(self) -> Iterator[Fields]:
        """Yields the caller's frames, and lets edri send more."""
        while (item := self.frames.get()) is not None:
            say("window", {"id": self.id, "bytes": item[1]})
            yield item[0]

    def send(self, kind: str, fields: Fields) -> None:
        """Writes a frame or a commit. It waits while the caller is slow."""
        with self.changed:
            self.changed.wait_for(lambda: self.window > 0 or self.ended)
            if self.ended:
                raise Ended
        size = say(kind, {"id": self.id} | fields)
        with self.changed:
            self.window -= size


def text_of(frame: Fields) -> str:
    """Returns a message of any kind as text."""
    if "dataBase64" in frame:
        return base64.b64decode(frame["dataBase64"]).decode(errors="replace").strip()
    return str(frame.get("text", frame.get("data", "")))


def words(question: str) -> Iterator[str]:
    """Stands for a language model."""
    for word in f"You asked: {question} I will have to think about that.".split():
        time.sleep(0.05)
        yield word


def chat(tunnel: Tunnel) -> None:
    """Answers each question, and records it once."""
    for frame in tunnel.receive():
        question = text_of(frame)
        for i, word in enumerate(words(question)):
            tunnel.send("frame", {"text": " " + word if i else word})
        tunnel.send("frame", {"text": "\n"})
        asked = {"type": "chat.answered", "data": {"question": question}}
        tunnel.send("commit", {"read": frame["n"], "append": [{"stream": "questions", "event": asked}]})


def serve(tunnel: Tunnel, tunnels: dict[int, Tunnel]) -> None:
    """Runs the chat, and tells edri how it ended."""
    try:
        chat(tunnel)
        say("ack", {"id": tunnel.id})
    except Ended:
        pass
    except Exception as e:  # noqa: BLE001 - any failure of the chat must end its tunnel
        say("nak", {"id": tunnel.id, "reason": f"{type(e).__name__}: {e}"})
    del tunnels[tunnel.id]


def main() -> None:
    """Passes edri's messages to their tunnels."""
    tunnels: dict[int, Tunnel] = {}
    say("hello", {"protocol": 1, "name": "python-chat", "tunnels": 100})
    for line in sys.stdin.buffer:
        ((kind, fields),) = json.loads(line).items()
        if kind == "stop":
            break
        if kind == "deliver" and "tunnel" in fields:
            tunnels[fields["id"]] = new = Tunnel(fields)
            threading.Thread(target=serve, args=(new, tunnels), daemon=True).start()
        elif kind == "deliver":
            say("skip", {"id": fields["id"]})
        elif tunnel := tunnels.get(fields.get("id")):
            tunnel.feed(kind, fields, len(line))


main()
