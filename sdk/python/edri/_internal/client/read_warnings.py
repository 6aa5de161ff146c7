"""The warnings that a node adds to the answer of a read."""

from __future__ import annotations

from ..._values import Message
from ..warnings.warn import warn


def warn_of_read(name: str, mark: Message) -> None:
    """mark is a line of the answer that has a cursor."""
    if warning := mark.get("warning"):
        warn("deleted-events", f"read of {name}: {warning}")
    for warning in mark.get("where_warnings", []):
        warn("unmatched-field", f"read of {name}: {warning}")
