"""The calls that stop a run, let it go on, and read its history."""

from __future__ import annotations

from collections.abc import AsyncGenerator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any

from ..._errors import Error, OutcomeUnknown
from ..._reader import read_events
from ..._transport import Tries
from ..._values import Message, Recorded, Run
from ..checks.options import checked
from ..operations.run_names import encode_run
from ..values.encode import to_json
from .events import Base

# A node may have a worker replay the run before it answers.
_WAIT_SECONDS = 10

_BEGINNINGS = {
    "edri.workflow." + kind
    for kind in (
        *("step.started", "step.completed", "step.failed", "step.resolved", "permit.asked"),
        *("request.sent", "timer.set", "event.awaited", "child.started"),
    )
}


@dataclass(frozen=True)
class RepairPreview:
    """What a retry or a reset would do."""

    repeats: list[str]
    """The work that is done again, as lines for people."""
    undecided: Mapping[str, str]
    """The work that may have taken effect, by its name, with the reason. A retry needs each in repeat or results."""
    risks: Mapping[str, list[str]] = field(default_factory=dict)
    """What could go wrong, as lines for people, by kind: repeat, undone, decided, replaced or unknown."""
    refusal: str = ""
    """The message with which the cluster would refuse the repair. It is empty if the repair would go ahead."""
    unchecked: bool = False
    """No worker has replayed the repair, so a worker's code may still pause the run."""


