"""Notices when a client moves to another epoch. revisions.py guards its expected revisions from then on."""

from __future__ import annotations

import logging

logger = logging.getLogger("edri")

restored_epochs: set[str] = set()
"""The epochs to which a client or a worker of this process has moved."""


class Epochs:
    """Epochs are in hex."""

    def __init__(self) -> None:
        self._state = "", 0  # a move replaces it as a whole, so threads and forks need no lock

    @property
    def current(self) -> str:
        return self._state[0]

    @property
    def moves(self) -> int:
        return self._state[1]

    def meet(self, epoch: str | None) -> str:
        """Notes and returns the epoch of an answer."""
        before, moves = self._state
        if epoch and epoch != before:
            if before:
                restored_epochs.add(epoch)
                logger.warning(
                    "the client has moved from epoch %s to %s: the cluster was restored or replaced, "
                    "or the addresses are of separate clusters",
                    before,
                    epoch,
                )
            self._state = epoch, moves + 1 if before else 0
        return epoch or before
