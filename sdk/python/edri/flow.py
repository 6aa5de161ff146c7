"""What the code of a workflow calls. docs/python/workflows.md is the manual.

Functions that wait return a Future. Await it, or call its get() in a workflow that is not async.
All durations are in seconds.
"""

from __future__ import annotations

import asyncio
import logging
import random as _random
import uuid
from collections.abc import Awaitable, Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import datetime
from enum import Enum
from functools import partial
from typing import TYPE_CHECKING, Any, Literal, TypeVar, cast, overload

from ._internal.checks.options import checked
from ._internal.operations.event_types import check_pointers, type_name
from ._internal.operations.start import Conflict, Reuse, check_pass_signal
from ._internal.values.duration import Seconds
from ._internal.values.encode import encode_input
from ._internal.workflows import guard as _guard
from ._internal.workflows.compensations_stored import warn_if_arguments_change
from ._internal.workflows.copy import ContinueAsNew, Copy
from ._internal.workflows.declared_errors import Origin
from ._internal.workflows.definitions import RetryPolicy, Step, Workflow, encode_retry, milliseconds, present
from ._internal.workflows.event_wait import EventWait
from ._internal.workflows.futures import Future, Operation, Sending, Task
from ._internal.workflows.loop import running_loop
from ._internal.workflows.mistakes import check_wait, check_work
from ._internal.workflows.replay_checks import condition_holds
from ._internal.workflows.sent_values import sent as _sent
from ._internal.workflows.signals import receive_batch, take_signal
from ._internal.workflows.unfinished import OWED, compensation_name, mark_losers
from ._internal.workflows.user_function import Function, decode
from ._internal.workflows.waits import Watch, begin_race
from ._values import AnyEvent, Recorded, Run, as_event, decode_time, encode_time

if TYPE_CHECKING:
    from ._internal.workflows.definitions import P

__all__ = [
    "ContinueAsNew",
    "Future",
    "Info",
    "Task",
    "branch",
    "child",
    "compensate",
    "drain_updates",
    "emit_at",
    "first",
    "info",
    "logger",
    "new_id",
    "next_event",
    "now",
    "on_query",
    "on_update",
    "pending",
    "random",
    "receive",
    "receive_batch",
    "request",
    "signal",
    "sleep",
    "spawn",
    "unchecked",
    "until",
    "upsert",
    "version",
    "without_cancel",
]

T = TypeVar("T")
In = TypeVar("In")
F = TypeVar("F", bound="asyncio.Future[Any]")

logger = logging.getLogger("edri.flow")
"""Is silent in a replay."""
logger.addFilter(lambda _: not (isinstance(c := asyncio._get_running_loop(), Copy) and c.is_replaying()))


@dataclass(frozen=True)
class Info:
    """Describes the current run."""

    id: str
    workflow: str
    version: int
    parent: str
    """ID/NUMBER, or empty. To signal the parent, pass only its id: `parent.rpartition("/")[0]`."""
    memo: Any
    scheduled_for: datetime | None
    """The time for which a schedule has started the run."""
    position: int
    """No event that the run causes is before this position. See next_event."""
    events: int
    """The length of the history. Continue as new long before it reaches 50,000."""


def info() -> Info:
    """Describes the current run."""
    copy = _copy("info")
    start, workflow = copy.start, copy.workflow
    return Info(
        id=start["id"],
        workflow=workflow.name,
        version=workflow.version,
        parent=start.get("parent", ""),
        memo=start.get("memo"),
        scheduled_for=_time(start["scheduledFor"]) if start.get("scheduledFor") else None,
        position=int(start.get("position", 0)),
        events=copy.turn.get("events", 0),
    )


def now() -> datetime:
    """Returns the run's time, in UTC. It stands still until the code waits."""
    copy = _copy("now")
    copy.note("clock")
    return _time(copy.turn["now"])


def random() -> _random.Random:
    """Returns the run's random numbers, which are the same in each replay."""
    copy = _copy("random")
    copy.check_playing()  # each number changes the next
    return copy.random


def new_id() -> str:
    """Returns a random UUID, the same in each replay."""
    return str(uuid.UUID(int=random().getrandbits(128), version=4))