@checked
class RepairCalls(Base):
    async def pause(self, run: Run | str, note: str = "") -> None:
        """Keeps a run from going on. Its signals and results wait.

        note: A note that tells operators why you made this change.
        """
        await self._execute({"pauseRun": {**encode_run(run), "paused": True, "note": note}})

    async def resume(self, run: Run | str, note: str = "") -> None:
        """Lets a paused run go on, unless that would repeat an at-most-once step. Then name the step in retry.

        note: A note that tells operators why you made this change.
        """
        await self._execute({"pauseRun": {**encode_run(run), "note": note}})

    async def retry(
        self,
        run: Run | str,
        note: str = "",
        *,
        step: str = "",
        repeat: Sequence[str] = (),
        results: Mapping[str, Any] | None = None,
        accept: Sequence[str] = (),
        strict: bool = False,
    ) -> Run:
        """Gives the failed work of a failed or paused run new attempts, with the same effect ids.

        Returns the run that goes on, which for a failed run is a new one. step limits the retry to one name.
        Work that may have taken effect must be named: in repeat to run it again, or in results to give its result.
        accept names the kinds of risks that you take. Any other risk refuses the retry, with the code check_failed.
        So does a connected worker whose code would pause the run. strict also refuses it if no worker has replayed it.

        note: A note that tells operators why you made this change.
        """
        state = await self._state(run)
        request = {**_numbered(state), "note": note, **_choices(step, repeat, results)}
        return await self._replace(run, "Workflows/Retry", {**request, **_policy(accept, strict)})

    async def retry_now(self, run: Run | str, *, seq: int = 0) -> None:
        """Ends the backoff of a run's failed steps, or of the step with this number.

        seq: Retries only the step with this sequence number.
        """
        await self._execute({"retryStep": {**encode_run(run), "seq": seq}})

    async def reset(
        self,
        run: Run | str,
        reason: str = "",
        *,
        step: str = "",
        seq: int = 0,
        revision: int = 0,
        drop_signals: bool = False,
        repeat: Sequence[str] = (),
        accept: Sequence[str] = (),
        strict: bool = False,
    ) -> Run:
        """Replaces a run by a new one, which repeats the work after a point with new effect ids.

        The point is before the first step with a name or a number, or after the history's event with a revision.
        The new run gets the later signals again, unless drop_signals is set.
        repeat names the at-most-once steps that may run again. accept and strict are as in retry.

        reason: An explanation that edri records with the run.
        seq: Resets to the point before the step with this sequence number.
        """
        request = {**await self._point(run, step, seq, revision), "reason": reason, "dropSignals": drop_signals}
        return await self._replace(run, "Workflows/Reset", {**request, "repeat": _names(repeat), **_policy(accept, strict)})

    async def preview_retry(
        self,
        run: Run | str,
        *,
        step: str = "",
        repeat: Sequence[str] = (),
        results: Mapping[str, Any] | None = None,
        accept: Sequence[str] = (),
    ) -> RepairPreview:
        """Tells what retry would repeat, and why it would be refused. It changes nothing.

        See Client.retry for the options.
        """
        return await self._preview({"retry": {**encode_run(run), **_choices(step, repeat, results), **_policy(accept)}})

    async def preview_reset(self, run: Run | str, *, step: str = "", seq: int = 0, revision: int = 0) -> RepairPreview:
        """Tells what reset would repeat, and why it would be refused. It changes nothing.

        See Client.reset for the options.
        """
        return await self._preview({"reset": await self._point(run, step, seq, revision)})

    async def history(self, run: Run | str) -> AsyncGenerator[Recorded, None]:
        """Yields the events of one run, with those that it has kept of an earlier run after a retry or reset."""
        state = await self._state(run)
        for part in state.get("history", []):
            revision, last = int(part["from"]), int(part["to"])
            query = {"stream": "run/" + state["id"], "from": part.get("since")}
            events = read_events(self._transport, query, None)
            try:
                async for event in events:
                    if event.revision == revision:
                        revision += 1
                        yield event
                    if event.revision >= last:
                        break
            finally:
                await events.aclose()
            if revision <= last:
                raise Error("compacted", f"the history of run {state['id']} has lost its event {revision}")

    async def _state(self, run: Run | str) -> Message:
        return await self._transport.call("Workflows/Get", encode_run(run))

    async def _point(self, run: Run | str, step: str, seq: int, revision: int) -> Message:
        if sum(map(bool, (step, seq, revision))) != 1:
            raise ValueError("give exactly one of step, seq and revision")
        state = await self._state(run)
        if revision:
            return {**_numbered(state), "revision": revision}
        events = self.history(_with_number(run, state["number"]))
        try:
            async for event in events:
                if event.type in _BEGINNINGS and (event.data or {}).get("name" if step else "seq") == (step or seq):
                    return {**_numbered(state), "revision": revision}
                revision = event.revision
        finally:
            await events.aclose()
        raise Error("not_found", f"the history of run {state['id']} has no step {step or seq!r}")

    async def _preview(self, request: Message) -> RepairPreview:
        answer = await self._transport.call("Repairs/Preview", request, wait=_WAIT_SECONDS)
        risks: dict[str, list[str]] = {}
        for risk in answer.get("risks", []):
            risks.setdefault(risk["kind"], []).append(risk["why"])
        undecided = {u["name"]: u["why"] for u in answer.get("undecided", [])}
        refusal, unchecked = answer.get("refusal", ""), answer.get("unchecked", False)
        return RepairPreview(answer.get("repeats", []), undecided, risks, refusal, unchecked)

    async def _replace(self, run: Run | str, procedure: str, request: Message) -> Run:
        """The request has the run's number, so a repeat cannot replace the new run too."""
        tries = Tries(self._transport.timeout)
        try:
            return _with_number(run, (await self._transport.ask(procedure, request, tries, _WAIT_SECONDS))["number"])
        except OutcomeUnknown as unknown:
            if getattr(unknown.__cause__, "code", "") == "check_failed":
                with suppress(Error):
                    state = await self._state(_with_number(run, request["number"]))
                    if "next" in state and state["status"] != "CONTINUED":
                        return _with_number(run, state["next"])
            raise


def _numbered(state: Message) -> Message:
    return {"id": state["id"], "number": state["number"]}


def _choices(step: str, repeat: Sequence[str], results: Mapping[str, Any] | None) -> Message:
    encoded = {name: to_json(result) for name, result in (results or {}).items()}
    return {"step": step, "repeat": _names(repeat), "results": encoded}


def _policy(accept: Sequence[str], strict: bool = False) -> Message:
    return {"accept": _names(accept), "strict": strict}


def _names(names: Sequence[str]) -> list[str]:
    return [names] if isinstance(names, str) else list(names)


def _with_number(run: Run | str, number: str) -> Run:
    """Returns another run with the same id, whose result has the same type."""
    other: Run = Run(run if isinstance(run, str) else run.id, int(number))
    if hasattr(run, "_result_type"):
        object.__setattr__(other, "_result_type", run._result_type)
    return other
