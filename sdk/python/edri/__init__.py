"""The Python client of edri. docs/python/ is its manual.

Begin with Client, AsyncClient or App. All durations are in seconds.
"""

from . import flow
from ._internal.aggregates.aggregate import Aggregate
from ._app import App
from ._async_client import AsyncClient
from ._internal.steps.attempts import Attempt, attempt
from ._internal.client.blobs import Blob
from ._internal.client.owners import OwnerCounts, OwnerErasure, OwnerReport, Unreached
from ._internal.client.blocking import Tunnel
from ._internal.tunnels.caller_end import AsyncTunnel
from ._internal.client.queues import QueueInfo, QueueKey
from ._internal.client.repairs import RepairPreview
from ._internal.client.runs import RunInfo
from ._internal.client.uploads import Upload
from ._client import Client
from ._internal.aggregates.decider import Decider
from ._internal.checks.options import ANY
from ._internal.workflows.definitions import Queue, RetryPolicy, Step, Workflow
from ._internal.deliveries.effects import Delivery, Handler, Reject, Retry
from ._errors import Error, Failure, OutcomeUnknown, Problem, RunFailed
from ._internal.values.encode import ExactFloat
from ._internal.client.key_watch import Change
from ._internal.deliveries.middleware import Work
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
from ._internal.client.output_parts import OutputPart
from ._internal.workflows.declared_errors import Timeout
from ._internal.workflows.run_events import RunEvent
from ._internal.values.json_schema import json_schema
from ._internal.tunnels.handler_end import HandlerTunnel
from ._internal.client.subscribe import Target
from ._internal.tunnels.end import File
from ._internal.operations.event_types import event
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
    "Blob",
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
    "OwnerCounts",
    "OwnerErasure",
    "OwnerReport",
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
    "Unreached",
    "Upload",
    "Work",
    "Workflow",
    "attempt",
    "event",
    "flow",
    "json_schema",
]
