"""Steps and workflows, as the decorators of App make them."""

from __future__ import annotations

import copy
import functools
import inspect
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import datetime
from types import MethodType
from typing import TYPE_CHECKING, Any, Generic, Protocol, TypeVar, cast, overload

from ..._values import Message, nanoseconds
from ..checks.named_fields import named_fields, noting_named_fields
from ..checks.options import checked
from ..values.corrections_stored import with_rules
from ..values.duration import Seconds, in_seconds
from ..values.encode import encode_as, encode_public, from_json, to_json
from ..values.encode_fast import write_scalar
from ..values.pydantic_unset import keeping_unset
from ..values.refusals import Unsendable, refuse
from .declared_errors import Classes, Origin
from .decorated_methods import Receiver, is_unbound_method, refuse_unbound_method
from .futures import Future, Operation
from .large_inputs import SMALL_INPUT_CHARACTERS, InputOwner, input_field
from .loop import Loop, running_loop
from .mistakes import check_work
from .user_function import Function, decode

if TYPE_CHECKING:
    from typing_extensions import ParamSpec

    P = ParamSpec("P")
    Rest = ParamSpec("Rest")

In = TypeVar("In")
Out = TypeVar("Out")

_encode_argument = functools.partial(encode_as, must_fit=False)

# The fields of a RetryPolicy that have another name in the protocol.
_RETRY_FIELDS = {"initial": "initialMs", "max": "maxMs", "non_retryable": "nonRetryable"}


class _Kept:
    def __repr__(self) -> str:
        return "KEPT"


_KEPT: Any = _Kept()
"""The default of an option of with_: the step keeps its own value."""


@checked
@noting_named_fields
@dataclass(frozen=True)
class RetryPolicy:
    """Says when a step or a request is tried again."""

    attempts: int | None = None
    """By default unlimited. With 1, a step runs at most once."""
    initial: float = 1
    """The wait after the first attempt. Each further wait is factor times as long."""
    factor: float = 2
    """The multiplier of the exponential backoff."""
    max: float | None = None
    """The longest wait; by default 100 times initial."""
    jitter: float = 0.2
    """The fraction by which a wait may be randomly longer or shorter."""
    non_retryable: Sequence[str | type[Exception]] = ()
    """Types of failures. An exception's type is the name of its own class, not of a base class."""
    pause: bool = False
    """When a step has no attempt left, pause the run instead of raising the failure."""

    if TYPE_CHECKING:  # the fields hold seconds

        def __init__(
            self,
            attempts: int | None = None,
            initial: Seconds = 1,
            factor: float = 2,
            max: Seconds | None = None,
            jitter: float = 0.2,
            non_retryable: Sequence[str | type[Exception]] = (),
            pause: bool = False,
        ) -> None: ...

    def __post_init__(self) -> None:
        if self.attempts is not None and self.attempts < 1:
            raise ValueError(f"attempts {self.attempts}: use at least 1, or None for no limit")
        if self.initial <= 0 or self.factor < 1 or not 0 <= self.jitter <= 1:
            raise ValueError("initial must be above 0, factor at least 1, and jitter from 0 to 1")
        if isinstance(self.non_retryable, (str, type)):
            raise TypeError("non_retryable must be a list")


@checked
@dataclass(frozen=True)
class Queue:
    """Limits runs or steps in the whole cluster. Make it with App.queue.

    See App.queue for the options.
    """

    name: str
    at_once: int | None = None
    at_once_per_key: int | None = None
    rate: int | None = None
    rate_per_key: int | None = None
    per: float | None = None
    max_waiting: int | None = None
    alarm_after: float | None = None

    def _counts(self) -> Message:
        at_once = present(atOnce=self.at_once, atOncePerKey=self.at_once_per_key)
        return {**at_once, **present(rate=self.rate, ratePerKey=self.rate_per_key, maxWaiting=self.max_waiting)}

    def _limits(self) -> Message:
        """Returns an edri.v1.QueueLimits."""
        return {**self._counts(), **present(per=nanoseconds(self.per), alarmAfter=nanoseconds(self.alarm_after))}


def encode_queue(queue: Queue | None) -> Message | None:
    if queue is None:
        return None
    if not isinstance(queue, Queue):
        raise TypeError(f"queue is {queue!r}: pass the result of app.queue(name, ...)")
    times = present(perMs=milliseconds(queue.per), alarmAfterMs=milliseconds(queue.alarm_after))
    return {"name": queue.name, **queue._counts(), **times}


