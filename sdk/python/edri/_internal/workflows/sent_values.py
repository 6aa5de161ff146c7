"""Encodes the data of the signals, requests and events that workflow code sends."""

from __future__ import annotations

import sys
from typing import TYPE_CHECKING, Any

from ..values.encode import encode_message, to_json
from ..values.pydantic_unset import with_all_fields

if TYPE_CHECKING:
    from .copy import Copy

_KEEPS_UNSET = "edri.unset"
"""The version mark of a run that omits the unset fields of Pydantic models. A history without it has all fields."""
_FEATURE_LEVEL = 8


def sent(copy: Copy, value: Any) -> Any:
    """Returns the value for a command. The unset fields of its models stay unset, unless the history has them."""
    if value is None or copy.is_older_run or "pydantic" not in sys.modules:
        return value
    try:
        text = encode_message(value)
    except (TypeError, ValueError):  # the command's encoder raises it again, with the text that a history may have
        return value
    if text == with_all_fields(to_json, value):
        return text
    # Below the level, a worker of 0.7.0 may yet have to replay the run, and it would not know the mark.
    may_mark = copy.start.get("feature", 0) >= _FEATURE_LEVEL or copy.turn.get("replay")
    return text if may_mark and copy.adopts(_KEEPS_UNSET) else value
