"""The large inputs of steps that a worker keeps for its host."""

from __future__ import annotations

import itertools
from weakref import WeakValueDictionary


class KeptInput:
    def __init__(self, ref: int, text: str) -> None:
        self.ref, self.text = ref, text


class Inputs:
    """The kept inputs of one connection. An input lives while a copy waits for its step, or while the host holds it.

    Python counts these references, so the thread of the workflows needs no lock, which an interrupt could leave held.
    """

    def __init__(self) -> None:
        self._refs = itertools.count(1)
        self._alive: WeakValueDictionary[int, KeptInput] = WeakValueDictionary()
        self._held: dict[int, list[KeptInput]] = {}  # an item for each hold; only the link's thread uses it

    def add(self, text: str) -> KeptInput:
        kept = KeptInput(next(self._refs), text)
        self._alive[kept.ref] = kept
        return kept

    def find(self, ref: int) -> str | None:
        kept = self._alive.get(ref)
        return kept.text if kept else None

    def hold(self, ref: int) -> None:
        if kept := self._alive.get(ref):
            self._held.setdefault(ref, []).append(kept)

    def release(self, ref: int) -> None:
        if others := self._held.pop(ref, [])[1:]:
            self._held[ref] = others
