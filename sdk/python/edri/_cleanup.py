"""Tells whether a task is in cleanup code: `finally`, the exit of a `with`, or an `except` that raises again.

A cancel waits until the task has left that code. Python has no hook for a `finally` that no exception has entered,
so this module reads the bytecode. Source files may be absent, or newer than the process.
Histories depend on the answers, which must be the same on each version of Python.
"""

from __future__ import annotations

import dis
import gc
import sys
from collections import Counter
from collections.abc import Iterator
from functools import lru_cache
from types import AsyncGeneratorType, CodeType, FrameType
from typing import Any

from ._handoff import waiting_frame

CHANGE = "edri.cleanup"
GRACE_MS = 60_000
"""How long a cancel waits for the timers of cleanup code."""

Lines = tuple[tuple[CodeType, int, dict[str, Any]], ...]
"""The code, line and globals of some frames."""

_EXITS = ("__exit__", "__aexit__")
_MATCHES = ("CHECK_EXC_MATCH", "CHECK_EG_MATCH", "JUMP_IF_NOT_EXC_MATCH")
_ENDS = ("RERAISE", "RAISE_VARARGS", "RETURN_VALUE", "JUMP_FORWARD", "JUMP_ABSOLUTE")


def cleanup_depth(coroutine: Any, blocks: int) -> int:
    """Adds to blocks how many blocks of cleanup code surround the place at which a task's coroutine is."""
    exits = 0
    of_group: int | None = None
    for frame in _frames(coroutine):
        package = frame.f_globals.get("__package__")
        if package == "asyncio":
            if frame.f_code.co_name in _EXITS:  # a TaskGroup works in its exit: that is cleanup only if its tasks are
                of_group = min((getattr(task, "_group_depth", 0) for task in _tasks_of(frame)), default=0)
        elif frame.f_code.co_name in _EXITS:
            exits += 1
        elif package != __package__:
            blocks += cleanup_lines(frame.f_code)[frame.f_lineno]
    return blocks + exits if of_group is None else max(blocks, of_group)


def calling_lines(last: FrameType | None) -> Lines:
    """Returns the lines of the stack, up to last. Each new task needs it, so it avoids calls, which the guard slows."""
    lines: Lines = ()
    frame: FrameType | None = sys._getframe(2)
    while frame:
        lines += ((frame.f_code, frame.f_lineno, frame.f_globals),)
        frame = None if frame is last else frame.f_back
    return lines


def is_cleanup(lines: Lines) -> bool:
    own = [(code, line) for code, line, names in lines if names.get("__package__") not in ("asyncio", __package__)]
    return any(code.co_name in _EXITS or cleanup_lines(code)[line] for code, line in own)


def joined_tasks(coroutine: Any) -> Iterator[object]:
    """Returns what a coroutine waits for in asyncio.wait, or in the exit of a TaskGroup."""
    for frame in _frames(coroutine):
        if frame.f_globals.get("__package__") == "asyncio":
            yield from _tasks_of(frame)


def _tasks_of(frame: FrameType) -> Any:
    if frame.f_code.co_name == "_wait":
        return frame.f_locals.get("fs", ())
    return getattr(frame.f_locals.get("self"), "_tasks", ()) if frame.f_code.co_name in _EXITS else ()


def _frames(coroutine: Any) -> Iterator[FrameType]:
    running = getattr(coroutine, "cr_running", False)
    for frame in _callers(sys._getframe(), coroutine.cr_frame) if running else _awaited(coroutine):
        yield frame
        yield from _callers(waiting_frame(frame), None)


def _callers(frame: FrameType | None, last: FrameType | None) -> Iterator[FrameType]:
    while frame:
        yield frame
        frame = None if frame is last else frame.f_back


def _awaited(link: Any) -> Iterator[FrameType]:
    while link is not None:
        for frame, inner in ("cr_frame", "cr_await"), ("ag_frame", "ag_await"), ("gi_frame", "gi_yieldfrom"):
            if getattr(link, frame, None):
                yield getattr(link, frame)
                link = getattr(link, inner)
                break
        else:  # the results of anext and __await__ have no attribute for what they wrap
            wrapped = gc.get_referents(link)[:1]
            link = next((w for w in wrapped if isinstance(w, AsyncGeneratorType) or hasattr(w, "cr_frame")), None)