def milliseconds(seconds: Seconds | None) -> float | None:
    return None if seconds is None else round(in_seconds(seconds) * 1000, 3)


def present(**fields: Any) -> Message:
    return {name: value for name, value in fields.items() if value is not None and value != ""}


def attribute_type(name: str, kind: str | type) -> str:
    names: dict[object, str] = {str: "string", int: "number", float: "number", bool: "bool", datetime: "time"}
    if not isinstance(kind, str) and kind not in names:
        raise TypeError(f"attribute {name} has the type {kind!r}: use str, int, float, bool or datetime")
    return kind if isinstance(kind, str) else names[kind]


def encode_retry(retry: RetryPolicy | None) -> Message | None:
    if retry is None:
        return None
    if not isinstance(retry, RetryPolicy):
        raise TypeError(f"retry is {retry!r}: pass an edri.RetryPolicy")
    return present(
        attempts=retry.attempts,
        initialMs=milliseconds(retry.initial),
        factor=retry.factor,
        maxMs=milliseconds(retry.max),
        jitter=retry.jitter or -1,
        nonRetryable=[kind if isinstance(kind, str) else kind.__name__ for kind in retry.non_retryable],
        pause=retry.pause,
    )


def _given(option: Any) -> Any:
    return None if option is _KEPT else option


def either_name(slot_timeout: Seconds | None, queue_timeout: Seconds | None) -> Seconds | None:
    if slot_timeout is not None and queue_timeout is not None:
        raise TypeError("slot_timeout and queue_timeout are the same option: give only slot_timeout")
    return queue_timeout if slot_timeout is None else slot_timeout


def step_options(
    timeout: Seconds | None, total: Seconds | None, slot: Seconds | None, heartbeat: Seconds | None, retry: RetryPolicy | None
) -> Message:
    limits = {"timeoutMs": timeout, "totalMs": total, "waitMs": slot, "heartbeatMs": heartbeat}
    if any(limit is not None and in_seconds(limit) <= 0 for limit in limits.values()):
        raise ValueError("a step's timeouts must be above 0, or None for no limit")
    return present(retry=encode_retry(retry), **{name: milliseconds(limit) for name, limit in limits.items()})


if TYPE_CHECKING:

    class _Generic(Generic[P, Out]): ...

    class _TakesSelf(Protocol[P]):
        def __call__(_, self: Any, *args: P.args, **kwargs: P.kwargs) -> Any: ...

else:

    class _Generic:  # Python 3.9 has no ParamSpec
        def __class_getitem__(cls, _):
            return cls

    P = None


