"""The workflows of sdk/conformance/scenarios/settling.yaml."""

import asyncio
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from edri import App, Failure, flow


def start_trip(workflow: str, value: Any = None, **options: Any) -> "asyncio.Future[Any]":
    return flow.child(workflow, value, id=flow.info().id + "/trip", **options)


def declare(app: App, begin: Callable[[str], object], record: Any, echo: Any, stubborn: Any) -> None:
    @app.step()
    def inflate(length: int) -> str:
        begin("inflate")
        return "x" * length

    @app.workflow(grace_period=3600)
    async def forgets(what: str) -> str:
        async def pay() -> None:
            await echo(None)
            await record("paid")

        if what == "step":
            record("paid")
        elif what == "branch":
            flow.branch(pay)
        elif what == "child":
            start_trip("parallel", ["paid"])
        elif what == "failure":
            start_trip("rejects")
        elif what == "slow":
            start_trip("sleep", 86400)
        elif what == "loser":
            await flow.first(start_trip("sleep", 86400), flow.sleep(60))
        return "done"

    @app.workflow()
    async def strands(policy: str) -> None:
        await echo(None)
        flow.compensate(record, "undo")
        start_trip("saga", on_close=policy or None)
        await flow.receive("fail")
        raise Failure("rejected", "no")

    @app.workflow()
    async def impatient(workflow: str) -> Any:
        try:
            return await start_trip(workflow, timeout=3600)
        except Failure as failure:
            return failure.type

    @app.workflow()
    async def shrugs() -> str:
        flow.compensate(record, "undo")
        with suppress(asyncio.CancelledError):
            await flow.receive("never")
        return "done"

    @app.workflow("hands-over")
    async def _(again: bool) -> Any:
        if again:
            return await start_trip("parallel", ["next"])
        await flow.first(start_trip("saga"), flow.sleep(3600))
        raise flow.ContinueAsNew(True)

    @app.workflow()
    async def listens(again: bool) -> Any:
        if again:
            return await flow.receive("item")
        flow.branch(flow.receive, "item")
        start_trip("sleep", 30)
        raise flow.ContinueAsNew(True)

    @app.workflow()
    async def interrupts() -> None:
        flow.compensate(record, "undo")
        stubborn()
        await flow.receive("fail")
        raise Failure("rejected", "no")

    @app.workflow()
    async def watches() -> None:
        await asyncio.wait([start_trip("saga")])

    @app.workflow()
    async def careless() -> None:
        def undo() -> None:
            record("undo")

        flow.compensate(undo)
        raise Failure("rejected", "no")

    @app.workflow()
    async def inflated(length: int) -> None:
        try:
            await inflate(length)
        finally:
            await record("unlocked")
