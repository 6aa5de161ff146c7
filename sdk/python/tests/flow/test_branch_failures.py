"""A failure that ends a task counts until the code reads it. EDRI_BINARY names the command edri."""

import asyncio
import unittest
from contextlib import suppress

import edri
from edri import flow
from playing import CURRENT_RULES, cluster_with_rules


async def fail() -> None:
    with suppress(asyncio.CancelledError):
        await flow.sleep(2)
    raise edri.Failure("rejected", "no")


async def pass_on() -> None:
    await asyncio.create_task(fail())


async def background(how: str) -> None:
    task = asyncio.create_task(pass_on() if how == "passed on" else fail())
    if how == "loser":
        await flow.first(task, flow.sleep(1))
    if how == "canceled":
        await flow.sleep(1)
        task.cancel()
    await flow.sleep(5)
    if how == "read":
        with suppress(edri.Failure):
            await task


class BranchFailures(unittest.TestCase):
    def test_the_unread_failure_of_a_task_is_listed(self) -> None:
        for rules, listed in [(5, []), (CURRENT_RULES, ["passed on", "unread"])]:
            app = edri.App()
            workflow = app.workflow()(background)
            with self.subTest(rules), cluster_with_rules(app, rules) as cluster:
                for how in ["canceled", "loser", "passed on", "read", "unread"]:
                    cluster.client.start(workflow, how, id=how)
                cluster.sleep(60)
                self.assertEqual({info.status for info in cluster.client.runs()}, {"completed"})
                self.assertEqual(sorted(info.run.id for info in cluster.client.runs("unresolved = true")), listed)
