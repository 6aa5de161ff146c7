"""Pauses, retries, resets and histories of runs."""

from dataclasses import dataclass
from unittest.mock import patch

import edri
from edri import flow
from test_app import AppCase


@dataclass
class Receipt:
    number: int


class Repairs(AppCase):
    async def begin(self, fault="", **options):
        """Starts a run whose step pay meets a fault until the test clears it."""
        self.fault, self.paid = fault, []

        @self.app.step()
        def book(): ...

        @self.app.step(**options)
        async def pay() -> Receipt:
            self.paid.append(edri.attempt().effect_id)
            if self.fault:
                raise edri.Failure(self.fault, final=self.fault == "declined")
            return Receipt(len(self.paid))

        @self.app.workflow(self.name)
        async def order() -> Receipt:
            await book()
            receipt = await pay()
            await flow.receive("go")
            return receipt

        await self.serve()
        return await self.aio.start(order, id=self.name)

    async def reaches(self, kind):
        await self.take(1, self.aio.follow("run/" + self.name, types="edri.workflow." + kind))
        self.fault = ""

    async def finish(self, run):
        await self.aio.signal(run, "go")
        return await self.aio.wait(run, timeout=60)

    async def test_a_paused_run_keeps_its_signals(self):
        run = await self.aio.start("divide", 12)
        self.client.pause(run, "audit")
        self.client.signal(run, "by", 4)
        info = self.client.describe(run)
        self.assertEqual((info.paused, info.note), (True, "audit"))
        self.client.resume(run.id)
        self.assertEqual(self.client.wait(run), 3)
        for call in (self.client.pause, self.client.resume, self.client.retry, lambda id: [*self.client.history(id)]):
            with self.fails("not_found"):
                call(self.name)

    async def test_a_retry_keeps_the_effect_id_and_survives_a_lost_answer(self):
        run = await self.begin("declined")
        await self.reaches("failed")
        self.assertIn("pay", str((await self.aio.preview_retry(run)).repeats))
        again = await (await self.faulty_async("Workflows/Retry", "lose")).retry(run, step="pay")
        self.assertEqual(await self.finish(again), Receipt(2))
        self.assertEqual(len(set(self.paid)), 1)

    async def test_a_step_with_an_unknown_outcome_can_be_given_its_result(self):
        run = await self.begin("edri.outcome_unknown", retry=edri.RetryPolicy(attempts=1))
        await self.reaches("failed")
        with self.fails("check_failed"):
            await self.aio.retry(run)
        [name] = (await self.aio.preview_retry(run)).undecided
        self.assertEqual(await self.finish(await self.aio.retry(run, results={name: Receipt(7)})), Receipt(7))
        self.assertEqual(len(self.paid), 1)

    async def test_a_paused_step_with_an_unknown_outcome_must_be_named(self):
        run = await self.begin("edri.outcome_unknown", retry=edri.RetryPolicy(attempts=1, pause=True))
        await self.reaches("paused")
        for call in (self.aio.resume, self.aio.retry):
            with self.assertRaisesRegex(edri.Error, "--repeat"):
                await call(run)
        self.assertEqual(await self.aio.retry(run, repeat=["pay"]), run)
        self.assertEqual(await self.finish(run), Receipt(2))

    async def test_a_risk_refuses_a_repair_until_it_is_accepted(self):
        run = await self.begin("declined", retry=edri.RetryPolicy(attempts=1))
        await self.reaches("failed")
        self.assertIn("at most once", (await self.aio.preview_retry(run)).risks["repeat"][0])
        self.assertIn("--accept repeat", (await self.aio.preview_retry(run)).refusal)
        with self.fails("check_failed"):
            await self.aio.retry(run)
        again = await self.aio.retry(run, accept=["repeat"], strict=True)
        await self.aio.terminate(again)
        with self.fails("check_failed"):
            await self.aio.reset(again, step="pay", repeat=["pay"])
        await self.finish(await self.aio.reset(again, step="pay", repeat=["pay"], accept=["decided"], strict=True))

    async def test_a_backoff_can_be_ended(self):
        run = await self.begin("busy", retry=edri.RetryPolicy(initial=3600))
        await self.reaches("step.failed")
        await self.aio.retry_now(run)
        self.assertEqual(await self.finish(run), Receipt(2))

    async def test_a_reset_repeats_the_later_work_and_keeps_the_earlier_history(self):
        run = await self.begin()
        await self.take(2, self.aio.follow("run/" + run.id, types="edri.workflow.step.completed"))
        await self.finish(run)
        repeats = str((await self.aio.preview_reset(run, step="pay")).repeats)
        self.assertEqual(("book" in repeats, "pay" in repeats), (False, True))
        with self.fails("not_found"):
            await self.aio.reset(run, step="ship")
        with self.assertRaisesRegex(ValueError, "exactly one"):
            await self.aio.reset(run)
        again = await (await self.faulty_async("Workflows/Reset", "lose")).reset(run, step="pay")
        self.assertEqual(await self.aio.wait(again, timeout=60), Receipt(2))
        self.assertEqual(len(set(self.paid)), 2)
        for each, number in ((run, 1), (again, 2)):
            done = [e.data for e in self.client.history(each) if e.type.endswith("step.completed")]
            self.assertEqual([(d["name"], d.get("result")) for d in done], [("book", None), ("pay", {"number": number})])

        first = next(self.client.history(again))
        last = await self.aio.reset(again, revision=first.revision, drop_signals=True)
        self.assertNotIn("signal", str([e.type for e in self.client.history(last)]))
        self.assertEqual(await self.finish(last), Receipt(3))

    async def test_a_history_that_has_lost_events_is_an_error(self):
        run = await self.begin()
        await self.finish(run)
        state = await self.aio._state(run)
        state["history"][0]["since"] = list(self.client.history(run))[2].position  # as after a purge during the call
        with patch.object(self.aio, "_state", return_value=state), self.fails("compacted"):
            await self.take(1, self.aio.history(run))
