"""What a handler is given, and how its result or exception becomes the operations of a commit."""

from __future__ import annotations

import logging
import threading
from collections.abc import AsyncGenerator, Awaitable, Callable, Generator, Hashable, Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import lru_cache
from traceback import walk_tb
from typing import Any, Optional, Union, get_args
from urllib.parse import quote

from ..._errors import Problem
from ..._ops import Append, AppendLater, CheckStream, Op, Respond, Start, encode_op
from ..._transport import logger
from ..._values import PROBLEM_TYPE, Event, Message, Recorded, as_event, encode_event, nanoseconds
from ..checks.options import checked
from ..operations.idempotency import with_event
from ..runtime.user_lines import is_in_runtime
from ..values.duration import Seconds
from ..values.encode import to_json
from ..values.loss_warnings import warn_about
from ..values.refusals import Unsendable, refusal_in, refusing
from .effect_ids import Keys

_MAX_REASON_BYTES = 8 << 10
_MAX_CAUSES = 10
_EFFECTS = (*get_args(Op), Respond)


@dataclass(frozen=True)
class Delivery:
    """An event that a handler is given."""

    event: Recorded
    attempt: int
    """Counts from 1."""
    effect_id: str
    """The same in every attempt: the idempotency key for other systems."""
    lost: threading.Event = field(default_factory=threading.Event)
    """Set when the lease is lost or the handler's time is over. The handler should then stop."""
    _keys: Keys = field(default_factory=Keys, repr=False, compare=False)
    subscription: str = ""
    """The name of the subscription that delivers the event."""
    _on_progress: list[Callable[[], object]] = field(default_factory=list, repr=False, compare=False)
    """These start the handler's time anew. Any thread may call them."""


class Reject(Exception):
    """A retry cannot help: a handler's event goes to the dead letters, and a step fails."""


@checked
class Retry(Exception):
    """Try a handler or a step again after this delay instead of the backoff."""

    def __init__(self, reason: object, delay: Seconds | None) -> None:
        super().__init__(reason)
        self.delay: Any = delay


_Returned = Optional[Iterable[Union[Op, Respond]]]
Handler = Callable[[Delivery], Union[_Returned, Awaitable[_Returned]]]


class Effects:
    """Encodes the effects of one delivery. Their events get stable ids, and name their cause."""

    def __init__(self, subscription: str, delivery: Delivery, takes_data: bool = False) -> None:
        self._takes_data = takes_data
        self._cause = delivery.event
        self._id = delivery.effect_id[len(subscription) + 1 :]
        self._keys = delivery._keys
        self._source = _source(subscription)

    def encode(self, returned: Any) -> list[Message]:
        """Takes nothing, one effect or several. An App's handler may also return the data of its response."""
        if returned is None:
            return []
        effects = self._with_returned(returned) if isinstance(returned, Generator) else self._as_effects(returned)
        checks: list[Message] = []
        others: list[Message] = []
        for effect in effects:  # a generator runs the handler's code here
            self._add(effect, checks, others)
        return checks + others

    async def encode_yielded(self, generator: AsyncGenerator[Any, Any]) -> list[Message]:
        """Encodes each effect at its yield, so that later changes of its data do not reach it."""
        checks: list[Message] = []
        others: list[Message] = []
        try:
            async for effect in generator:
                self._add(effect, checks, others)
        finally:
            await generator.aclose()
        return checks + others

    def refuse(self, problem: Problem) -> list[Message]:
        """Answers a request with a problem. For any other event the problem is a failure."""
        if not self._may_respond():
            raise problem
        return [self._respond(Respond(vars(problem), content_type=PROBLEM_TYPE))]

    def _as_effects(self, returned: Any) -> Iterable[Any]:
        if self._takes_data and self._may_respond() and _is_data(returned):
            returned = Respond(returned)
        effects = [returned] if isinstance(returned, _EFFECTS) else returned or ()
        if not isinstance(effects, Iterable):
            raise Unsendable(f"the handler returned {returned!r:.80}: return effects, as in edri.Append(stream, event)")
        if isinstance(effects, (list, tuple)) and len(effects) > 1:
            self._warn_of_shared_data(effects)
        return effects

    def _with_returned(self, generator: Generator[Any, None, Any]) -> Iterator[Any]:
        """A generator's return value counts as that of any other handler."""
        returned = yield from generator
        if returned is not None:
            yield from self._as_effects(returned)

    def _add(self, effect: Any, checks: list[Message], others: list[Message]) -> None:
        """Checks of streams come first and have no index, so a new check changes no id."""
        with refusing():
            if isinstance(effect, CheckStream):
                checks.append(encode_op(effect, self._source))
            else:
                others.append(self._encode(len(others), effect))

    def _warn_of_shared_data(self, effects: Iterable[Any]) -> None:
        first: dict[tuple[str, str, int], Append] = {}
        for effect in effects:
            if isinstance(effect, Append):
                event = effect.event
                name, data = (event.type, event.data) if isinstance(event, Event) else ("", event)
                if not isinstance(data, Hashable) and first.setdefault((effect.stream, name, id(data)), effect) is not effect:
                    warn_about(
                        "value-changed-later",
                        self._source,
                        "several events share one object, so all get its last value: give each event a copy",
                    )

    def _encode(self, index: int, effect: Op | Respond) -> Message:
        if isinstance(effect, Respond):
            return self._respond(effect)
        if isinstance(effect, Start):
            defaults = self._keys.of_start(self._id, self._cause.position, effect.id, index)
            if effect.pass_signal and "cause" in defaults:  # two such starts with one id can make two runs
                defaults["cause"] = f"{self._id}/{index}"
            start = encode_op(replace(effect, id=defaults["id"]), self._source)["startRun"]
            return {"startRun": {**defaults, **start}}
        op = encode_op(with_event(effect, lambda event: self._complete(event, str(index))), self._source)
        if isinstance(effect, AppendLater) and not as_event(effect.event).id:
            op["appendLater"].pop("idPerTime", None)  # a repeated delivery has a later due time, but is the same work
        return op

    def _may_respond(self) -> bool:
        return self._cause.attributes.get("edrikind") == "request"

    def _respond(self, response: Respond) -> Message:
        if not self._may_respond():
            raise Reject("the handler responded, but the event is not a request")
        attributes = {"edrikind": "response"}
        if response.content_type:
            attributes["datacontenttype"] = response.content_type
        http = {"status": response.status, "headers": response.headers, "cookies": response.cookies}
        if any(http.values()):
            attributes["edrihttp"] = to_json({name: value for name, value in http.items() if value})
        event = Event(response.type or self._cause.type + ".response", response.data, attributes=attributes)
        encoded = encode_event(self._complete(event, "response"), self._source)
        return {"respond": {"request": str(self._cause.position), "event": encoded}}

    def _complete(self, event: Event, index: str) -> Event:
        names = ["correlationid"] + ([] if "traceparent" in event.attributes else ["traceparent", "tracestate"])
        inherited = {name: value for name, value in self._cause.attributes.items() if name in names}
        attributes = {"correlationid": self._cause.id, "causationid": self._cause.id, **inherited, **event.attributes}
        return replace(event, id=event.id or f"{self._keys.event_key or self._id}/{index}", attributes=attributes)


