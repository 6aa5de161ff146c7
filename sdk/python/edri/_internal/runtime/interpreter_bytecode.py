"""The part of interpreter.py that reads code objects and their instructions.

Python has no hook for a `finally` that no exception has entered. Source files may be absent, or newer than the process.
"""

from __future__ import annotations

import dis
import inspect
import re
from collections import Counter
from collections.abc import Iterator
from functools import lru_cache
from types import CodeType, FrameType, FunctionType
from typing import Any

from .interpreter_stored import lines_before_bare_raises

_PADDING = dis.opmap.get("CACHE"), dis.EXTENDED_ARG
_USE_BY_NAME = {
    "discarded": "POP_TOP",
    "tested": r"TO_BOOL|UNARY_NOT|\w*JUMP\w*_IF_(TRUE|FALSE)\w*",
    "formatted": "FORMAT_VALUE|FORMAT_SIMPLE",
}
_USES = [next((use for use, names in _USE_BY_NAME.items() if re.fullmatch(names, name)), "") for name in dis.opname]
"""What each instruction does with the result of the call before it, by opcode."""
_INSTRUCTION_BYTES = 2
_ASSERTS = ("LOAD_ASSERTION_ERROR", "LOAD_COMMON_CONSTANT")
_LEAVES = ("RETURN", "RAISE", "RERAISE", "POP_EXCEPT")
_MATCHES = ("CHECK_EXC_MATCH", "CHECK_EG_MATCH", "JUMP_IF_NOT_EXC_MATCH")
_ENDS = ("RERAISE", "RAISE_VARARGS", "RETURN_VALUE", "JUMP_FORWARD", "JUMP_ABSOLUTE")


def is_async_def(function: FunctionType) -> bool:
    return bool(function.__code__.co_flags & inspect.CO_COROUTINE)


def place_of_function(function: object) -> str:
    """Returns FILE:LINE, or nothing for a callable that has no code."""
    code = getattr(function, "__code__", None)
    return f"{code.co_filename}:{code.co_firstlineno}" if code else ""


def generated_parameters(method: object) -> set[str] | None:
    """Returns the parameters after self, if dataclasses has generated the method."""
    code = getattr(method, "__code__", None)
    if code is None or code.co_filename != "<string>":
        return None
    return set(code.co_varnames[1 : code.co_argcount + code.co_kwonlyargcount])


def mentions(function: object, words: tuple[str, ...]) -> bool:
    """Reports whether a function's code has one of the words as a name or a constant."""
    items: list[Any] = [getattr(function, "__code__", None)]
    for item in items:
        if isinstance(item, CodeType):
            items += item.co_consts + item.co_names
        elif isinstance(item, tuple):
            items += item
    return any(isinstance(item, str) and item in words for item in items)


def use_of_result(frame: FrameType) -> str:
    """Returns "discarded", "tested" or "formatted" if that is all that a frame does with the result of its current call."""
    for opcode in frame.f_code.co_code[frame.f_lasti + _INSTRUCTION_BYTES :: _INSTRUCTION_BYTES]:
        if opcode not in _PADDING:
            return _USES[opcode]
    return ""


@lru_cache(maxsize=4096)
def cleanup_lines(code: CodeType, any_raise: bool) -> Counter[int]:
    """Returns the number of cleanup blocks around each line that can wait. any_raise is false in an older run."""
    program = _Bytecode(code)
    clauses = program.raising_clauses() if any_raise else lines_before_bare_raises(program.ops, program.lines, program.clauses())
    blocks = {frozenset(lines) for lines in (*program.finally_blocks(), *clauses)}
    return Counter(line for block in blocks for line in block)


@lru_cache(maxsize=4096)
def has_handlers(code: CodeType) -> bool:
    """Reports whether a function has a `try` or a `with`."""
    program = _Bytecode(code)
    return "WITH_EXCEPT_START" in program.names or any(program.names[i] != "END_ASYNC_FOR" for i in program.handlers)


@lru_cache(maxsize=4096)
def loop_source(code: CodeType, offset: int) -> str:
    """If an instruction gets the next item of an `async for`, returns the name of the instruction that made the iterable."""
    program = _Bytecode(code)
    names = [name for name in program.names[: program.index.get(offset, 0) + 1] if name not in ("SETUP_FINALLY", "NOP")]
    return names[-3] if names[-2:] == ["GET_AITER", "GET_ANEXT"] else ""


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

    def clauses(self) -> set[int]:
        """Returns an instruction from the head of each `except` block."""
        clauses = {start for start in self.handlers if self.names[start] == "POP_TOP"}
        for i, name in enumerate(self.names):
            if name in _MATCHES:
                clauses.add(i)
                jump = next(op for op in self.ops[i:] if "JUMP" in op.opname)
                if self.names[self.index[jump.argval]] == "POP_TOP":  # a bare `except` follows
                    clauses.add(self.index[jump.argval])
        return clauses

    def raising_clauses(self) -> Iterator[range]:
        """Returns the lines of each `except` block up to the end of its last `raise`."""
        starts = [start for start in self.handlers if self._is_except(start)]
        bodies = [self._handled(start) if self.table else self._old_body(start) for start in starts]
        clauses, raises = self.clauses(), self._raises()
        last: dict[int, int] = {}
        for body in sorted(bodies, key=len):  # a `raise` belongs to the innermost block around it
            heads = [self.lines[i] for i in clauses & body]
            for i in raises & body:
                head = max((line for line in heads if line <= self.lines[i]), default=0)
                last[head] = max(last.get(head, 0), self._last_line(i))
            clauses -= body
            raises -= body
        return (range(head, line + 1) for head, line in last.items() if head)

    def _raises(self) -> set[int]:
        """Leaves out `assert`, which the option -O removes."""
        raises = set()
        asserts = False
        for i, op in enumerate(self.ops):
            if op.opname in _ASSERTS and not op.arg:
                asserts = True
            elif op.opname == "RAISE_VARARGS":
                if not asserts:
                    raises.add(i)
                asserts = False
        return raises

    def _last_line(self, end: int) -> int:
        """Returns the last line of the statement that ends with an instruction."""
        start = end
        while start and self.lines[start - 1] >= self.lines[end] and not self.names[start - 1].startswith(_LEAVES):
            start -= 1
        return max(self.lines[start : end + 1])

    def _handled(self, start: int) -> set[int]:
        """Returns the instructions inside a handler. Unlike _body, it leaves out copies of later code."""
        offset = self.ops[start - 1].offset
        targets = {e.target for e in self.table if e.start <= offset < e.end}
        found: set[int] = set()
        while targets:
            covered = [e for e in self.table if e.target in targets]
            new = {self.index[at] for e in covered for at in range(e.start, e.end) if at in self.index} - found
            found |= new
            targets = {e.target for e in self.table if self.index[e.target] in new} - {offset}  # that is the `try` block
        return found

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