@checked
def version(change: str, lowest: int, highest: int) -> int:
    """Returns the branch that this run takes at a change of the code.

    That is highest for a run that comes here for the first time, and lowest for a run that passed here before the
    code had this call.
    """
    copy = _copy("version")
    copy.check_playing()
    if change not in copy.versions:
        copy.versions[change] = copy.turn.get("marks", {}).get(change, lowest if copy.is_replaying() else highest)
        copy.do({"op": "version", "name": change, "is": copy.versions[change], "min": lowest, "max": highest})
    if not lowest <= copy.versions[change] <= highest:
        raise RuntimeError(f"the run has version {copy.versions[change]} of {change!r}, not {lowest} to {highest}")
    return copy.versions[change]


def upsert(**attributes: Any) -> None:
    """Sets attributes that the workflow has declared. None removes an attribute."""
    _copy("upsert").do({"op": "upsert", "attributes": attributes})


@contextmanager
def unchecked() -> Iterator[None]:
    """Lets a block read the clock, use randomness or start a thread, as for a metric. That must not steer the workflow."""
    token = _guard.unchecked.set(True)
    try:
        yield
    finally:
        _guard.unchecked.reset(token)


@contextmanager
def without_cancel() -> Iterator[None]:
    """Protects the waits of a block from cancels and outer timeouts. These reach the first wait after the block."""
    copy = _copy("without_cancel")
    copy.check_playing()
    task = copy.current_task()
    if task is None:
        raise RuntimeError("flow.without_cancel does not work in a callback or a condition")
    copy.branched = True  # so that operations look up their task, and see the block
    task._blocks += 1
    try:
        yield
    finally:
        task._blocks -= 1


@checked
def sleep(seconds: Seconds) -> Future[None]:
    """Starts a durable timer. In a workflow, asyncio.sleep does the same."""
    copy = _copy("sleep")
    ms = milliseconds(max(0, seconds))
    check_wait("flow.sleep")
    copy.check_duration(ms or 0)
    return Operation(copy, {"op": "timer", "ms": ms}, lambda _: None)


@checked
def until(condition: Callable[[], object], *, timeout: Seconds | None = None) -> Future[None]:
    """Waits until a plain function of the code's variables is true. Raises TimeoutError after the timeout."""
    copy = _copy("until")
    check_wait("flow.until")
    return Watch(copy, partial(condition_holds, copy, condition), lambda: None, timeout)


@overload
def receive(name: str, cls: type[T], *, timeout: Seconds | None = None) -> Future[T]: ...
@overload
def receive(name: str, cls: Any = Any, *, timeout: Seconds | None = None) -> Future[Any]: ...
@checked
def receive(name: str, cls: Any = Any, *, timeout: Seconds | None = None) -> Future[Any]:
    """Waits for the next signal with this name, and returns its input. Raises TimeoutError after the timeout.

    It takes a signal only while the code waits for it, so a lost race or a canceled wait loses none.
    An input that does not fit cls is taken, and raises the Failure edri.invalid. Uncaught, that pauses the run.
    """
    copy = _copy("receive")
    check_wait("flow.receive")
    return Watch(copy, partial(pending, name), partial(take_signal, copy, name, cls), timeout, name)


@checked
def pending(name: str) -> int:
    """Returns how many signals with this name the code has not received."""
    copy = _copy("pending")
    copy.note("peek")
    return len(copy.mailbox.get(name, ()))


@checked
def on_query(name: str, handler: Callable[..., Any]) -> None:
    """Answers a query, also after the run's end. The handler takes one input or none, and changes nothing."""
    copy = _copy("on_query")
    copy.check_playing()
    copy.queries[name] = _plain_function(handler, "the handler of a query")


@checked
def on_update(name: str, handler: Callable[..., Any], *, validate: Callable[..., object] | None = None) -> None:
    """Answers an update. The handler takes one input or none, and may do all that a workflow may.

    validate gets the input first, and changes nothing. If it raises or returns False, the update is refused and
    leaves no trace.
    """
    copy = _copy("on_update")
    copy.check_playing()
    copy.updates[name] = Function(handler), _plain_function(validate, "a validator") if validate else None


