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
    return text if copy.adopts_from_level(8, _KEEPS_UNSET) else value