class Failed(Exception):
    """Carries the settlement of a handler that has failed in another process. Its text is the traceback."""

    def __init__(self, traceback: str, settlement: Message, is_deliberate: bool) -> None:
        super().__init__(traceback)
        self.settlement = settlement
        self.is_deliberate = is_deliberate


def is_deliberate(error: BaseException) -> bool:
    """Reports whether the handler itself has rejected its event. The SDK also raises Reject, for data that does not fit."""
    if isinstance(error, Failed):
        return error.is_deliberate
    frames = [frame for frame, _ in walk_tb(error.__traceback__)]
    return isinstance(error, Reject) and not any(map(is_in_runtime, frames[-1:]))


def log_failure(delivery: Delivery, error: BaseException) -> None:
    level = logging.INFO if is_deliberate(error) else logging.WARNING
    logger.log(level, "delivery %s: attempt %d failed", delivery.effect_id, delivery.attempt, exc_info=error)


def encode_failure(error: BaseException) -> Message:
    """Returns the verb, reason and delay of an edri.v1.Settle."""
    if isinstance(error, Failed):
        return error.settlement
    reason = "; caused by ".join(_describe(error)).encode(errors="replace")[:_MAX_REASON_BYTES]
    is_refused = not isinstance(error, Retry) and refusal_in(error) is not None
    verb = "PARK" if isinstance(error, Reject) or is_refused else "NAK"
    return {"verb": verb, "reason": reason.decode(errors="ignore"), "delay": retry_delay(error)}


def retry_delay(error: BaseException) -> str | None:
    """Returns the delay of a Retry in nanoseconds."""
    if isinstance(error, Retry):
        with suppress(TypeError, ValueError, OverflowError):  # it is no finite number: the backoff applies
            return nanoseconds(max(error.delay, 0))
    return None


def has_effects(result: object) -> bool:
    """Reports whether a value is an effect, or a list with one."""
    if isinstance(result, (list, tuple)):
        return any(type(item) in _EFFECTS for item in result)
    return isinstance(result, _EFFECTS)


@lru_cache(maxsize=256)
def _source(subscription: str) -> str:
    return "/subscriptions/" + quote(subscription, safe="")


def _is_data(returned: Any) -> bool:
    if isinstance(returned, (list, tuple)):
        return not any(isinstance(item, _EFFECTS) for item in returned)
    return not isinstance(returned, (*_EFFECTS, Iterator))


def _describe(error: BaseException | None) -> Iterator[str]:
    """Yields the texts of an exception and of its causes."""
    for _ in range(_MAX_CAUSES):
        if error is None:
            return
        text = type(error).__name__
        with suppress(Exception):  # its __str__ is broken
            text += f": {error}"
        yield text
        error = error.__cause__
