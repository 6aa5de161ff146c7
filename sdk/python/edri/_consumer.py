"""A member of a subscription: fetch a delivery, call the handler, commit its effects.

Settlements need no session. The cluster accepts one acknowledgement of each event, and refuses
any other together with its effects.
"""

from __future__ import annotations

import math
import threading
import time
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor, as_completed
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field, replace
from typing import Optional, Union
from urllib.parse import quote

from ._errors import Error, Problem
from ._ops import Append, Op, Respond, encode_op
from ._transport import Transport, Tries, logger
from ._values import PROBLEM_TYPE, Event, Message, Recorded, decode_recorded, encode_event, nanoseconds

# A fetch is never aborted, because its delivery would wait for the lease. So this bounds the time to stop.
_FETCH_SECONDS = 1
# A new leader waits two seconds to hear of leases.
_RENEW_SECONDS = 1
_MAX_REASON_BYTES = 8 << 10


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


class Reject(Exception):
    """Raised by a handler: a retry cannot help, so the event goes to the dead letters."""


class Retry(Exception):
    """Raised by a handler: deliver the event again after this delay, instead of the backoff."""

    def __init__(self, reason: str, delay: float) -> None:
        super().__init__(reason)
        self.delay = delay


Handler = Callable[[Delivery], Optional[Iterable[Union[Op, Respond]]]]


@dataclass
class Consumer:
    transport: Transport
    subscription: str
    handler: Handler
    timeout: float
    stop: threading.Event
    ended: bool = False  # by an exception; stop belongs to the caller

    def run(self, concurrency: int) -> None:
        with ThreadPoolExecutor(concurrency, "edri-" + self.subscription) as threads:
            try:
                for loop in as_completed([threads.submit(self._loop) for _ in range(concurrency)]):
                    loop.result()
            finally:
                self.ended = True

    def _stopping(self) -> bool:
        return self.ended or self.stop.is_set()

    def _tries(self) -> Tries:
        return Tries(math.inf, self._stopping)

    def _loop(self) -> None:
        request = {"subscription": self.subscription, "wait": nanoseconds(_FETCH_SECONDS)}
        while not self._stopping():
            try:
                answer = self.transport.call("Subscriptions/Fetch", request, self._tries(), _FETCH_SECONDS)
            except Error:
                if self._stopping():
                    return
                raise
            for message in answer.get("deliveries", []):
                self._deliver(message)

    def _deliver(self, message: Message) -> None:
        event = decode_recorded(message["event"])
        id = f"{message['generation']}/{event.position}"
        delivery = Delivery(event, message["attempt"], f"{self.subscription}/{id}")
        held = {"position": event.position, "token": message["token"]}
        with self._renewing(held, int(message.get("lease", 0)) / 1e9, delivery.lost):
            try:
                self._settle(held, self._handle(delivery, id))
            except Exception as error:
                logger.warning("delivery %s: attempt %d failed", delivery.effect_id, delivery.attempt, exc_info=True)
                with suppress(Error):  # then the end of the lease counts the attempt
                    self._settle({**held, **_failure(error)}, [])

    def _handle(self, delivery: Delivery, id: str) -> list[Message]:
        effects = _Effects(delivery.event, id, "/subscriptions/" + quote(self.subscription, safe=""))
        try:
            return [effects.encode(i, effect) for i, effect in enumerate(self.handler(delivery) or ())]
        except Problem as problem:
            if not effects.may_respond():
                raise
            return [effects.respond(Event("", vars(problem), attributes={"datacontenttype": PROBLEM_TYPE}))]

    def _settle(self, settle: Message, effects: list[Message]) -> None:
        """Raises Error if the cluster refuses the effects."""
        ops = [{"settle": {"subscription": self.subscription, **settle}}, *effects]
        while True:
            try:
                self.transport.call("Events/Commit", {"ops": ops})
                return
            except Error as error:
                code = error.violations.get(0, error).code
                if code in ("already_acked", "stale_token"):
                    return  # an earlier attempt of this commit has won, or another member has the event
                if code not in ("unavailable", "no_space"):
                    raise
                logger.warning("subscription %s: settle position %d: %s", self.subscription, settle["position"], error)
            if self._stopping():
                return
            self.stop.wait(1)

    @contextmanager
    def _renewing(self, held: Message, lease: float, lost: threading.Event) -> Iterator[None]:
        done = threading.Event()
        deadline = time.monotonic() + self.timeout
        request = {"subscription": self.subscription, "held": [held]}

        def extend() -> Message:
            return self.transport.call("Subscriptions/Extend", request, Tries(2 * _RENEW_SECONDS, done.is_set))

        def renew() -> None:
            while not lost.is_set() and not done.wait(min(lease / 3, _RENEW_SECONDS)):
                with suppress(Error):  # the next round tries again
                    if time.monotonic() > deadline or extend().get("lost"):
                        lost.set()

        thread = threading.Thread(target=renew, name="edri-lease")
        thread.start()
        try:
            yield
        finally:
            done.set()
            thread.join()


@dataclass
class _Effects:
    """Encodes the effects of one delivery. Their events get stable ids, and name their cause."""

    cause: Recorded
    id: str
    source: str

    def encode(self, index: int, effect: Op | Respond) -> Message:
        if isinstance(effect, Respond):
            return self.respond(Event(effect.type, effect.data))
        if isinstance(effect, Append):
            effect = replace(effect, event=self._complete(effect.event, str(index)))
        return encode_op(effect, self.source)

    def may_respond(self) -> bool:
        return self.cause.attributes.get("edrikind") == "request"

    def respond(self, event: Event) -> Message:
        if not self.may_respond():
            raise Reject("the handler responded, but the event is not a request")
        event = Event(
            event.type or self.cause.type + ".response",
            event.data,
            attributes={**event.attributes, "edrikind": "response"},
        )
        encoded = encode_event(self._complete(event, "response"), self.source)
        return {"respond": {"request": self.cause.position, "event": encoded}}

    def _complete(self, event: Event, index: str) -> Event:
        names = ["correlationid"] + ([] if "traceparent" in event.attributes else ["traceparent", "tracestate"])
        inherited = {name: value for name, value in self.cause.attributes.items() if name in names}
        attributes = {"correlationid": self.cause.id, "causationid": self.cause.id, **inherited, **event.attributes}
        return replace(event, id=event.id or f"{self.id}/{index}", attributes=attributes)


def _failure(error: Exception) -> Message:
    reason = f"{type(error).__name__}: {error}".encode(errors="replace")[:_MAX_REASON_BYTES]
    return {
        "verb": "PARK" if isinstance(error, Reject) else "NAK",
        "reason": reason.decode(errors="ignore"),
        "delay": nanoseconds(error.delay) if isinstance(error, Retry) else None,
    }
