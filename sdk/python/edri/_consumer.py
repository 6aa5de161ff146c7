"""A member of a subscription that needs no host: fetch deliveries, call the handler, commit its effects.

One fetch asks for as many events as there are free slots, and one commit has all acknowledgements
that are ready. A slot is free only after its commit, so a handler reads what its predecessor wrote.

Settlements need no session. The cluster accepts one acknowledgement of each event, and refuses
any other together with its effects.
"""

from __future__ import annotations

import asyncio
import math
import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace

from ._internal.connection import revisions
from ._internal.connection import traces as _traces
from ._internal.connection.batcher import Batcher
from ._internal.deliveries.conflicts import is_final, pause_after_conflict
from ._internal.deliveries.effects import Delivery, encode_failure, log_failure
from ._errors import Error, NoToken
from ._internal.deliveries.effect_ids import Keys
from ._internal.deliveries.lease import Lease
from ._internal.deliveries.runners import Runner
from ._transport import Transport, Tries, encode, logger, with_ops
from ._values import Message, decode_recorded, nanoseconds

# A fetch is never aborted, because its delivery would wait for the lease. So this bounds the time to stop.
_FETCH_SECONDS = 1
# A new leader waits two seconds to hear of leases.
_RENEW_SECONDS = 1
_MAX_DELIVERIES = 1000  # in one call