@lru_cache(maxsize=4096)
def cleanup_lines(code: CodeType) -> Counter[int]:
    """Returns the number of cleanup blocks around each line that can wait."""
    program = _Bytecode(code)
    blocks = {frozenset(lines) for lines in (*program.finally_blocks(), *program.raising_clauses())}
    return Counter(line for block in blocks for line in block)


@lru_cache(maxsize=4096)
def has_handlers(code: CodeType) -> bool:
    """Reports whether a function has a `try` or a `with`."""
    program = _Bytecode(code)
    return "WITH_EXCEPT_START" in program.names or any(program.names[i] != "END_ASYNC_FOR" for i in program.handlers)


@lru_cache(maxsize=4096)
def loops_over_call(code: CodeType, offset: int) -> bool:
    """Reports whether an instruction gets the next item of `async for item in function()`."""
    program = _Bytecode(code)
    names = [name for name in program.names[: program.index.get(offset, 0) + 1] if name not in ("SETUP_FINALLY", "NOP")]
    return names[-2:] == ["GET_AITER", "GET_ANEXT"] and names[-3].startswith("CALL")


class _Bytecode:
    """A function's instructions. The compiler copies each `finally` block into an exception handler."""

    def __init__(self, code: CodeType) -> None:
        bytecode, starts = dis.Bytecode(code), dict(dis.findlinestarts(code))
        self.ops: list[dis.Instruction] = []
        self.lines: list[int] = []
        self.index: dict[int, int] = {}
        line = code.co_firstlineno
        for op in bytecode:
            line = starts.get(op.offset) or line
            self.index[op.offset] = len(self.ops)
            if op.opname not in ("EXTENDED_ARG", "NOT_TAKEN"):
                self.ops.append(op)
                self.lines.append(line)
        self.names = [op.opname for op in self.ops]
        self.table = getattr(bytecode, "exception_entries", ())  # from Python 3.11 on
        self.handlers = [i + 1 for i, name in enumerate(self.names) if name == "PUSH_EXC_INFO"]
        self.handlers += [self.index[op.argval] for op in self.ops if op.opname == "SETUP_FINALLY"]

    def finally_blocks(self) -> Iterator[set[int]]:
        for start in self.handlers:
            if self.names[start] not in ("WITH_EXCEPT_START", "END_ASYNC_FOR") and not self._is_except(start):
                body = self._body(start) if self.table else self._old_body(start)
                yield {self.lines[i] for i in body if self.names[i].startswith(("CALL", "GET_AWAITABLE", "GET_ANEXT"))}

    def raising_clauses(self) -> Iterator[range]:
        """Returns the lines between each plain `raise` and the last `except` above it."""
        clauses = {self.lines[start] for start in self.handlers if self.names[start] == "POP_TOP"}
        for i, name in enumerate(self.names):
            if name in _MATCHES:
                clauses.add(self.lines[i])
                jump = next(op for op in self.ops[i:] if "JUMP" in op.opname)
                if self.names[self.index[jump.argval]] == "POP_TOP":  # a bare `except` follows
                    clauses.add(self.lines[self.index[jump.argval]])
        raises = sorted(line for op, line in zip(self.ops, self.lines) if op.opname == "RAISE_VARARGS" and not op.arg)
        last = {max((clause for clause in clauses if clause <= line), default=line): line for line in raises}
        return (range(clause, line) for clause, line in last.items())

    def _is_except(self, start: int) -> bool:
        if self.names[start] in ("POP_TOP", "DUP_TOP"):
            return True
        ends = (*_MATCHES, *_ENDS, "POP_TOP", "PUSH_EXC_INFO")
        return next((name for name in self.names[start:] if name in ends), "") in _MATCHES

    def _body(self, start: int) -> set[int]:
        """A handler ends where its own handler begins."""
        offset = self.ops[start - 1].offset
        return {i for e in self.table if e.start <= offset < e.end for i in range(start, self.index[e.target])}

    def _old_body(self, start: int) -> set[int]:
        """Follows the jumps of Python 3.9 and 3.10, and counts the handlers that are open."""
        found: set[int] = set()
        todo = [(start, 1)]
        while todo:
            i, depth = todo.pop()
            if i in found or depth == 0:
                continue
            found.add(i)
            op = self.ops[i]
            if op.opcode in dis.hasjrel or op.opcode in dis.hasjabs:
                todo.append((self.index[op.argval], depth + op.opname.startswith("SETUP_")))
            if op.opname not in _ENDS:
                todo.append((i + 1, depth - (op.opname in ("POP_EXCEPT", "END_ASYNC_FOR"))))
        return found
