"""The part of the suite's program that replays.yaml needs."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from typing import Any

import edri
from edri import flow


def declare(workflow: Callable[..., Any], record: Any) -> None:
    deployed: set[str] = set()

    @workflow("payroll")
    async def payroll(lists: Any) -> Any:
        first, second = lists["new" if flow.info().id in deployed else "old"]
        await record.with_(record_input=True)(first)
        flow.on_query("deploy", lambda: deployed.add(flow.info().id))
        await flow.receive("go")
        return await record(second)

    @workflow("retyped", record_inputs=True)
    async def retyped(_: None) -> None:
        with suppress(edri.Failure):
            await flow.receive("item", str if flow.info().id in deployed else int)
        await record("got it")
        flow.on_query("deploy", lambda: deployed.add(flow.info().id))
        await flow.receive("go")

    @workflow("stamped")
    async def stamped(_: None) -> bool:
        at = flow.now().isoformat()
        flow.on_query("at", lambda: at)
        return await flow.receive("told", str) == at
