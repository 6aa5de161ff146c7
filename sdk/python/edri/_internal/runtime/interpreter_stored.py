"""The part of interpreter.py that only runs with older rules need."""

from __future__ import annotations

import dis
from collections.abc import Iterator


def lines_before_bare_raises(ops: list[dis.Instruction], lines: list[int], clauses: set[int]) -> Iterator[range]:
    """Returns the lines between each plain `raise` and the last `except` above it."""
    raises = sorted(line for op, line in zip(ops, lines) if op.opname == "RAISE_VARARGS" and not op.arg)
    last = {max((lines[i] for i in clauses if lines[i] <= line), default=line): line for line in raises}
    return (range(clause, line) for clause, line in last.items())