def drain_updates() -> Future[None]:
    """Waits for the running update handlers. Call it before ContinueAsNew.

    Further updates wait for the next run, unless the code goes on to wait only for a signal, an event or a timer.
    """
    copy = _copy("drain_updates")
    copy.do({"op": "drain"})
    check_wait("flow.drain_updates")
    return Watch(copy, lambda: not copy.updating, lambda: None, None)


@checked
def compensate(function: Callable[P, object], /, *args: P.args, **kwargs: P.kwargs) -> None:
    """Has a step or a function called if the run fails or is canceled. The last compensation runs first.

    A step gets its arguments as they are now. A function gets the objects themselves.
    """
    copy = _copy("compensate")
    copy.check_playing()
    name = compensation_name(function)
    start: Callable[[], Any] = partial(copy.call, function, *args, **kwargs)
    if isinstance(function, Step):
        start = warn_if_arguments_change(name, start, (args, kwargs)) if copy.is_older_run else function._prepare(args, kwargs)
    copy.compensations.append((name, start))
    copy.unfinished.add(OWED, name, 1)


@overload
def branch(function: Callable[..., Awaitable[T]], /, *args: Any, **kwargs: Any) -> Task[T]: ...
@overload
def branch(function: Callable[..., T], /, *args: Any, **kwargs: Any) -> Task[T]: ...
@checked
def branch(function: Callable[..., Any], /, *args: Any, **kwargs: Any) -> Task[Any]:
    """Runs a function concurrently. It is asyncio.create_task for workflows that are not async."""
    copy = _copy("branch")
    return copy.create_task(copy.call(function, *args, **kwargs))


@checked
def first(*futures: F) -> Task[F]:
    """Waits until any of the futures is done, and returns the leftmost done future. The others go on."""

    async def race() -> F:
        begin_race(futures)
        if not any(future.done() for future in futures):
            await asyncio.wait(futures, return_when=asyncio.FIRST_COMPLETED)
        mark_losers(futures)
        return next(future for future in futures if future.done())

    return _copy("first").create_task(race())


@checked
def child(
    workflow: Workflow[In, T] | str,
    input: In | None = None,
    *,
    id: str = "",
    on_close: Literal["terminate", "cancel", "abandon"] | None = None,
    reuse: Reuse = "always",
    conflict: Literal["fail", "terminate"] = "fail",
    delay: Seconds | None = None,
    timeout: Seconds | None = None,
    attributes: Mapping[str, Any] | None = None,
    memo: Any = None,
    priority: int | None = None,
) -> Future[T]:
    """Starts a run, and waits for its result. on_close says what happens to the child if this run ends first.

    Without on_close, a run that returns waits for the child, and a run that fails cancels it.

    See Client.start for the options.
    """
    name, result = (workflow, Any) if isinstance(workflow, str) else (workflow.name, workflow.result_type)
    options = present(id=id, onClose=on_close, reuse=reuse.replace("_", "-"), conflict=conflict, priority=priority)
    options.update(present(delayMs=milliseconds(delay), timeoutMs=milliseconds(timeout), attributes=attributes))
    value = encode_input(workflow, input)
    command = {"op": "child", "name": name, "value": value, **options, **_value("memo", memo)}
    origin = Origin("child " + name)
    check_work("flow.child")
    return Operation(_copy("child"), command, lambda v: decode(v, result, "result of child " + name), True, origin)


@checked
def spawn(
    workflow: Workflow[In, T] | str,
    input: In | None = None,
    *,
    id: str = "",
    reuse: Reuse = "always",
    conflict: Conflict = "fail",
    delay: Seconds | None = None,
    timeout: Seconds | None = None,
    attributes: Mapping[str, Any] | None = None,
    memo: Any = None,
    priority: int | None = None,
    signal: tuple[str, Any] | None = None,
    pass_signal: bool = False,
) -> Future[Run[T]]:
    """Starts an independent run exactly once, and waits until the start is committed. See Client.start."""
    options = present(id=id, reuse=reuse.replace("_", "-"), conflict=conflict, priority=priority)
    options.update(present(delayMs=milliseconds(delay), timeoutMs=milliseconds(timeout), attributes=attributes))
    options.update({"with": {"name": signal[0], "input": signal[1]}} if signal else {})
    if pass_signal:
        check_pass_signal(id, signal, conflict, reuse)
        options["passSignal"] = True
    name = workflow if isinstance(workflow, str) else workflow.name
    value = encode_input(workflow, input)
    command = {"op": "spawn", "name": name, "value": value, **_value("memo", memo)}
    return Sending(_copy("spawn"), {**command, **options}, lambda run: Run(run["id"], int(run["number"])))