class Consumer:
    """Belongs to one loop."""

    def __init__(
        self,
        transport: Transport,
        runner: Runner,
        concurrency: int,
        timeout: float,
        stopped: Callable[[], bool],
        version: int = 0,
    ) -> None:
        self._transport, self._runner, self._subscription = transport, runner, runner.code.subscription
        self._concurrency, self._timeout, self._stopped, self._version = concurrency, timeout, stopped, version
        self._leases: dict[asyncio.Task[None], Lease] = {}
        self._acks = Batcher(self._commit)
        self._changed = asyncio.Event()  # a slot is free, or a handler hangs
        self._renewer: asyncio.Task[None] | None = None
        self._interval: float = _RENEW_SECONDS
        self._ended = False
        self._fatal: BaseException | None = None

    async def run(self, graceful: bool = True) -> None:
        """Returns once it is stopped and running handlers have finished.

        A cancel aborts it. With graceful, the first cancel only stops it.
        """
        working = asyncio.create_task(self._work())
        try:
            await asyncio.shield(working)
        except asyncio.CancelledError:
            self._ended = True
            if not graceful:
                working.cancel()
            await working
            raise
        if self._fatal:
            raise self._fatal

    def _stopping(self) -> bool:
        return self._ended or self._stopped()

    def _end(self, error: BaseException) -> None:
        self._fatal, self._ended = self._fatal or error, True

    async def _work(self) -> None:
        try:
            while not self._stopping():
                try:
                    await self._fetch()
                except Exception as error:
                    if not self._stopping():
                        self._end(error)
            while len(self._leases) > self._abandoned():
                await self._await_change()
        finally:
            for task, lease in self._leases.items():
                lease.delivery.lost.set()
                task.cancel()
            if self._renewer:
                self._renewer.cancel()

    def _abandoned(self) -> int:
        return sum(lease.hangs() for lease in self._leases.values())

    async def _await_change(self) -> None:
        self._changed.clear()
        await self._changed.wait()

    async def _fetch(self) -> None:
        free = min(self._concurrency - len(self._leases), _MAX_DELIVERIES)
        if not free:
            if self._abandoned() == self._concurrency:
                problem = f"every handler has run for more than twice its timeout of {self._timeout} s"
                raise Error("deadline_exceeded", f"subscription {self._subscription}: {problem}: restart the program")
            await self._await_change()
            return
        wait = nanoseconds(_FETCH_SECONDS)
        request = {"subscription": self._subscription, "limit": free, "wait": wait, "version": self._version}
        tries = Tries(math.inf, self._stopping)
        answer = await self._transport.call("Subscriptions/Fetch", request, tries, _FETCH_SECONDS)
        for message in answer.get("deliveries", []):
            event = decode_recorded(message["event"])
            key = message.get("effectKey") or f"{message['generation']}/{event.position}"
            keys = Keys(message["generation"], message.get("eventKey", "")) if "effectKey" in message else Keys()
            effect_id = f"{self._subscription}/{key}"
            delivery = Delivery(event, message["attempt"], effect_id, _keys=keys, subscription=self._subscription)
            held = {"position": event.position, "token": message["token"]}
            lease = Lease(held, delivery, self._timeout, self._runner.interruptible)
            if "httpfiles" in event.attributes:
                delivery._on_progress.append(lease.restart_time)
            self._leases[asyncio.create_task(self._deliver(lease, message["event"]))] = lease
            self._interval = min(int(message.get("lease", 0)) / 3e9, _RENEW_SECONDS)
        if self._leases and not self._renewer:
            self._renewer = asyncio.create_task(self._renew())

    async def _deliver(self, lease: Lease, recorded: Message) -> None:
        task, delivery = asyncio.current_task(), lease.delivery
        assert task
        try:
            await self._attempt(lease, task, recorded)
        except Exception as error:
            log_failure(delivery, error)
            with suppress(Error):  # then the end of the lease counts the attempt
                await self._settle(lease, encode_failure(error), [])
        except (SystemExit, KeyboardInterrupt) as error:
            self._end(error)
        finally:
            del self._leases[task]
            self._changed.set()

    async def _attempt(self, lease: Lease, task: asyncio.Task[None], recorded: Message) -> None:
        """Calls the handler and commits its effects. It does so again after a conflict on a decider's stream."""
        began, epoch = time.monotonic(), self._transport.epochs.current
        while True:
            with revisions.handling(epoch, lease.delivery.event):
                effects = await self._handle(lease, task)
                if self._runner.shares_client:
                    revisions.check_returned(self._transport.epochs, effects)
            try:
                return await self._settle(lease, {}, effects)
            except Error as error:
                if is_final(error):
                    log_failure(lease.delivery, error)
                    return await self._settle(lease, {**encode_failure(error), "verb": "PARK"}, [])
                pause = pause_after_conflict(effects, error, time.monotonic() - began, self._timeout)
                if pause is None or lease.delivery.lost.is_set():
                    raise
            await asyncio.sleep(pause)
            if self._stopping() or lease.delivery.lost.is_set():
                request = {"subscription": self._subscription, "giveBack": [lease.held]}
                with suppress(Error):  # then the end of the lease counts the attempt
                    await self._transport.call("Subscriptions/Extend", request, Tries(2 * _RENEW_SECONDS))
                return
            lease.delivery = replace(lease.delivery, event=decode_recorded(recorded))  # the handler may have changed it
            lease.restart_time()

    async def _handle(self, lease: Lease, task: asyncio.Task[None]) -> list[Message]:
        lease.handling = task
        try:
            return await self._runner.run(lease.delivery)
        except asyncio.CancelledError as error:
            if self._ended and lease.delivery.lost.is_set():
                raise
            raise TimeoutError("the handler was canceled") from error
        finally:
            lease.handling = None

    async def _settle(self, lease: Lease, failure: Message, effects: list[Message]) -> None:
        """Raises Error if the cluster refuses the effects."""
        if effects:
            trace = _traces.trace_of(lease.delivery.event.attributes)
            effects = _traces.carry_in_starts(effects, trace)
        ops = [encode({"settle": {"subscription": self._subscription, **lease.held, **failure}}), *map(encode, effects)]
        while True:
            try:
                await (self._commit([ops]) if failure else self._acks.write(ops))  # a failure must be alone
                return
            except Error as error:
                code = error.violations.get(0, error).code
                if code == "already_acked":
                    return  # an earlier attempt of this commit has won, or another member
                if code not in ("stale_token", "unavailable", "overloaded", "no_space") and not isinstance(error, NoToken):
                    raise
                position = lease.held["position"]
                logger.warning("subscription %s: settle position %d: %s", self._subscription, position, error)
                if code == "stale_token":
                    return  # another member has the event
            if self._stopping():
                return
            await asyncio.sleep(1)

    async def _commit(self, settlements: list[list[bytes]]) -> list[Message]:
        ops = [op for settlement in settlements for op in settlement]
        await self._transport.call("Events/Commit", with_ops({}, ops))
        return [{}] * len(settlements)

    async def _renew(self) -> None:
        while True:
            await asyncio.sleep(self._interval)
            for lease in self._leases.values():
                lease.check_time()
            if self._abandoned():
                self._changed.set()
            leases = [lease for lease in self._leases.values() if not lease.delivery.lost.is_set()]
            for i in range(0, len(leases), _MAX_DELIVERIES):
                by_token = {lease.held["token"]: lease for lease in leases[i : i + _MAX_DELIVERIES]}
                request = {"subscription": self._subscription, "held": [lease.held for lease in by_token.values()]}
                with suppress(Error):  # the next round tries again
                    answer = await self._transport.call("Subscriptions/Extend", request, Tries(2 * _RENEW_SECONDS))
                    for lost in answer.get("lost", []):
                        by_token[lost["token"]].lose("the lease is lost")
