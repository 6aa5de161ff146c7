"""What a consumer does when the cluster refuses a handler's effects. Go's package consumer has the same rules."""

from __future__ import annotations

import random
from collections.abc import Sequence

from ..._errors import Error
from ..._values import Message

DECIDED = "edridecided"
"""The attribute that marks the events of a decider."""

_FIRST_PAUSE_SECONDS = 0.01
_LONGEST_PAUSE_SECONDS = 4


def pause_after_conflict(effects: Sequence[Message], refusal: Error, elapsed: float, timeout: float) -> float | None:
    """Returns the seconds until the next call, or None if the refusal of the effects fails the attempt."""
    first = min(refusal.violations, default=0)  # the settlement comes before the effects
    if not first or refusal.violations[first].code != "revision_conflict" or elapsed >= timeout:
        return None
    if DECIDED not in effects[first - 1].get("append", {}).get("event", {}).get("attributes", {}):
        return None
    return random.uniform(0, min(max(elapsed, _FIRST_PAUSE_SECONDS), _LONGEST_PAUSE_SECONDS, timeout - elapsed))


def is_final(refusal: Error) -> bool:
    """Reports whether a retry could outlast the refusal, and then do the work twice, such as start a second run."""
    codes = {refusal.code, *(violation.code for violation in refusal.violations.values())}
    return bool(codes & {"exists", "id_conflict"}) and "revision_conflict" not in codes
