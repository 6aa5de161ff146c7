"""Finds a mistake in a cron expression that the cluster accepts."""

from __future__ import annotations

from ..defaults.warning_codes import TEXTS
from ..defaults.warnings import warn

# How many values each field has. An expression with five fields has no seconds.
_FIELD_SIZES = (60, 60, 24, 31, 12, 7)


def check_steps(schedule: str, expression: str) -> None:
    fields = expression.split()
    if len(fields) not in (5, 6):  # the cluster judges other forms
        return
    for field, size in zip(fields, _FIELD_SIZES[-len(fields) :]):
        for item in field.split(","):
            step = item.partition("/")[2].removeprefix("+")
            if step.isdecimal() and int(step) > size:
                warn("cron-step-too-large", f"schedule {schedule}: {item}: {TEXTS['cron-step-too-large']}")
