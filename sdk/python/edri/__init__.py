"""The Python client of edri. docs/python.md is its manual.

Begin with Client. All durations are in seconds.
"""

from ._client import Client
from ._consumer import Delivery, Handler, Reject, Retry
from ._errors import Error, OutcomeUnknown, Problem, RunFailed
from ._json import ExactFloat
from ._ops import Append, Appended, Delete, Op, Put, Respond, Signal, Start
from ._subscribe import Target
from ._values import Entry, Event, Recorded, Run

__all__ = [
    "Append",
    "Appended",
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
]