@checked
def signal(run: Run | str, name: str, input: Any = None) -> Future[None]:
    """Sends a signal to the last run with an id, exactly once, and waits until it is committed.

    input: The signal's value, which is sent as JSON.
    """
    copy = _copy("signal")
    command = {"op": "signal", "id": run if isinstance(run, str) else run.id, "name": name, "value": _sent(copy, input)}
    return Sending(copy, command, lambda _: None)


@checked
def emit_at(at: datetime, stream: str, event: AnyEvent) -> Future[None]:
    """Has an event appended at a time, exactly once, even if the run has ended by then."""
    event = as_event(event)
    if event.id or event.source or event.attributes or isinstance(event.data, bytes):
        raise ValueError("an event of emit_at has only a type and JSON data: for more, use AppendLater in a step")
    command = {"op": "emit", "name": event.type, "stream": stream, "atMs": int(encode_time(at) or 0) // 1_000_000}
    copy = _copy("emit_at")
    return Sending(copy, {**command, "value": _sent(copy, event.data)}, lambda _: None)


@checked
def request(
    type: str,
    data: Any = None,
    *,
    returns: type[T] | None = None,
    stream: str = "",
    subject: str = "",
    timeout: Seconds | None = 30,
    retry: RetryPolicy | None = None,
) -> Future[T]:
    """Sends a request to a handler, and returns the data of its response as an instance of returns.

    timeout limits each attempt. By default a timeout or a temporary problem is retried for ever.

    stream: The stream that stores the request. The default is its subject, or else its source.
    subject: The subject attribute of the request.
    retry: The retry policy.
    """
    options = present(stream=stream, subject=subject, timeoutMs=milliseconds(timeout))
    options.update(present(retry=encode_retry(retry)))
    origin = Origin("request " + type)
    check_work("flow.request")
    copy = _copy("request")
    command = {"op": "request", "name": type, **_value("value", _sent(copy, data)), **options}
    return Operation(copy, command, lambda v: decode(v, returns or Any, "response to " + type), False, origin)


@checked
def next_event(
    type: str | type[Any],
    *,
    match: Mapping[str, str | float | Enum | uuid.UUID] | None = None,
    stream_prefix: str = "",
    filter: Mapping[str, Any] | None = None,
    after: int = 0,
    timeout: Seconds | None = None,
) -> Future[Recorded]:
    """Waits for an event. match has the values that it must have, by attribute or JSON pointer.

    By default only new events count. With after=info().position, it also finds an event that a step has caused.
    Raises TimeoutError after the timeout.

    stream_prefix: Selects the events of all streams whose names start with this prefix.
    filter: Compares event attributes with `exact`, `prefix` or `suffix`. Combine conditions with `all`, `any` and
        `not`.
    """
    check_pointers(type, match or ())
    options = present(match=match, streamPrefix=stream_prefix, filter=filter, after=str(after or ""))
    check_wait("flow.next_event")
    return EventWait(_copy("next_event"), {"op": "event", "name": type_name(type), **options}, timeout)


def _copy(function: str) -> Copy:
    return cast(Copy, running_loop("flow." + function))


def _value(field: str, value: Any) -> dict[str, Any]:
    """Unlike present, it keeps an empty text."""
    return {} if value is None else {field: value}


def _time(ms: int) -> datetime:
    return decode_time(ms * 1_000_000)


def _plain_function(function: Callable[..., Any], what: str) -> Function:
    code = Function(function)
    if code.is_async:
        raise TypeError(f"{what} cannot wait: make it a plain function")
    return code
