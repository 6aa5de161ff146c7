"""The calls about the runs of workflows."""

from __future__ import annotations

import math
import time
import uuid
from collections.abc import AsyncGenerator, Mapping
from dataclasses import dataclass
from datetime import datetime
from types import FunctionType
from typing import TYPE_CHECKING, Any, cast, overload

from ..._errors import Error, Failure, RunFailed
from ..._ops import Cancel, Conflict, Reuse, Signal, Start, Terminate, encode_op
from ..._transport import Tries
from ..._values import Message, Result, Run, decode_time, nanoseconds
from ..checks.options import checked
from ..operations.run_names import encode_followed, encode_run
from ..values.constraints import check_constraints
from ..values.duration import Seconds, in_seconds
from ..values.encode import encode_message, from_json
from ..values.from_plain import from_plain
from ..warnings.warn import warn
from .events import Base

if TYPE_CHECKING:
    from typing_extensions import Unpack

    from ..workflows.definitions import In, Workflow
    from .start_types import StartOptions, TakesNone

# A long wait for a run is made of several calls, so that a silent node is noticed.
_WAIT_SECONDS = 10


@dataclass(frozen=True)
class RunInfo:
    """A run as it stands."""

    run: Run
    workflow: str
    version: int
    status: str
    """One of "running", "completed", "failed", "canceled", "terminated", "timed_out" and "continued"."""
    paused: bool
    note: str
    """Why the run is paused, or how it was ended from outside."""
    started: datetime
    ended: datetime | None
    attributes: Mapping[str, Any]
    memo: Any


