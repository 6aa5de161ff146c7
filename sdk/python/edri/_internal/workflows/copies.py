"""Runs all copies on one thread, and watches that thread."""

from __future__ import annotations

import sys
import threading
import traceback
from asyncio.events import _get_running_loop, _set_running_loop
from collections.abc import AsyncGenerator, Callable, Mapping
from dataclasses import dataclass
from functools import partial
from queue import SimpleQueue
from typing import Any, TypeVar

from ..._values import Message
from ..host.app_parts import Outbox, Part, Wire, decode_line
from ..host.link import start_thread
from ..runtime.interpreter import first_iteration_hook, frame_of_thread
from ..runtime.interpreter_check import check_interpreter
from ..runtime.user_lines import is_in_debugger, place_of_frame, with_place
from ..warnings.scope import set_scope
from .copy import Copy
from .definitions import Step, Workflow
from .guard import guard_thread, unguard_thread
from .interrupt import interrupt
from .loop import Loop
from .turns import Dropped

T = TypeVar("T")

_UNWIND_SECONDS = 1

EarlyTurn = Callable[[Callable[[bytes], None], int, bytes, float], bool]
"""Takes a function that sends a line, an attempt's id, the fields of its result, and its duration in seconds.

If the host's offer still holds, it sends the result, plays the turn with that result, and returns True.
"""


@dataclass(eq=False)
class _Job:
    kind: str
    copy: Copy
    message: Message
    outbox: Outbox
    seconds: float = 0


class Copies(Part):
    kinds = ("turn", "look", "drop")

    def __init__(
        self,
        workflows: Mapping[tuple[str, int], Workflow[Any, Any]],
        steps: Mapping[str, Step[..., Any]],
        stuck_after: float,
    ) -> None:
        check_interpreter()
        self._workflows, self._steps, self._stuck_after = workflows, steps, stuck_after
        self._copies: dict[int, Copy] = {}  # of this connection; the link's thread owns the dict
        self._jobs: SimpleQueue[_Job | None] = SimpleQueue()
        self._queueing = threading.Lock()  # steps' threads queue early turns
        self._thread: threading.Thread | None = None
        # The job that is played, with the event of its thread's end. Whoever pops it answers it: that thread
        # or the watchdog. They share no lock, since an interrupted thread could leave it held.
        self._playing: dict[_Job, threading.Event] = {}

    def start(self, wire: Wire) -> None:
        self._wire = wire

    def hello(self) -> Message:
        self._thread = self._thread or start_thread("workflows", self._work)
        return {"workflows": [workflow._hello for workflow in self._workflows.values()]}

    def receive(self, kind: str, message: Message) -> None:
        number = message["copy"]
        if start := message.get("start"):
            self._copies[number] = Copy(number, self._workflows[start["workflow"], start["version"]], start, self._wire)
        copy = self._copies.pop(number, None) if kind == "drop" else self._copies.get(number)
        if copy:
            with self._queueing:
                copy.unwanted = copy.unwanted or kind == "drop"
                copy.received += 1
                self._jobs.put(_Job(kind, copy, message, self._wire.outbox))

    def early_turn(self, offer: Message) -> EarlyTurn | None:
        """Takes the host's offer. Call it on the link's thread, because another connection has other copies."""
        copy = self._copies.get(offer["copy"])
        return partial(self._play_early, copy, offer, self._wire.outbox) if copy else None

    def _play_early(
        self, copy: Copy, offer: Message, outbox: Outbox, put: Callable[[bytes], None], id: int, result: bytes, seconds: float
    ) -> bool:
        now_us = offer["nowUs"] + int(seconds * 1e6)
        _, news = decode_line(b'{"news":{"seq":%d,%b}}' % (offer["seq"], result))
        turn = {"now": now_us // 1000, "events": offer["events"], "news": [news]}
        with self._queueing:
            if copy.received != offer["sent"]:
                return False
            copy.received += 1
            put(b'{"result":{"id":%d,"earlyUs":%d,%b}}\n' % (id, now_us, result))
            self._jobs.put(_Job("turn", copy, turn, outbox))
        return True

    def disconnected(self) -> None:
        for number in list(self._copies):
            self.receive("drop", {"copy": number})

    def close(self) -> None:
        self._jobs.put(None)
        if self._thread:
            self._thread.join(_UNWIND_SECONDS)  # else the interpreter's end would run `finally` blocks

    def tick(self, seconds: float) -> None:
        """Only the SDK knows which run is stuck. The others merely wait behind it."""
        job = next(iter(self._playing.copy()), None)
        frame = frame_of_thread(job.copy.thread) if job else None
        self._wire.debugging = _pydevd_is_attached() or bool(frame and is_in_debugger(frame))
        if not job or not frame:
            return
        job.seconds = 0 if self._wire.debugging else job.seconds + seconds
        if job.seconds <= self._stuck_after:
            return
        text = f"the workflow has run for {self._stuck_after:g} s without waiting: move slow work into a step"
        message, stack = with_place(place_of_frame(frame), text), "".join(traceback.format_stack(frame))
        ended = self._playing.pop(job, None)
        if ended is None:
            return
        job.copy.unwanted = job.copy.dropped = True
        start_thread("interrupt", partial(interrupt, job.copy, ended))
        self._thread = start_thread("workflows", self._work)  # a call in C may block the old thread for ever
        job.outbox.send("crash", {"copy": job.copy.number, "message": message, "stack": stack[-16000:]})

    def _work(self) -> None:
        sys.set_asyncgen_hooks(firstiter=first_iteration_hook(_keep_generator, _checks_owner))
        ended = threading.Event()
        try:
            while job := self._jobs.get():
                set_scope(job.copy.scope)
                if not self._do(job, ended):
                    return
        except Dropped:  # the watchdog's came late
            pass
        except BaseException as error:  # noqa: BLE001
            self._wire.fail(error)
        finally:
            ended.set()

    def _do(self, job: _Job, ended: threading.Event) -> bool:
        """Returns False if the watchdog has replaced this thread."""
        copy = job.copy
        if copy.dropped or (copy.unwanted and job.kind != "drop"):
            return True
        _set_running_loop(copy)
        copy.thread = threading.get_ident()
        self._playing[job] = ended
        answer = b""
        if job.kind == "turn":
            answer = copy.play(job.message)
        elif job.kind == "look":
            answer = _guarded(copy.look, job.message, self._steps)
        elif copy.has_open_code():
            _guarded(copy.unwind)
        else:
            copy.unwind()
        replaced = self._playing.pop(job, None) is None
        if replaced:
            _guarded(copy.unwind)
        elif answer and self._jobs.empty():
            job.outbox.put_now(answer)
        elif answer:
            job.outbox.put(answer)
        _set_running_loop(None)
        return not replaced


def _guarded(function: Callable[..., T], *args: Any) -> T:
    """Outside a turn the guard refuses nothing, but it ends stuck code."""
    guard_thread()
    result = function(*args)
    unguard_thread()
    return result


def _keep_generator(generator: AsyncGenerator[Any, Any], is_looped: bool) -> None:
    """An unfinished generator must not end when the collector finds it."""
    if isinstance(loop := _get_running_loop(), Loop):
        loop.generators.add(generator, is_looped, loop.current_task())


def _checks_owner() -> bool:
    return isinstance(loop := _get_running_loop(), Loop) and not loop.is_older_run


def _pydevd_is_attached() -> bool:
    """The debuggers of VS Code and PyCharm are built on pydevd. They stop all threads."""
    find = getattr(sys.modules.get("pydevd"), "get_global_debugger", None)
    return bool(find and find())
