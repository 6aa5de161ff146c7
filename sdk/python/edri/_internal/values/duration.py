"""The type of an option that is a duration."""

from __future__ import annotations

from datetime import timedelta
from typing import Union, overload

Seconds = Union[float, timedelta]


@overload
def in_seconds(duration: Seconds) -> float: ...
@overload
def in_seconds(duration: None) -> None: ...
def in_seconds(duration: Seconds | None) -> float | None:
    return duration.total_seconds() if isinstance(duration, timedelta) else duration
