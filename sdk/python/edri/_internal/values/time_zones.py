"""Finds times that lose their zone. JSON has only the offset, which is wrong after the next change of the clocks."""

from __future__ import annotations

from datetime import datetime, time
from typing import Any

from .round_trip import parts


def has_zone(value: Any) -> bool:
    """Reports whether a value is a time whose offset depends on its date."""
    return isinstance(value, (datetime, time)) and value.tzinfo is not None and value.tzinfo.utcoffset(None) is None


def describe_lost_zone(value: datetime | time) -> str:
    return (
        f"{type(value).__name__} would arrive without its time zone {value.tzinfo}, so it would ignore summer time: "
        "send it in UTC with the zone's name beside it, and call astimezone where it arrives"
    )


def find_lost_zone(sent: Any, got: Any, path: str = "") -> str:
    """Returns the first such time with its path and remedy, or "". A validator may have restored the zone."""
    if isinstance(got, (datetime, time)):
        is_lost = has_zone(sent) and not has_zone(got)
        return (f"{path}: " if path else "") + describe_lost_zone(sent) if is_lost else ""
    if isinstance(sent, (set, frozenset, dict)) and isinstance(got, (set, frozenset, dict)):  # items and keys
        zoned = next(filter(has_zone, sent), None)
        if zoned and not any(map(has_zone, got)):
            return f"{path or '/'}: {describe_lost_zone(zoned)}"
    after = parts(got) or {}
    for key, item in (parts(sent) or {}).items():
        if type(item) not in (str, int, float) and (lost := find_lost_zone(item, after.get(key), f"{path}/{key}")):
            return lost
    return ""
