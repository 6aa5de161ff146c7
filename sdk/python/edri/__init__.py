"""The Python client of edri. docs/python.md is its manual.

Begin with Client. All durations are in seconds.
"""

from ._client import Client
from ._consumer import Delivery, Handler, Reject, Retry
from ._errors import Error, OutcomeUnknown, Problem, RunFailed
from ._json import ExactFloat
from ._ops import (
    Append,
    Appended,
    AppendLater,
    Cancel,
    CancelLater,
    Check,
    Delete,
    Op,
    Put,
    Respond,
    Signal,
    Start,
    Terminate,
)
from ._schema import json_schema
from ._subscribe import Target
from ._types import event
from ._values import Entry, Event, Recorded, Run

__all__ = [
    "Append",
    "AppendLater",
    "Appended",
    "Cancel",
    "CancelLater",
    "Check",
    "Client",
    "Delete",
    "Delivery",
    "Entry",
    "Error",
    "Event",
    "ExactFloat",
    "Handler",
    "Op",
    "OutcomeUnknown",
    "Problem",
    "Put",
    "Recorded",
    "Reject",
    "Respond",
    "Retry",
    "Run",
    "RunFailed",
    "Signal",
    "Start",
    "Target",
    "Terminate",
    "event",
    "json_schema",
]