@checked
class RunCalls(Base):
    @overload
    async def start(
        self, workflow: Workflow[In, Result], input: In, **options: Unpack[StartOptions]
    ) -> Run[Result]: ...
    @overload
    async def start(self, workflow: TakesNone[Result], **options: Unpack[StartOptions]) -> Run[Result]: ...
    @overload
    async def start(self, workflow: str, input: Any = None, **options: Unpack[StartOptions]) -> Run[Any]: ...
    async def start(
        self,
        workflow: Any,
        input: Any = None,
        *,
        id: str = "",
        version: int = 0,
        reuse: Reuse = "always",
        conflict: Conflict = "fail",
        delay: Seconds | None = None,
        timeout: Seconds | None = None,
        attributes: Mapping[str, Any] | None = None,
        memo: Any = None,
        correlation: str = "",
        signal: tuple[str, Any] | None = None,
        priority: int = 0,
        cause: str = "",
        pass_signal: bool = False,
    ) -> Run[Any]:
        """Starts a run. A workflow that is given by its name must be known to the cluster.

        input: The workflow's argument, which is sent as JSON.
        id: The id of the run. By default, edri generates a unique id.
        version: The version of the workflow to run, if you do not want the default version.
        reuse: Whether the id of an ended run may be used again: `always` (the default), `if_failed` or `never`.
        conflict: If a run with this id is open, `fail` (the default) rejects the start, `use` returns the open run, and
            `terminate` replaces it.
        delay: How long the run waits before it begins.
        timeout: The time limit of the run, counted from when the run begins.
        attributes: Values by which you can search for the run. The workflow must declare these attributes.
        memo: A JSON value to store with the run.
        correlation: The correlation id of the run's events. The default is the run's id.
        signal: The name and input of a signal to send with the start. If `conflict` is `use`, an open run also gets the
            signal.
        priority: The run's priority in queues, from 1 (highest) to 5. The default is 3.
        cause: Why the run starts, such as an invoice number. The same cause, workflow and input give the steps the same
            idempotency keys (effect ids).
        pass_signal: If the open run ends without receiving the signal, a new run starts and gets the signal. This option
            needs `id`, `signal` and `conflict="use"`.
        """
        if isinstance(workflow, FunctionType):
            raise TypeError(f"{workflow.__name__} is a plain function: put @app.workflow() above all other decorators")
        start = Start(
            workflow,
            input,
            id,
            version,
            reuse,
            conflict,
            in_seconds(delay),
            in_seconds(timeout),
            attributes,
            memo,
            correlation,
            signal,
            priority,
            cause,
            pass_signal,
        )
        op = encode_op(start, self._source)
        try:
            started = await self._execute(op)
        except Error as error:
            if error.code != "not_found" or isinstance(workflow, str):
                raise
            await self._define(workflow)  # only now: a definition could move new runs to a version without workers
            started = await self._execute(op)
        run: Run[Any] = Run(op["startRun"]["id"], int(started["runStarted"]["number"]))
        if warning := started["runStarted"].get("warning"):
            warn("doubtful-start", f"run {run.id}: {warning}")
        if not isinstance(workflow, str):  # no field, so that a run stays plain data
            object.__setattr__(run, "_result_type", workflow.result_type)
        return run

    async def _define(self, workflow: Workflow[Any, Any]) -> None:
        try:
            await self._transport.call("Workflows/Define", workflow._definition)
        except Error as error:
            if error.code != "exists":  # a newer version
                raise

    async def signal(self, run: Run | str, name: str, input: Any = None) -> None:
        """Sends a signal to a run, or to the last run with an id.

        input: The signal's value, which is sent as JSON.
        """
        await self._execute(Signal(run, name, input))

    async def wait(self, run: Run[Result] | str, *, timeout: Seconds | None = None) -> Result:
        """Returns the result of a run, or raises RunFailed. After TimeoutError the run goes on.

        timeout: How long to wait for the result. By default, there is no limit.
        """
        deadline = math.inf if timeout is None else time.monotonic() + in_seconds(timeout)
        request = encode_run(run)
        while True:
            wait = max(0.001, min(_WAIT_SECONDS, deadline - time.monotonic()))
            outcome = await self._transport.call("Workflows/Wait", {**request, "wait": nanoseconds(wait)}, wait=wait)
            if outcome["status"] == "COMPLETED":
                result = from_json(outcome.get("result", "null"))
                hint = getattr(run, "_result_type", Any)
                return cast(Result, check_constraints(from_plain(result, hint), hint))
            if outcome["status"] != "RUNNING":
                e = from_json(outcome.get("error", "{}"))
                raise RunFailed(outcome["status"].lower(), e.get("type", ""), e.get("message", ""), e.get("details"))
            if time.monotonic() >= deadline:
                raise TimeoutError(f"run {request['id']} has not ended within {timeout} s")
            request["number"] = outcome["number"]  # a later run may reuse the id

    async def query(self, run: Run | str, name: str, input: Any = None, *, returns: Any = Any, follow: bool = True) -> Any:
        """Asks a run's code, without changing the run. Raises Failure if the code fails or has no such query.

        input: The argument of the query handler.
        returns: The Python type into which the client decodes the answer.
        follow: Pass `False` to ask exactly this run, even if a later run has continued or replaced it.
        """
        named = encode_followed(run) if follow else encode_run(run)
        request = {**named, "name": name, "input": str(encode_message(input))}
        outcome = await self._transport.call("Workflows/Query", request, Tries(self._transport.timeout), _WAIT_SECONDS)
        return _answer(outcome, returns)

    async def update(self, run: Run | str, name: str, input: Any = None, *, id: str = "", returns: Any = Any) -> Any:
        """Lets a run's code change something, and returns its answer. Raises Failure if it refuses or fails.

        An update with the same id gets the first answer. After the client's timeout it raises OutcomeUnknown.

        input: The argument of the update handler.
        """
        request = {**encode_followed(run), "updateId": id or str(uuid.uuid4()), "name": name, "input": str(encode_message(input))}
        tries = Tries(self._transport.timeout)
        tries.if_unanswered = f"run {request['id']} has not answered update {name} yet: its handler may be slow, or it has no worker"
        return _answer(await self._transport.ask("Workflows/Update", request, tries, _WAIT_SECONDS), returns)

    async def cancel(self, run: Run | str, reason: str = "") -> None:
        """Asks a run to clean up and end.

        reason: An explanation that edri records with the run.
        """
        await self._execute(Cancel(run, reason))

    async def terminate(self, run: Run | str, reason: str = "") -> None:
        """Ends a run at once, without its code.

        reason: An explanation that edri records with the run.
        """
        await self._execute(Terminate(run, reason))

    async def describe(self, run: Run | str) -> RunInfo | None:
        """Returns a run as it stands, or None if it is not known."""
        message = await self._transport.find("Workflows/Get", encode_run(run))
        return _decode_run(message) if message else None

    async def runs(self, filter: str = "") -> AsyncGenerator[RunInfo, None]:
        """Yields the runs that match a filter, such as 'status = "running"', the newest first."""
        request = {"filter": filter}
        while True:
            page = await self._transport.call("Workflows/List", request)
            for message in page.get("runs", []):
                yield _decode_run(message)
            if not page.get("cursor"):
                return
            request["cursor"] = page["cursor"]


def _answer(outcome: Message, returns: Any) -> Any:
    if "error" in outcome:
        e = from_json(outcome["error"])
        raise Failure(e.get("type", ""), e.get("message", ""), e.get("details"))
    return check_constraints(from_plain(from_json(outcome.get("result", "null")), returns), returns)


def _decode_run(message: Message) -> RunInfo:
    return RunInfo(
        run=Run(message["id"], int(message["number"])),
        workflow=message["type"],
        version=message.get("version", 0),
        status=message["status"].lower(),
        paused=message.get("paused", False),
        note=message.get("note", ""),
        started=decode_time(message.get("started", 0)),
        ended=decode_time(message["ended"]) if "ended" in message else None,
        attributes=from_json(message.get("attributes", "{}")),
        memo=from_json(message.get("memo", "null")),
    )
