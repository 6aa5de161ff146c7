"""A member of a subscription: fetch a delivery, call the handler, commit its effects.

Settlements need no session. The cluster accepts one acknowledgement of each event, and refuses
any other together with its effects.
"""

from __future__ import annotations

import inspect
import math
import threading
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field, replace
from queue import SimpleQueue
from typing import Optional, Union
from urllib.parse import quote

from ._errors import Error, NoToken, Problem
from ._ops import Op, Respond, encode_op, with_event
from ._transport import Transport, Tries, logger
from ._values import PROBLEM_TYPE, Event, Message, Recorded, decode_recorded, encode_event, nanoseconds

# A fetch is never aborted, because its delivery would wait for the lease. So this bounds the time to stop.
_FETCH_SECONDS = 1
# A new leader waits two seconds to hear of leases.
_RENEW_SECONDS = 1
_MAX_REASON_BYTES = 8 << 10
_MAX_CAUSES = 10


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


class _AsyncHandler(TypeError):
    def __init__(self) -> None:
        super().__init__("the handler is async, but consume calls it on a thread: pass a plain function")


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
        if concurrency < 1:
            raise ValueError(f"concurrency {concurrency}: must be at least 1")
        for function in (self.handler, type(self.handler).__call__):
            if inspect.iscoroutinefunction(function) or inspect.isasyncgenfunction(function):
                raise _AsyncHandler
        ends: SimpleQueue[BaseException | None] = SimpleQueue()

        def work() -> None:
            try:
                self._loop()
                ends.put(None)
            except BaseException as error:
                ends.put(error)

        # No ThreadPoolExecutor: a process that multiprocessing forks on one of its threads exits with an error.
        threads = []
        try:
            for i in range(concurrency):
                thread = threading.Thread(target=work, name=f"edri-{self.subscription}_{i}")
                thread.start()
                threads.append(thread)
            for _ in threads:
                if (error := ends.get()) is not None:
                    raise error
        finally:
            self.ended = True
            for thread in threads:
                thread.join()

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
        handled = threading.Event()
        with self._renewing(held, int(message.get("lease", 0)) / 1e9, delivery, handled):
            try:
                try:
                    effects = self._handle(delivery, id)
                finally:
                    handled.set()
                self._settle(held, effects)
            except _AsyncHandler:
                with suppress(Error):  # the event is not to blame, so no attempt is counted
                    self.transport.call("Subscriptions/Extend", {"subscription": self.subscription, "giveBack": [held]})
                raise
            except Exception as error:
                logger.warning("delivery %s: attempt %d failed", delivery.effect_id, delivery.attempt, exc_info=True)
                with suppress(Error):  # then the end of the lease counts the attempt
                    self._settle({**held, **_failure(error)}, [])

    def _handle(self, delivery: Delivery, id: str) -> list[Message]:
        effects = _Effects(delivery.event, id, "/subscriptions/" + quote(self.subscription, safe=""))
        try:
            returned = self.handler(delivery)
            if inspect.isawaitable(returned) or inspect.isasyncgen(returned):  # by a plain function around an async one
                if inspect.iscoroutine(returned):
                    returned.close()
                raise _AsyncHandler
            return [effects.encode(i, effect) for i, effect in enumerate(returned or ())]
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
                if code == "already_acked":
                    return  # an earlier attempt of this commit has won, or another member
                if code not in ("stale_token", "unavailable", "no_space") and not isinstance(error, NoToken):
                    raise
                logger.warning("subscription %s: settle position %d: %s", self.subscription, settle["position"], error)
                if code == "stale_token":
                    return  # another member has the event
            if self._stopping():
                return
            self.stop.wait(1)

    @contextmanager
    def _renewing(self, held: Message, lease: float, delivery: Delivery, handled: threading.Event) -> Iterator[None]:
        done = threading.Event()
        deadline = time.monotonic() + self.timeout
        request = {"subscription": self.subscription, "held": [held]}

        def extend() -> Message:
            return self.transport.call("Subscriptions/Extend", request, Tries(2 * _RENEW_SECONDS, done.is_set))

        def lose(why: str) -> None:
            if not handled.is_set():  # afterwards the settlement ends the lease, and reports its own failure
                logger.warning("delivery %s: attempt %d: %s", delivery.effect_id, delivery.attempt, why)
            delivery.lost.set()

        def renew() -> None:
            while not delivery.lost.is_set() and not done.wait(min(lease / 3, _RENEW_SECONDS)):
                with suppress(Error):  # the next round tries again
                    if time.monotonic() > deadline:
                        lose(f"the handler runs longer than its timeout of {self.timeout} s; its lease is not renewed")
                    elif extend().get("lost"):
                        lose("the lease is lost")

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
        return encode_op(with_event(effect, lambda event: self._complete(event, str(index))), self.source)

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
    reason = "; caused by ".join(_describe(error)).encode(errors="replace")[:_MAX_REASON_BYTES]
    delay = None
    if isinstance(error, Retry):
        with suppress(TypeError, ValueError, OverflowError):  # it is no finite number: the backoff applies
            delay = nanoseconds(max(error.delay, 0))
    verb = "PARK" if isinstance(error, Reject) else "NAK"
    return {"verb": verb, "reason": reason.decode(errors="ignore"), "delay": delay}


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
