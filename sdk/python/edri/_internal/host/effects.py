"""Effects in the form of the worker protocol, for steps and tunnels."""

from __future__ import annotations

import math
from collections.abc import Iterable
from dataclasses import replace

from ..._ops import (
    Append,
    AppendLater,
    Cancel,
    CancelLater,
    Check,
    CheckStream,
    Conflict,
    Delete,
    Op,
    Put,
    Signal,
    Start,
    Terminate,
    encode_op,
    encode_start,
    start_input,
)
from ..._values import Message, as_event, decode_time, encode_data
from ..operations.delayed import delay_for_cluster, encode_due
from ..operations.run_names import encode_run
from ..values.encode import encode_message


def worker_effects(ops: Iterable[Op]) -> Message:
    """Returns the effects of the worker protocol. The host completes the events."""
    effects: Message = {}
    effect: Message
    for op in ops:
        if isinstance(op, (Append, AppendLater)):
            event = as_event(op.event)
            named = {"type": event.type, "id": event.id, "source": event.source}
            fields: Message = {**event.attributes, **{name: text for name, text in named.items() if text}}
            if event.data is not None:
                content_type = str(fields.get("datacontenttype", ""))
                fields["data_base64"], fields["datacontenttype"] = encode_data(event.data, content_type)
            kind, effect = "append", {"stream": op.stream, "event": fields}
            if isinstance(op, Append):
                effect["expected"] = op.expected
            else:
                effect["at"] = decode_time(encode_due(op) or 0).isoformat()
                if delay := delay_for_cluster(op.delay):
                    effect["delayMs"] = delay * 1000
        elif isinstance(op, CancelLater):
            kind, effect = "append", {"cancel": {"source": op.source, "id": op.id}}
        elif isinstance(op, CheckStream):
            kind, effect = "append", {"stream": op.stream, "expected": op.expected, "checkOnly": True}
        elif isinstance(op, Put):
            put = encode_op(op, "")["putKey"]
            kind, effect = "put", {"bucket": op.bucket, "key": op.key, "expected": op.expected}
            effect.update(valueBase64=put["value"], contentType=put["contentType"])
            effect["ttlMs"] = None if op.ttl is None else math.ceil(op.ttl * 1000)
        elif isinstance(op, Delete):
            kind, effect = "delete", {"bucket": op.bucket, "key": op.key, "expected": op.expected}
        elif isinstance(op, Check):
            kind, effect = "put", {"bucket": op.bucket, "key": op.key, "expected": op.expected, "checkOnly": True}
        elif isinstance(op, Start):
            kind, effect = "start", _worker_start(op)
        elif isinstance(op, Signal):
            kind, effect = "signal", {"id": _run_id(op, "a signal"), "name": op.name, "input": _input(op.input)}
        elif isinstance(op, (Cancel, Terminate)):
            end = "cancel" if isinstance(op, Cancel) else "terminate"
            kind, effect = "signal", {"id": _run_id(op, "a request to " + end), "end": end, "reason": op.reason}
        else:
            raise TypeError(f"{op!r} cannot be committed here: use an operation, such as Append, Put, Start or Signal")
        effects.setdefault(kind, []).append({name: value for name, value in effect.items() if value is not None})
    return effects


def _input(value: object) -> str | None:
    return None if value is None else encode_message(value)


def _run_id(op: Signal | Cancel | Terminate, what: str) -> object:
    if not isinstance(op.run, str) and op.run.number:
        raise ValueError(f"here {what} goes to the last run with an id: give the id instead of the run")
    return encode_run(op.run)["id"]


def _worker_start(op: Start) -> Message:
    once = op.reuse == "never"
    conflict: Conflict = "use" if op.signal or once else "fail"
    plain = Start(op.workflow, op.input, op.id, conflict=conflict, attributes=op.attributes, signal=op.signal)
    if op != replace(plain, priority=op.priority, reuse="never" if once else plain.reuse):
        raise ValueError('here a start takes only input, id, attributes, priority, and conflict="use" with signal or reuse="never"')
    named = {"workflow": encode_start(op)["type"], "id": op.id or None, "priority": op.priority or None}
    signal = op.signal and {"name": op.signal[0], "input": _input(op.signal[1])}
    return {**named, "input": start_input(op), "attributes": op.attributes, "signal": signal, "once": once or None}
