"""The errors of values."""

from __future__ import annotations

from asyncio.events import _get_running_loop
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

_MAX_CAUSES = 10


class Mismatch(ValueError):
    """A value does not fit its annotation."""

    path = ""

    def __str__(self) -> str:
        return (f"{self.path}: " if self.path else "") + super().__str__()


class Ambiguous(Mismatch):
    """JSON fits two members of a union equally."""


class Unsendable(TypeError, ValueError):
    """A value would not arrive as it is. It has both bases, since callers catch either."""


def refuse(message: str) -> None:
    """Raises Unsendable. No history may depend on such a refusal, since a later SDK may judge the value differently.

    So workflow code is paused even if it would catch the error, and a replay lets the value pass.
    """
    copy: Any = _get_running_loop()
    if hasattr(copy, "values_mark") and copy.is_playing():
        if copy.is_replaying():
            return
        copy.crash_here(message)
    raise Unsendable(message)


@contextmanager
def refusing() -> Iterator[None]:
    """Turns the errors of a block that only encodes into Unsendable."""
    try:
        yield
    except Unsendable:
        raise
    except (TypeError, ValueError) as error:
        raise Unsendable(str(error)).with_traceback(error.__traceback__) from None


def refusal_in(error: BaseException | None, depth: int = _MAX_CAUSES) -> Unsendable | None:
    """Finds a refused value in an error, its causes and its group. A retry would repeat the work and the refusal."""
    if error is None or isinstance(error, Unsendable):
        return error
    group = getattr(error, "exceptions", None)
    inner = [error.__cause__, *(group if isinstance(group, tuple) else ())] if depth else []
    return next(filter(None, (refusal_in(each, depth - 1) for each in inner if isinstance(each, BaseException))), None)
