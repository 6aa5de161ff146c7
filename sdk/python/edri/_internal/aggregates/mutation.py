"""Notices when a decider's functions change a value that they must not change."""

from __future__ import annotations

import io
import pickle
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from types import FunctionType
from typing import Any


class _Imager(pickle.Pickler):
    def reducer_override(self, obj: Any) -> Any:
        """Pickle cannot name local classes and functions."""
        return (int, (id(obj),)) if isinstance(obj, (type, FunctionType)) and obj is not int else NotImplemented


def image_of(value: object) -> bytes | None:
    """Returns bytes that change with any part of a value, or None if pickle cannot see all parts. Nothing loads them."""
    written = io.BytesIO()
    imager = _Imager(written, pickle.HIGHEST_PROTOCOL)
    imager.fast = True  # without the memo, equal values have equal bytes
    try:
        imager.dump(value)
    except Exception:  # noqa: BLE001 (a class may raise anything)
        return None
    return written.getvalue()


class InitialGuard:
    """Keeps an initial state that no aggregate uses. It changes only if initial returns shared parts."""

    def __init__(self, initial: Callable[[], object]) -> None:
        unused = initial()
        of_class = [value for name, value in vars(type(unused)).items() if isinstance(value, (list, dict, set)) and name[0] != "_"]
        self._watched = (unused, of_class)
        self._image = image_of(self._watched)

    @contextmanager
    def watching(self) -> Iterator[None]:
        """Raises after a block if the shared parts have changed, in that block or before."""
        try:
            yield
        finally:
            if self._image is not None and image_of(self._watched) != self._image:
                raise TypeError("evolve or decide has changed a value that all aggregates share: let initial make a new value in each call")