class Step(_Generic[P, Out]):
    """Work that a workflow starts by calling it. Its arguments and its result travel as JSON.

    Create a step with App.step, which explains raises and the other options.
    """

    def __init__(self, name: str, function: Callable[P, Any], options: Message, raises: Classes = ()) -> None:
        functools.update_wrapper(self, function, updated=())
        self.name = name
        self._origin = Origin("step " + name, raises)
        self.function = function
        """The undecorated function, for calls outside a workflow."""
        self._code = Function(function)
        self._receiver = Receiver() if is_unbound_method(function) else None
        self._instance: object = None
        self._unbound: Step[..., Out] | None = None
        self._method_code = Function(MethodType(function, object())) if self._receiver else self._code
        """Has the signature without self."""
        self._set_options(options)
        if isinstance(function, classmethod):
            raise TypeError(f"step {name}: write @classmethod above @app.step()")
        if inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function):
            raise TypeError(f"step {name} is a generator: a step returns one result")

    @overload
    def __get__(self, instance: None, owner: type | None = None) -> Step[P, Out]: ...
    @overload
    def __get__(self: _TakesSelf[Rest], instance: object, owner: type | None = None) -> Step[Rest, Out]: ...
    @overload
    def __get__(self, instance: object, owner: type | None = None) -> Step[P, Out]: ...
    def __get__(self, instance: object, owner: type | None = None) -> Any:
        """Binds the step of a method to its instance."""
        return self._bound(instance) if instance is not None and self._is_unbound() else self

    def __call__(self, *args: P.args, **kwargs: P.kwargs) -> Future[Out]:
        """Starts the step, whether or not the code waits for it."""
        check_work(self._origin.name)
        return self._prepare(args, kwargs)()

    def _prepare(self, args: tuple[Any, ...], kwargs: Message) -> Callable[[], Future[Out]]:
        """Encodes the arguments, and returns the function that starts the step."""
        loop, names = running_loop(f"step {self.name}", f"; elsewhere call {self.name}.function"), self._code.positional
        if self._receiver:
            if self._instance is not None:
                if self._unbound and args and args[0] is self._instance:  # in k.m(k), self travels as an input
                    step = copy.copy(self._unbound)
                    step._set_options(self._options)
                    return step._prepare(args, kwargs)
                self._receiver.set(self._instance, self.name, loop)
            elif args and isinstance(args[0], type):  # from Python 3.13 on, classmethod does not call __get__
                return self._bound(args[0])._prepare(args[1:], kwargs)
        if names is not None and len(names) == len(args) and not kwargs:
            arguments = dict(zip(names, args))
        else:
            signature = self._code.signature
            is_wrapped = hasattr(self._code.call, "__wrapped__")  # its decorator may supply arguments
            arguments = (signature.bind_partial if is_wrapped else signature.bind)(*args, **kwargs).arguments
        text = self._encode(arguments)
        if len(text) > SMALL_INPUT_CHARACTERS:
            return functools.partial(self._start_large, loop, text)
        return functools.partial(Operation, loop, f'{self._command},"value":{text}}}', self._result, True, self._origin)

    @checked
    def with_(
        self,
        *,
        timeout: Seconds | None = _KEPT,
        total_timeout: Seconds | None = _KEPT,
        slot_timeout: Seconds | None = _KEPT,
        queue_timeout: Seconds | None = _KEPT,
        heartbeat: Seconds | None = _KEPT,
        retry: RetryPolicy | None = _KEPT,
        queue: Queue | None = _KEPT,
        key: str | None = _KEPT,
        priority: int | None = _KEPT,
        record_input: bool | None = _KEPT,
    ) -> Step[P, Out]:
        """Returns the same step with these options changed. key is its key in its queue. See App.step.

        The step keeps each option that you leave out, also inside its retry policy. None removes an option.
        """
        slot = either_name(_given(slot_timeout), _given(queue_timeout))
        changes = {
            "timeoutMs": timeout,
            "totalMs": total_timeout,
            "waitMs": queue_timeout if slot_timeout is _KEPT else slot_timeout,
            "heartbeatMs": heartbeat,
            "queue": queue,
            "key": key,
            "priority": priority,
            "recordInput": record_input,
        }
        options = {name: value for name, value in self._options.items() if changes.get(name, _KEPT) is _KEPT}
        options.update(step_options(_given(timeout), _given(total_timeout), slot, _given(heartbeat), None))
        options.update(present(queue=encode_queue(_given(queue)), key=_given(key), priority=_given(priority)))
        options.update(present(recordInput=_given(record_input)))
        if retry is not _KEPT:
            options["retry"] = self._changed_retry(retry)
            options["namedRetry"] = _named_policy(options["retry"], encode_retry(retry))
        step = copy.copy(self)
        step._set_options(present(**options))
        return step

    def _changed_retry(self, retry: RetryPolicy | None) -> Message | None:
        own: Message | None = self._options.get("retry")
        given = encode_retry(retry)
        if not own:
            return given
        named = {_RETRY_FIELDS.get(name, name) for name in named_fields(retry)} if retry else set()
        if own.get("attempts") == 1 and "attempts" not in named:
            refuse(
                f"step {self.name} runs at most once, and the retry of this call does not say whether that holds: "
                "give its RetryPolicy attempts=1, a higher number, or attempts=None for no limit"
            )
            return given or own  # a history records whether its step has run at most once
        if given is None:
            return None
        kept = {name: value for name, value in own.items() if name not in named}
        return {**given, **kept}

    def _start_large(self, loop: Loop, text: str) -> Future[Out]:
        owner = cast(InputOwner, loop)
        is_recorded = bool(self._options.get("recordInput") or owner.records_inputs)
        field, kept = input_field(owner, self.name, text, is_recorded)
        operation = Operation(loop, f"{self._command},{field}}}", self._result, True, self._origin)
        if kept:
            owner.kept_inputs[operation._number] = kept
        return operation

    def _set_options(self, options: Message) -> None:
        self._options, self._command = options, to_json({"op": "step", "name": self.name, **options})[:-1]

    def _is_unbound(self) -> bool:
        return self._receiver is not None and self._instance is None

    def _bound(self, instance: object) -> Step[..., Out]:
        step: Step[..., Out] = copy.copy(self)
        step._instance, step._unbound = instance, self
        step._code = self._method_code
        step.function = MethodType(self.function, instance)
        return step._replaced(MethodType(self._code.call, instance))

    def _replaced(self, function: Callable[..., Any]) -> Step[P, Out]:
        """Returns the step with another function, which gets arguments of the same types."""
        step, code = copy.copy(self), Function(function)
        step._code, code.signature, code.types = code, self._code.signature, self._code.types
        return step

    def _encode(self, arguments: Message) -> str:
        """An argument that does not fit is sent, and fails the step."""
        types, text = self._code.argument_types, ""
        for name, value in arguments.items():
            encoded = write_scalar(value, types[name])
            if not encoded:
                encoded = keeping_unset(_encode_argument, value, types[name], f"argument {name} of step {self.name}")
            text += f',"{name}":{encoded}'
        return f"{{{text[1:]}}}"

    def _result(self, value: Any) -> Any:
        hint = self._code.result_type
        return value if hint is Any else decode(value, hint, f"result of step {self.name}")

    def _call(self, input: Message | str, has_earlier_rules: bool) -> Any:
        """input has the arguments. It is still JSON if it has stayed in the worker."""
        arguments = from_json(input) if isinstance(input, str) else input
        code, decoded = self._code, {}
        if self._receiver and self._is_unbound() and next(iter(code.signature.parameters)) not in arguments:
            code = self._bound(self._receiver.instance)._code
        for name, value in arguments.items():
            hint = code.argument_types.get(name, Any)
            try:
                decoded[name] = value if hint is Any else with_rules(has_earlier_rules, decode, value, hint, f"argument {name}")
            except TypeError as error:  # the annotation has no JSON form, so no retry can pass
                raise Unsendable(f"argument {name}: {error}") from error
        if code.positional is not None and len(decoded) == len(code.positional):
            return code.call(*[decoded[name] for name in code.positional])
        bound = code.signature.bind_partial()
        bound.arguments.update(decoded)
        return code.call(*bound.args, **bound.kwargs)


