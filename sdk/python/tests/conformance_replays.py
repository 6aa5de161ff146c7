"""The part of the suite's program that replays.yaml and deploys.yaml need."""

from __future__ import annotations

import os
from collections.abc import Callable
from contextlib import suppress
from typing import Any

import edri
from edri import flow


def declare(workflow: Callable[..., Any], record: Any, flaky: Any) -> None:
    deployed: set[str] = set()
    all_deployed = bool(os.environ.get("EDRI_CONFORM_DEPLOYED"))

    def is_deployed() -> bool:
        return all_deployed or flow.info().id in deployed

    @workflow("payroll")
    async def payroll(lists: Any) -> Any:
        first, second = lists["new" if is_deployed() else "old"]
        await record.with_(record_input=True)(first)
        flow.on_query("deploy", lambda: deployed.add(flow.info().id))
        await flow.receive("go")
        return await record(second)

    @workflow("retyped", record_inputs=True)
    async def retyped(_: None) -> None:
        with suppress(edri.Failure):
            await flow.receive("item", str if is_deployed() else int)
        await record("got it")
        flow.on_query("deploy", lambda: deployed.add(flow.info().id))
        await flow.receive("go")

    @workflow("stamped")
    async def stamped(_: None) -> bool:
        at = flow.now().isoformat()
        flow.on_query("at", lambda: at)
        return await flow.receive("told", str) == at

    async def execute(do: str, n: int) -> Any:
        """Executes a line of the workflow edited, and returns the value to record."""
        if do == "record":
            return n
        if do == "batch":
            return await flow.receive_batch("item", max=n)
        if do == "child":
            return await flow.child("sleep", n)
        if do == "version":
            return flow.version("extra", 0, 1) or None
        if do == "continue":
            raise flow.ContinueAsNew({"old": [], "new": []})
        if do == "flaky":
            await flaky(n)
        elif do == "go":
            await flow.receive("go")
        else:
            await flow.next_event("conform.paid", match={"/order": f"{flow.info().id}/{n}"})
        return None

    @workflow("edited")
    async def edited(code: Any) -> None:
        flow.on_query("deploy", lambda: deployed.add(flow.info().id))
        for line in code["new" if is_deployed() else "old"]:
            value = await execute(line["do"], line.get("n", 0))
            if value is not None:
                await record(value)
