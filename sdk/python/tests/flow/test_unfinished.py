"""A run that leaves unfinished work is unresolved. EDRI_BINARY names the command edri."""

import asyncio
import unittest
from contextlib import suppress

import edri
from edri import flow, testing

app = edri.App()


class Declined(Exception):
    pass


@app.step(raises=[Declined])
def book(works: bool) -> None:
    if not works:
        raise Declined


@app.workflow()
async def payout() -> None:
    raise edri.Failure("down", "no answer")


async def pay_out(cleanup: int) -> None:
    try:
        await flow.child(payout)
    finally:
        await asyncio.sleep(cleanup)


@app.workflow()
async def parent(how: str) -> None:
    child = asyncio.create_task(pay_out(1 if "slow" in how else 0)) if "task" in how else flow.child(payout)
    await asyncio.sleep(5)
    if how.startswith("read"):
        with suppress(edri.Failure):
            await child


@app.workflow(expected_errors=[Declined])
async def order(how: str) -> None:
    flow.compensate(book, how != "refund fails")
    if how == "terminated":
        await flow.receive("never")
    if how == "no await":
        book(True)
    else:
        await book(how == "completes")


@app.workflow()
async def starter(how: str) -> None:
    call = book(False) if "step" in how else flow.child(payout, delay=30)
    if how == "raced child":
        await flow.first(call, flow.sleep(1))
    await asyncio.sleep(5)
    if how == "read step":
        await asyncio.gather(call, return_exceptions=True)


async def ask() -> None:
    try:
        await flow.request("charge", timeout=3600)
    finally:
        await asyncio.sleep(30)


@app.workflow()
async def asker(how: str) -> None:
    task = asyncio.create_task(ask())
    await asyncio.sleep(1)
    if how == "fails":
        raise edri.Failure("sold_out", "no seat is left")
    task.cancel()
    await flow.receive("never")


class Unfinished(unittest.TestCase):
    def unresolved(self, cluster):
        cluster.sleep(60)
        return sorted(info.run.id for info in cluster.client.runs("unresolved = true"))

    def test_the_failure_of_a_child_counts_until_the_code_reads_it(self):
        ways = ["child", "slow task", "task"]
        with testing.Cluster(app) as cluster:
            for how in ways + ["read " + how for how in ways]:
                cluster.client.start(parent, how, id=how)
            self.assertEqual(self.unresolved(cluster), ways)

    def test_a_call_that_nobody_awaits(self):
        with testing.Cluster(app) as cluster:
            for how in ["child", "raced child", "read step", "step"]:
                cluster.client.start(starter, how, id=how)
            self.assertEqual(self.unresolved(cluster), ["child", "step"])

    def test_a_termination_lists_the_calls_that_the_code_has_cut_off(self):
        ways = ["fails", "gives up"]
        with testing.Cluster(app) as cluster:
            for how in ways:
                cluster.client.start(asker, how, id=how)
            cluster.sleep(10)
            for how in ways:
                cluster.client.terminate(how)
            self.assertEqual(self.unresolved(cluster), ways)

    def test_compensations_and_expected_errors(self):
        with testing.Cluster(app) as cluster:
            for how in ["completes", "declined", "no await", "refund fails", "terminated"]:
                cluster.client.start(order, how, id=how, cause="invoice")
            cluster.sleep(1)
            cluster.client.terminate("terminated")
            with self.assertLogs("edri", "WARNING") as logs:
                cluster.client.start(order, "declined", id="again", cause="invoice")
            self.assertIn("has compensated", logs.output[0])
            self.assertEqual(self.unresolved(cluster), ["again", "refund fails", "terminated"])
