"""Declares the handlers of an App. members.py runs them."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import TYPE_CHECKING, Any, Literal, TypedDict, TypeVar, get_args

from ..._values import Recorded
from ..checks.options import ANY, checked
from ..deliveries.effects import Delivery, Reject
from ..deliveries.runners import is_async
from ..operations.event_types import Types, is_event_class, type_name, type_names
from ..tunnels.handler_end import HandlerTunnel
from ..values.constraints import check_constraints
from ..values.duration import Seconds, in_seconds
from ..values.from_plain import converter, from_plain
from ..values.type_hints import UNIONS, hints, signature, split
from ..warnings.scope import PROCESS, Scope, Within, current_scope
from ..workflows.decorated_methods import refuse_unbound_method
from ..workflows.run_events import RunEvent

if TYPE_CHECKING:
    from typing_extensions import Unpack

F = TypeVar("F", bound=Callable[..., Any])
AsyncF = TypeVar("AsyncF", bound=Callable[..., Awaitable[Any]])


class Settings(TypedDict, total=False):
    """The options of Client.subscribe."""

    types: Types
    type_prefix: str | Sequence[str]
    stream_prefix: str
    start: Literal["first", "now"] | int | datetime
    ordering_key: str
    ack_wait: Seconds
    max_deliver: int
    backoff: Sequence[Seconds]
    filter: Mapping[str, Any]
    where: str
    stream: str
    max_in_flight: int
    max_pending: int
    priority: int
    on_dead: Literal["continue", "hold"]
    on_loss: Literal["alarm", "allow"]
    dead_letter_stream: str
    max_hold_age: Seconds
    max_hold_bytes: int
    description: str
    version: int


_SELECTING = {"types", "type_prefix", "stream", "stream_prefix", "filter", "where"}
_SHARED = "the handler has several classes for the event type {}: use one class, with defaults for the newer fields"


class Bound:
    """Calls a function with the arguments that its annotations ask for. It can go to another process."""

    def __init__(self, function: Callable[..., Any], second: type, by_class: bool) -> None:
        """second is the class of a further parameter without an annotation. by_class: the classes select the types."""
        found = hints(function)
        self._function = function
        self._wanted: list[type | None] = []  # None stands for the data
        self._data: Any = Any
        for i, parameter in enumerate(signature(function).parameters.values()):
            hint = found.get(parameter.name, Any)
            if parameter.kind > parameter.POSITIONAL_OR_KEYWORD:
                break
            if hint in (Delivery, Recorded, second) or (hint is RunEvent and i == 0):
                self._wanted.append(hint)
            elif i == 0:
                self._wanted, self._data = [None], hint
            elif parameter.default is not parameter.empty:
                break
            elif hint is Any:
                self._wanted.append(second)
            else:
                raise TypeError(f"the parameter {parameter.name} of {function!r} must be an edri.{second.__name__}")
        converter(self._data)  # refuses a class without a JSON form
        form, choices = split(self._data)
        members = [get_args(m)[0] if hasattr(m, "__metadata__") else m for m in (choices if form in UNIONS else [self._data])]
        classes = [cls for cls in members if is_event_class(cls)]
        with Within(current_scope() if by_class else PROCESS):  # otherwise the classes' names need not be event types
            self.classes = {type_name(cls): cls for cls in classes}
            self._shared_types = {type_name(cls) for cls in classes if cls not in self.classes.values()}
        if by_class and self._shared_types:
            raise TypeError(_SHARED.format(min(self._shared_types)))
        self._typed_by_class = by_class and bool(self.classes)
        self.takes_run_events = RunEvent in self._wanted

    def __call__(self, delivery: Delivery, tunnel: HandlerTunnel | None = None) -> Any:
        given: dict[type, Any] = {Delivery: delivery, Recorded: delivery.event, HandlerTunnel: tunnel}
        if self.takes_run_events:
            given[RunEvent] = RunEvent.of(delivery.event)
        return self._function(*[given[wanted] if wanted else self._decode(delivery.event) for wanted in self._wanted])

    def _decode(self, event: Recorded) -> Any:
        if self._typed_by_class and event.type not in self.classes:  # a newer program may have changed the filter
            raise LookupError(f"the handler has no class for the type {event.type}")
        if event.type in self._shared_types:
            raise Reject(_SHARED.format(event.type))
        hint = self.classes.get(event.type, self._data)
        try:
            return check_constraints(from_plain(event.data, hint), hint)
        except (TypeError, ValueError) as error:  # TypeError: the annotation of a field has no JSON form
            raise Reject(f"the data of {event.type} does not fit the handler: {error}") from None


@dataclass(frozen=True)
class Declared:
    subscription: str
    settings: Settings
    call: Bound
    is_async: bool
    concurrency: int
    timeout: float = 30
    processes: int = 0
    tunnels: int = 0

    @property
    def types(self) -> list[str]:
        types = self.settings.get("types", ANY)
        return [] if types is ANY else type_names(types)


@checked
class Handlers:
    """The decorators of App that make handlers."""

    _scope: Scope

    def __init__(self) -> None:
        self._handlers: dict[str, Declared] = {}

    def handler(
        self,
        subscription: str,
        *,
        concurrency: int = 1,
        processes: int = 0,
        timeout: Seconds = 30,
        **settings: Unpack[Settings],
    ) -> Callable[[F], F]:
        """Makes a function the handler of a subscription, which the App creates or updates when it starts.

        The first parameter gets the event's data, and its annotation selects the types. A second gets the Delivery.
        The function returns its effects, or the data of its response. It stays an ordinary function.

        concurrency: how many events it has at a time. An async function runs on the loop, and any other on threads.
        processes:   runs it in so many processes instead, each with one event at a time.
        timeout:     how long an attempt may take. Then an async function is canceled, and a process is killed.
        settings:    the options of Client.subscribe.
        """
        if concurrency < 1 or processes < 0 or in_seconds(timeout) <= 0:
            raise ValueError("concurrency and timeout must be above 0, and processes must not be negative")
        if processes and concurrency != 1:
            raise ValueError("give either concurrency or processes: each process has one event at a time")
        self._check(subscription, settings)

        def declare(function: F) -> F:
            refuse_unbound_method(function, "handler")
            with Within(self._scope):
                call, selecting = _bind(function, Delivery, settings)
            count = processes or concurrency
            self._handlers[subscription] = Declared(
                subscription, selecting, call, is_async(function), count, in_seconds(timeout), processes
            )
            return function

        return declare

    def tunnel(
        self, subscription: str, *, tunnels: int = 1000, **settings: Unpack[Settings]
    ) -> Callable[[AsyncF], AsyncF]:
        """Makes an async function the handler of a subscription's tunnels, of which it serves so many at a time.

        The first parameter gets the data of the opening event, as for handler. A second gets the HandlerTunnel.
        The tunnel ends when the function returns, and has no timeout.
        """
        if tunnels < 1:
            raise ValueError(f"tunnels {tunnels}: must be at least 1")
        self._check(subscription, settings)

        def declare(function: AsyncF) -> AsyncF:
            if not is_async(function):
                raise TypeError(f"the handler of the tunnels of {subscription} must be an async def")
            refuse_unbound_method(function, "tunnel")
            with Within(self._scope):
                call, selecting = _bind(function, HandlerTunnel, settings)
            self._handlers[subscription] = Declared(subscription, selecting, call, True, 1, tunnels=tunnels)
            return function

        return declare

    def _check(self, subscription: object, settings: Settings) -> None:
        if not isinstance(subscription, str):
            raise TypeError('give the decorator the name of a subscription, as in @app.handler("billing")')
        if subscription in self._handlers:
            raise ValueError(f"subscription {subscription} has a handler already: annotate a union for several types")
        if unknown := set(settings) - set(Settings.__annotations__):
            raise TypeError(f"a subscription has no option {min(unknown)!r}")


def _bind(function: Callable[..., Any], second: type, settings: Settings) -> tuple[Bound, Settings]:
    by_class = "types" not in settings and "type_prefix" not in settings
    call = Bound(function, second, by_class)
    if call.takes_run_events:
        of_runs: Settings = {"ordering_key": "stream"}
        if by_class:
            of_runs["types"] = list(RunEvent.TYPES)
        if "stream" not in settings:
            of_runs["stream_prefix"] = "run/"  # a subscription without streams needs an administrator
        return call, {**of_runs, **settings}
    if by_class and call.classes:
        return call, {**settings, "types": list(call.classes)}
    if not _SELECTING & set(settings):
        raise TypeError(
            f"{function!r} selects no events: annotate its first parameter with a class that is defined "
            "at the top of a module, or give types, type_prefix, stream, stream_prefix, filter or where"
        )
    return call, settings
