"""The Python client of edri. docs/python.md is its manual.

Begin with Client, AsyncClient or App. All durations are in seconds.
"""

from . import flow
from ._aggregate import Aggregate
from ._app import App
from ._async_client import AsyncClient
from ._attempts import Attempt, attempt
from ._blocking import Tunnel
from ._caller import AsyncTunnel
from ._calls_queues import QueueInfo, QueueKey
from ._calls_repair import RepairPreview
from ._calls_runs import RunInfo
from ._calls_uploads import Upload
from ._client import Client
from ._decider import Decider
from ._defaults import ANY
from ._define import Queue, RetryPolicy, Step, Workflow
from ._effects import Delivery, Handler, Reject, Retry
from ._errors import Error, Failure, OutcomeUnknown, Problem, RunFailed
from ._json import ExactFloat
from ._key_watch import Change
from ._middleware import Work
from ._ops import (
    Append,
    Appended,
    AppendLater,
    Cancel,
    CancelLater,
    Check,
    CheckStream,
    Delete,
    Op,
    Put,
    Respond,
    Signal,
    Start,
    Terminate,
)
from ._output_parts import OutputPart
from ._raised import Timeout
from ._run_events import RunEvent
from ._schema import json_schema
from ._served import HandlerTunnel
from ._subscribe import Target
from ._tunnel import File
from ._types import event
from ._values import Batch, Entry, Event, Recorded, Run
from ._version import __version__ as __version__

__all__ = [
    "ANY",
    "Aggregate",
    "App",
    "Append",
    "AppendLater",
    "Appended",
    "AsyncClient",
    "AsyncTunnel",
    "Attempt",
    "Batch",
    "Cancel",
    "CancelLater",
    "Change",
    "Check",
    "CheckStream",
    "Client",
    "Decider",
    "Delete",
    "Delivery",
    "Entry",
    "Error",
    "Event",
    "ExactFloat",
    "Failure",
    "File",
    "Handler",
    "HandlerTunnel",
    "Op",
    "OutcomeUnknown",
    "OutputPart",
    "Problem",
    "Put",
    "Queue",
    "QueueInfo",
    "QueueKey",
    "Recorded",
    "Reject",
    "RepairPreview",
    "Respond",
    "Retry",
    "RetryPolicy",
    "Run",
    "RunEvent",
    "RunFailed",
    "RunInfo",
    "Signal",
    "Start",
    "Step",
    "Target",
    "Terminate",
    "Timeout",
    "Tunnel",
    "Upload",
    "Work",
    "Workflow",
    "attempt",
    "event",
    "flow",
    "json_schema",
]
