"""The errors of values."""

from __future__ import annotations


class Mismatch(ValueError):
    """A value does not fit its annotation."""

    path = ""

    def __str__(self) -> str:
        return (f"{self.path}: " if self.path else "") + super().__str__()


class Ambiguous(Mismatch):
    """JSON fits two members of a union equally."""


class Unsendable(TypeError, ValueError):
    """A value would not arrive as it is. It has both bases, since callers catch either."""
