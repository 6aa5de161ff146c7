"""One session, and the sequences of its commits."""

from __future__ import annotations

from dataclasses import dataclass

from ..._transport import with_ops
from ..._values import Message


@dataclass
class Session:
    epoch: str  # a cluster that was restored from a backup gives the same ids to other sessions
    epoch_hex: str
    id: str
    done: int = 0  # the last sequence that is known to be used
    reserved: int = 0  # the sequences up to this one belong to commits that may have been executed

    def encode(self, ops: list[bytes], ahead: int = 0, each: bool = False) -> bytes:
        turn: Message = {"session": self.id, "sequence": self.done + 1 + ahead, "ackedThrough": self.done}
        if ahead:
            turn["afterSuccess"] = True
        return with_ops({"epoch": self.epoch, **turn, "each": each}, ops)
