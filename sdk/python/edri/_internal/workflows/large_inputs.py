"""Keeps the large inputs of steps in the worker. The host gets only a digest, and a number that refers to the input."""

from __future__ import annotations

import sys
from typing import Protocol

from ..host.kept_inputs import Inputs, KeptInput
from ..values.encode import to_json
from ..values.input_digest import input_digest, size_at_host
from .guard import unguard_thread

LARGE_INPUTS = "edri.inputs"
"""The version mark of a run whose steps may have inputs above 1 MiB. An earlier run may have caught edri.too_large."""
SMALL_INPUT_CHARACTERS = 64 << 10

_MAX_SENT_BYTES = (1 << 20) - 4096  # the host refuses a larger value
_MAX_KEPT_BYTES = 64 << 20


class InputOwner(Protocol):
    """The part of a running workflow that large inputs need. Copy implements it."""

    inputs: Inputs
    kept_inputs: dict[int, KeptInput]
    records_inputs: bool

    def adopts(self, change: str, /) -> bool: ...


def input_field(copy: InputOwner, step: str, text: str, is_recorded: bool) -> tuple[str, KeptInput | None]:
    """Returns the field of a step's command for a large input, and the input that the copy must keep."""
    size = size_at_host(text)
    stays = copy.adopts(LARGE_INPUTS) if size > _MAX_SENT_BYTES else not is_recorded
    if not stays:
        return f'"value":{text}', None
    if size > _MAX_KEPT_BYTES:  # the host fails the step
        return '"digest":' + to_json({"bytes": size}), None
    guard = sys.getprofile()
    unguard_thread()  # the guard slows each call, and no code of the workflow runs here
    try:
        digest = input_digest(step, text)
    finally:
        sys.setprofile(guard)
    kept = copy.inputs.add(text)
    return '"digest":' + to_json({**digest, "bytes": size, "ref": kept.ref}), kept
