"""Sends several commits in one request.

A request may have several commits with consecutive sequences. The cluster executes none of them before
its predecessor, so they keep their order. A commit that may have been executed keeps its sequence.

The cluster stops at a commit that fails, because its caller may then cancel the others, as a TaskGroup does.
"""

from __future__ import annotations

from collections.abc import Callable
from itertools import takewhile

from ..._errors import Error, OutcomeUnknown
from ..._sessions import MAX_SESSIONS, Sessions
from ..._transport import Tries
from ..._values import Message
from .refusals import DOUBTFUL, decode_error
from .revisions import refusal, saw_result
from .session import Session

# The cluster gives these instead of a commit's result.
_NO_RESULTS = {"session_expired", "epoch_changed", "unavailable", "outcome_unknown"}


class SharingSessions(Sessions):
    """Sessions whose commits can share a request."""

    async def commit_many(self, commits: list[list[bytes]], canceled: Callable[[], bool]) -> list[Message | Exception]:
        """Executes commits in order, and returns the outcomes of the first ones. The others will never take effect.

        It returns at least one outcome. An exception applies to all commits.
        """
        async with self._transport.io.limit("sessions", MAX_SESSIONS):
            if canceled():
                raise Error("canceled", "not sent")
            tries = Tries(self._transport.timeout, canceled)
            if len(commits) == 1:
                return [await self._commit(commits[0], False, tries)]
            session = await self._take(tries)
            sent = list(takewhile(lambda ops: not refusal(self._transport.epochs, session.epoch_hex, ops), commits))
            outcomes = await self._send_many(session, sent, tries) if sent else []
            if tries.in_doubt:
                session.reserved = session.done + len(sent)
            self._release(session, len(outcomes))
            if outcomes and has_failed(outcomes[-1]):
                return outcomes
            if tries.in_doubt and len(outcomes) < len(sent):
                outcomes += await self._resolve(session, sent[len(outcomes) :], tries)
            elif len(outcomes) < len(commits):
                tries.in_doubt = False
                try:  # alone, the commit gets its retries or its own error
                    outcomes.append(await self._commit(commits[len(outcomes)], False, tries))
                except (Error, OutcomeUnknown) as error:
                    outcomes.append(error)
            return outcomes

    async def _send_many(self, session: Session, commits: list[list[bytes]], tries: Tries) -> list[Message | Exception]:
        """Returns the outcomes up to the first commit without a result."""
        request = b'{"commits":[' + b",".join(session.encode(ops, i) for i, ops in enumerate(commits)) + b"]}"
        try:
            results = (await self._transport.call("Commits/CommitMany", request, tries)).get("results", [])
        except Error:
            return []
        outcomes: list[Message | Exception] = []
        for ops, result in zip(commits, takewhile(_is_result, results)):
            saw_result(session.epoch_hex, ops, result)
            outcomes.append(decode_error(result["error"]) if "error" in result else result)
        if any(_is_result(result) or result["error"]["code"] in DOUBTFUL for result in results[len(outcomes) :]):
            tries.in_doubt = True
        return outcomes

    async def _resolve(self, session: Session, commits: list[list[bytes]], tries: Tries) -> list[Message | Exception]:
        """Repeats commits that may have been executed, one by one and with their sequences."""
        outcomes: list[Message | Exception] = []
        for ops in commits:
            tries.in_doubt = True
            try:
                outcomes.append(await self._commit(ops, False, tries, session))
            except Error as error:
                outcomes.append(error)
            except OutcomeUnknown as error:
                return [*outcomes, error, *(OutcomeUnknown(*error.args) for _ in commits[len(outcomes) + 1 :])]
            tries = Tries(self._transport.timeout)
        return outcomes


def has_failed(outcome: Message | Exception) -> bool:
    """Reports whether an outcome is an error, other than the answer to a repeated idempotency key."""
    return isinstance(outcome, Exception) and not (isinstance(outcome, Error) and outcome.code == "exists" and outcome.position)


def _is_result(answer: Message) -> bool:
    """Reports whether an edri.v1.CommitResult is the outcome of a commit that has used its sequence."""
    return not answer.get("open") and answer.get("error", {}).get("code") not in _NO_RESULTS
