"""The workflows of sdk/conformance/scenarios/cleanup.yaml."""

import asyncio
import sys
from contextlib import suppress

from edri import Failure, flow


def declare(app, record, stubborn, fail, echo):
    @app.workflow("finally")
    async def _():
        try:
            await stubborn()
        finally:
            await record("unlocked")
        await flow.receive("never")

    @app.workflow("protected")
    def _():
        with flow.without_cancel():
            flow.receive("go").get()
            record("done").get()
        flow.receive("never").get()

    @app.workflow("late-branch")
    async def _():
        async def book():
            await stubborn()
            flow.compensate(record, "undo")

        async def reject():
            await flow.receive("fail")
            raise Failure("rejected", "no")

        await asyncio.gather(book(), reject())

    @app.workflow("any")
    async def _(asked):
        flow.compensate(record, "undo")
        tasks = [asyncio.create_task(fail(asked)) for _ in range(2)]
        await asyncio.wait(tasks)
        return tasks[0].result()

    @app.workflow("ignore-cancel")
    async def _():
        with suppress(asyncio.CancelledError):
            await flow.receive("never")
        raise flow.ContinueAsNew

    @app.workflow("trip")
    async def _():
        await echo(None)
        return await flow.child("saga", id=flow.info().id + "/trip", on_close="cancel")

    @app.workflow("group")
    async def _(values):
        if sys.version_info < (3, 11):
            return await asyncio.gather(*(asyncio.create_task(record(value)) for value in values))
        async with asyncio.TaskGroup() as group:
            tasks = [group.create_task(record(value)) for value in values]
        return [task.result() for task in tasks]
