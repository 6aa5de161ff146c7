"""How a call names its run."""

from __future__ import annotations

from ..._values import Message, Run


def encode_run(run: Run | str) -> Message:
    return {"id": run} if isinstance(run, str) else {"id": run.id, "number": str(run.number)}


def encode_followed(run: Run | str) -> Message:
    """Is for a call that follows the run through continue-as-new."""
    if isinstance(run, str):
        return encode_run(run)
    return {**encode_run(run), "follow": True}