def _named_policy(merged: Message | None, named: Message | None) -> Message | None:
    """Returns a call's own policy if it has inherited a limit. The host needs it to replay the calls of 0.7.0."""
    return named if merged and named and any(merged.get(name) != named.get(name) for name in ("attempts", "pause")) else None


class Workflow(Generic[In, Out]):
    """One version of a workflow. Pass it to a client's start, or to flow.child."""

    def __init__(self, name: str, version: int, function: Callable[..., Any], options: Message, queue: Queue | None) -> None:
        self.name, self.version, self._queue = name, version, queue
        self.function = function
        """The undecorated function. Another workflow may call it as a part of its own code."""
        self._code = Function(function)
        self._hello = present(name=name, version=version, queue=encode_queue(queue), **options)
        self._hello.update(exactReplay=True, reportsUnfinished=True)
        if version < 1:
            raise ValueError(f"workflow {name}: versions count from 1")
        refuse_unbound_method(function, "workflow")
        try:
            self._code.signature.bind(*[None][: len(self._code.signature.parameters)])
        except TypeError:
            raise TypeError(f"workflow {name} must take one input or none: use a dataclass for several") from None

    if TYPE_CHECKING:

        def _types(self, input: In, /) -> Out: ...

    @property
    def result_type(self) -> Any:
        """The annotation of the function's result."""
        return self._code.result_type

    def _encode_result(self, value: Any) -> str:
        hint = self._code.result_type
        return write_scalar(value, hint) or keeping_unset(encode_public, value, hint, "result of workflow " + self.name)

    @property
    def _definition(self) -> Message:
        """The workflow as an edri.v1.DefineWorkflow."""
        hello, queue = self._hello, self._queue
        return {
            **{name: hello.get(name) for name in ("name", "version", "description", "retentionCount", "keyAttribute")},
            "queue": queue and {"name": queue.name, "limits": queue._limits()},
            "attributes": [{"name": name, "type": kind.upper()} for name, kind in sorted(hello["attributes"].items())],
            "retentionAge": nanoseconds(hello.get("retentionMs", 0) / 1000),
        }
