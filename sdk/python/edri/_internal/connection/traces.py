"""Makes spans with OpenTelemetry, once the program has set a tracer provider. See docs/operate/traces.md.

This module never imports OpenTelemetry first, so a program without it pays one look-up for each call.
A span has names, ids and the type of an error, and never data or an error's message.
"""

from __future__ import annotations

import importlib
import sys
from collections.abc import Callable, Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager, nullcontext
from functools import cache
from typing import Any

from ..._errors import Error, Failure
from ..._values import Message, Recorded

_NAMES = ("traceparent", "tracestate")
_WITH_EVENT = ("append", "appendLater", "respond")
_MAX_STATE_BYTES = 512
_MAX_OTHER_ATTRIBUTES = 61


def is_on() -> bool:
    api = sys.modules.get("opentelemetry.trace")
    try:
        return api is not None and not isinstance(
            api.get_tracer_provider(), (api.ProxyTracerProvider, api.NoOpTracerProvider)
        )
    except AttributeError:  # another thread is still importing it
        return False


@cache
def _library() -> tuple[Any, Any, Any, Any]:
    """Returns the API, the tracer, the propagator and an empty context."""
    api = sys.modules["opentelemetry.trace"]
    w3c = importlib.import_module("opentelemetry.trace.propagation.tracecontext")
    empty = importlib.import_module("opentelemetry.context").Context()
    return api, api.get_tracer("edri"), w3c.TraceContextTextMapPropagator(), empty


def trace_of(attributes: Mapping[str, Any]) -> dict[str, str]:
    """Returns the trace of an event's attributes or of a step's message."""
    return {name: str(attributes[name]) for name in _NAMES if name in attributes and "traceparent" in attributes}


class Span:
    """Make it only if is_on() is true. Without a parent, it is a child of the current span."""

    def __init__(self, name: str, kind: str, attributes: Message, parent: Mapping[str, str] | None = None) -> None:
        self._api, tracer, propagator, empty = _library()
        context = None if parent is None else propagator.extract(parent, empty)
        self._span = tracer.start_span(name, context, getattr(self._api.SpanKind, kind), attributes)
        self.trace: dict[str, str] = {}
        propagator.inject(self.trace, self._api.set_span_in_context(self._span))
        if len(self.trace.get("tracestate", "")) > _MAX_STATE_BYTES:
            del self.trace["tracestate"]

    @contextmanager
    def current(self, ends: bool = True) -> Iterator[None]:
        """An exception always ends the span."""
        try:
            with self._api.use_span(self._span, record_exception=False, set_status_on_exception=False):
                yield
        except BaseException as error:
            failure = error.code if isinstance(error, Error) else type(error).__name__
            failure = error.type if isinstance(error, Failure) else failure
            self._span.set_attribute("error.type", failure)
            self._span.set_status(self._api.Status(self._api.StatusCode.ERROR, failure))
            self.end()
            raise
        if ends:
            self.end()

    def end(self) -> None:
        self._span.end()


def _messaging(operation: str, kind: str, type: str, id: str) -> Message:
    return {
        "messaging.system": "edri",
        "messaging.operation.name": operation,
        "messaging.operation.type": kind,
        **({"messaging.destination.name": type, "messaging.message.id": id} if type else {}),
    }


def processing(subscription: str, event: Recorded, attempt: int) -> Span:
    attributes = _messaging("process", "process", event.type, event.id)
    attributes.update({"messaging.destination.subscription.name": subscription, "edri.attempt": attempt})
    return Span("process " + subscription, "CONSUMER", attributes, trace_of(event.attributes))


def executing(step: Message) -> Callable[[], AbstractContextManager[None]]:
    """Returns a function that makes the span of a step's function. It does not keep the step's input."""
    if not is_on():
        return nullcontext
    keys = {"edri.step.name": "name", "edri.workflow.name": "workflow", "edri.run.id": "run", "edri.attempt": "attempt"}
    attributes = {key: step[name] for key, name in keys.items() if name in step}
    name, parent = "execute " + step.get("name", ""), trace_of(step)
    return lambda: Span(name, "INTERNAL", attributes, parent).current()


def requesting(event: Message) -> Span:
    attributes = _messaging("request", "send", event["type"], event["id"])
    return Span("request " + event["type"], "CLIENT", attributes, _own_trace(event))


def sending(ops: list[Message]) -> Span | None:
    """Returns the span of a commit, named after its first event or start. A commit without these has none."""
    items = [(kind, body) for op in ops for kind, body in op.items() if kind in _WITH_EVENT or kind == "startRun"]
    if not items:
        return None
    kind, body = items[0]
    if kind == "startRun":
        attributes = {"edri.workflow.name": body["type"], "edri.run.id": body["id"]}
        return Span("start " + body["type"], "PRODUCER", attributes)
    event = body["event"]
    if len(items) > 1:
        attributes = {**_messaging("send", "send", "", ""), "messaging.batch.message_count": len(items)}
        return Span("send", "PRODUCER", attributes, _own_trace(event))
    attributes = _messaging("send", "send", event["type"], event["id"])
    return Span("send " + event["type"], "PRODUCER", attributes, _own_trace(event))


def _own_trace(event: Message) -> dict[str, str] | None:
    """Returns the trace of an encoded event if no span is current."""
    if _library()[0].get_current_span().get_span_context().is_valid:
        return None
    return trace_of({name: value.get("ceString", "") for name, value in event["attributes"].items()})


def with_trace(event: Message, trace: Mapping[str, str], inherited: Mapping[str, str] | None = None) -> Message:
    """Gives an encoded event the trace, unless it has its own parent or state, or too many attributes."""
    own = {name: value.get("ceString") for name, value in event["attributes"].items() if name in _NAMES}
    others = {name: value for name, value in event["attributes"].items() if name not in _NAMES}
    if not trace or (own and own != inherited) or len(others) > _MAX_OTHER_ATTRIBUTES:
        return event
    return {**event, "attributes": {**others, **{name: {"ceString": value} for name, value in trace.items()}}}


def carry_in_events(
    ops: list[Message], trace: Mapping[str, str], inherited: Mapping[str, str] | None = None
) -> list[Message]:
    def change(kind: str, body: Message) -> Message:
        return {**body, "event": with_trace(body["event"], trace, inherited)} if kind in _WITH_EVENT else body

    return [{kind: change(kind, body) for kind, body in op.items()} for op in ops]


def carry_in_starts(ops: list[Message], trace: Mapping[str, str]) -> list[Message]:
    return [{"startRun": {**op["startRun"], **trace}} if "startRun" in op else op for op in ops]
