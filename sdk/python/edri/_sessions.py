"""Commits that take effect once, however often they are sent.

The cluster executes each sequence of a session once, and answers a repeat with the kept result.
A session here carries one request at a time, so concurrent callers use several sessions.

An error does not say whether the commit used its sequence: a node may refuse a retry although the
first attempt took effect. So a fence follows, an empty commit with the same sequence. If the commit
was executed, the fence gets its result. Otherwise the fence uses the sequence, and the commit can
never be executed.
"""

from __future__ import annotations

import base64
from contextlib import suppress

from ._errors import Error, OutcomeUnknown
from ._internal.connection import revisions
from ._internal.runtime.fork import Pool
from ._internal.connection.session import Session
from ._transport import Transport, Tries
from ._values import Message

# For the commits that tasks make at the same time.
MAX_SESSIONS = 32

_SESSION_ENDED = {"session_expired", "epoch_changed"}

# Nothing in an empty commit can cause these. If a fence gets one, it is the commit's kept result.
_RESULTS = {
    "revision_conflict",
    "id_conflict",
    "check_failed",
    "exists",
    "not_found",
    "run_ended",
    "invalid",
    "too_large",
    "quota_exceeded",
}


class Sessions:
    """A pool of sessions. One whose sequence is uncertain is dropped, and expires in the cluster."""

    def __init__(self, transport: Transport) -> None:
        self._transport = transport
        self._idle: Pool[Session] = Pool()

    async def commit(self, ops: list[bytes], each: bool = False) -> Message:
        """Returns the edri.v1.CommitResult of one or more operations. each lets them fail one by one."""
        async with self._transport.io.limit("sessions", MAX_SESSIONS):
            return await self._commit(ops, each, Tries(self._transport.timeout))

    async def _commit(self, ops: list[bytes], each: bool, tries: Tries, sent_in: Session | None = None) -> Message:
        while True:
            session = sent_in or await self._take(tries)
            if not sent_in and (refusal := revisions.refusal(self._transport.epochs, session.epoch_hex, ops)):
                self._idle.own().append(session)
                raise refusal
            try:
                result = await self._send(session, ops, tries, each)
            except Error as error:
                if error.code in _SESSION_ENDED and not tries.in_doubt and tries.left() > 0:
                    continue
                result = await self._fence(session, error, tries)
            else:
                self._release(session)
            revisions.saw_result(session.epoch_hex, ops, result)
            return result

    async def close(self) -> None:
        tries = Tries(1)
        with suppress(Error, IndexError):  # the remaining sessions expire
            while True:
                await self._send(self._idle.own().pop(), [b'{"closeSession":{}}'], tries)

    async def _fence(self, session: Session, error: Error, tries: Tries) -> Message:
        in_doubt = tries.in_doubt  # a lost answer to the fence adds no doubt about the commit
        try:
            result = await self._send(session, [], tries)
        except Error as answer:
            if answer.code in _RESULTS:
                self._release(session)
                raise answer from None
            if in_doubt:
                raise OutcomeUnknown(f"the commit was sent and may take effect: {error}") from error
            raise error from None
        self._release(session)
        if not result.get("results"):
            raise error
        return result

    async def _take(self, tries: Tries) -> Session:
        with suppress(IndexError):
            while True:
                session = self._idle.own().pop()
                if session.epoch_hex == self._transport.epochs.current:
                    return session
        opening = Tries(tries.left(), tries.stopping)  # an unused session does no harm, so its doubt does not count
        # The epoch comes first: a session must never be paired with a later epoch than its own.
        while not (epoch := (await self._transport.call("Cluster/Status", {}, opening)).get("epoch")):
            self._transport.fail_over(self._transport.current)
            await self._transport.back_off(opening, Error("unavailable", "the node has not joined a cluster"))
        epoch_hex = self._transport.epochs.meet(base64.b64decode(epoch).hex())
        result = await self._transport.call("Events/Commit", {"epoch": epoch, "ops": [{"openSession": {}}]}, opening)
        return Session(epoch, epoch_hex, result["results"][0]["sessionOpened"]["session"])

    async def _send(self, session: Session, ops: list[bytes], tries: Tries, each: bool = False) -> Message:
        return await self._transport.call("Events/Commit", session.encode(ops, each=each), tries)

    def _release(self, session: Session, used: int = 1) -> None:
        session.done += used
        if session.done >= session.reserved:
            self._idle.own().append(session)
