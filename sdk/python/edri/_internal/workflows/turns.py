"""Collects the commands of a turn. It is the lowest layer of a workflow's event loop.

    TurnLoop   turns.py     commands and open operations
    TaskLoop   futures.py   the state that tasks and futures share
    Loop       loop.py      runs callbacks, and serves asyncio
    Copy       copy.py      runs a workflow's function
"""

from __future__ import annotations

import asyncio
import traceback
from collections.abc import Callable
from typing import TYPE_CHECKING, Union

from ..._errors import Failure
from ..._values import Message
from ..operations.failures import MAX_VALUE_BYTES, describe
from ..runtime.interpreter import collector, frame_at
from ..runtime.user_lines import place_of_frame, with_place
from ..values.encode import to_json

_RULES_THAT_ADOPT = 5
_FIVE_YEARS_MS = 5 * 365 * 86_400_000
_MARK = b'{"op":"version","name":"edri.'

Command = Union[Message, str]
"""A command, or its JSON. Frequent commands are written as text, since the guard slows each call of the encoder."""


class Dropped(BaseException):
    """Unwinds the code of a copy that nobody needs. It is no Exception, so that the code does not catch it."""


if TYPE_CHECKING:
    # The stubs call each method abstract, also those for sockets and processes.
    _Base = asyncio.BaseEventLoop
else:
    _Base = asyncio.AbstractEventLoop


class TurnLoop(_Base):
    def __init__(self) -> None:
        self.turn: Message = {}
        self.commands: list[bytes] | None = None
        """The commands of the turn that is played. None between turns, as in a query."""
        self.operations: dict[int, Callable[[Message], None]] = {}
        self.undecoded: list[Message] = []
        """The values that the code could not decode in this turn."""
        self.timing_out = False
        """A timeout has canceled its task, and has not raised TimeoutError yet."""
        self.ended = self.dropped = False
        self.thread = 0
        """The thread that runs the code now."""
        self.trace = ""
        """If set, each command names its line. This line stands for commands that have none."""
        self.rules = 0
        self.is_older_run = False
        """The run keeps the rules from before 0.7. See docs/reference/compatibility/older-runs.md."""
        self._adopted: dict[str, bool] = {}
        self._seq = 0
        self._last_begun: bytes | None = None
        self._noted: set[str] = set()

    def begin_turn(self, turn: Message) -> None:
        self.turn, self.commands, self._noted = turn, [], set()

    def place(self) -> str:
        """Returns the line of the workflow's function, which stands for faults that have no line of their own."""
        return ""

    def is_playing(self) -> bool:
        return self.commands is not None and not self.ended and not self.dropped

    def check_playing(self) -> None:
        if self.dropped:
            raise Dropped
        if collector.runs and not self.is_older_run:  # the garbage may even be that of another run
            raise RuntimeError("code that the garbage collector calls must not change a run: clean up in a `with` or `finally`")
        if self.commands is None:
            raise RuntimeError("a query or a validator must not change the run, nor wait")

    def do(self, command: Command) -> None:
        if self.dropped or self.commands is None or collector.runs:  # the guard slows each call
            self.check_playing()
        text = command if type(command) is str else to_json(command)  # at once: the code may change the value later
        if self.trace:
            text = f'{text[:-1]},"at":{to_json(describe(place_of_frame(frame_at()) or self.trace))}}}'
        encoded = text.encode()
        if len(encoded) > MAX_VALUE_BYTES:
            # Code can catch the error of any other command, so a replay needs that message unchanged.
            advice = "; store the value as a blob in a step, and return its reference" if text.startswith('{"op":"return"') else ""
            raise Failure("edri.too_large", f"a value of {len(encoded)} bytes exceeds 1 MiB{advice}", final=True)
        if self.commands is not None and not self.ended:
            self.commands.append(encoded)

    def note(self, op: str) -> None:
        """Tells the host, once in a turn, that the code reads the clock or the mailbox."""
        if op not in self._noted and self.is_playing():
            self._noted.add(op)
            self.do(f'{{"op":"{op}"}}')

    def adopts(self, change: str) -> bool:
        """Reports whether the run follows a change of this SDK. Call it only if the behaviour differs here."""
        if change not in self._adopted and self.is_playing():
            self._adopted[change] = self.would_adopt(change)
            if self._adopted[change]:
                self.do({"op": "version", "name": change, "is": 1, "min": 0, "max": 1})
        return self._adopted.get(change, False)

    def would_adopt(self, change: str) -> bool:
        is_new = self.rules >= _RULES_THAT_ADOPT and not self.turn.get("replay")
        return self._adopted.get(change, is_new or change in self.turn.get("marks", ()))

    def end(self, command: Command) -> None:
        self.do(command)
        self.ended = True

    def crash(self, message: str, stack: str, signal: str = "") -> None:
        if self.is_playing():
            self.end({"op": "crash", "message": describe(message), "stack": describe(stack[-16000:]), "signal": signal})

    def crash_here(self, message: str) -> None:
        """Pauses the run at the calling line. It is for a fault that a replay may not have, so no code may catch it."""
        self.crash(with_place(place_of_frame(frame_at()) or self.place(), message), "".join(traceback.format_stack()))

    def refuse(self, message: str) -> None:
        """Pauses the run at the calling line, and stops the code. A replay goes on, since a history may have the mistake."""
        if self.is_playing() and not self.turn.get("replay"):
            self.crash_here(message)
            raise Dropped

    def check_duration(self, ms: float) -> None:
        """Pauses the run if a timer's duration is about the time since 1970."""
        if abs(ms - self.turn["now"]) < _FIVE_YEARS_MS:
            self.refuse("a timestamp is used as a duration, so the run would wait for decades: subtract flow.now().timestamp()")

    def begin(self, command: Command, settle: Callable[[Message], None]) -> int:
        self.do(command)
        self._seq += 1
        self._last_begun = self.commands[-1] if self.commands else None
        self.operations[self._seq] = settle
        return self._seq

    def cancel_operation(self, seq: int, forget: bool) -> None:
        if not self.dropped:
            self.do({"op": "cancel", "seq": seq, **({"timedOut": True} if self.timing_out and not forget else {})})
        if forget:
            del self.operations[seq]

    def withdraw(self, seq: int) -> bool:
        if seq != self._seq or not self.commands:
            return False
        last = -2 if len(self.commands) > 1 and self.commands[-1].startswith(_MARK) else -1
        if self.commands[last] is not self._last_begun:
            return False
        self.commands.pop(last)
        del self.operations[seq]
        self._seq -= 1
        return True
