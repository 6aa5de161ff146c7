"""Conditions on a stream to which a commit does not append."""

import edri
from test_app import AppCase


class CheckStream(AppCase):
    def effects(self, attempt):
        """Their check fails in the first attempt. The stream has one event."""
        done = edri.Append(self.name + "/out", edri.Event("done", attempt > 1))
        return [edri.CheckStream(self.name, 1 if attempt > 1 else 0), done]

    def test_a_check_decides_its_commit(self):
        with self.fails("revision_conflict"):
            self.client.commit(edri.CheckStream(self.name, "exists"))
        with self.assertRaisesRegex(TypeError, "expected of CheckStream is None"):
            self.client.commit(edri.CheckStream(self.name, None))
        self.client.append(self.name, self.event())
        with self.fails("check_failed") as caught:
            self.client.commit(*self.effects(1))
        self.assertEqual(caught.exception.violations[0].code, "revision_conflict")
        for _ in range(2):  # with its key, a repeat succeeds although the stream has changed
            self.client.commit(edri.CheckStream(self.name, "exists"), *self.effects(2), idempotency_key=self.name)
            self.client.append(self.name, self.event())
        self.assertEqual([e.data for e in self.client.read(self.name + "/out")], [True])

    async def test_handlers_and_steps_check_streams(self):
        @self.app.handler(self.name + "-hosted", types=self.name, backoff=[0.01])
        def handle(delivery: edri.Delivery):
            return self.effects(delivery.attempt)

        @self.app.step(retry=edri.RetryPolicy(initial=0.01))
        def book():
            edri.attempt().commit(*self.effects(edri.attempt().number))

        @self.app.workflow(self.name)
        async def order():
            await book()

        self.consume(handle)
        await self.serve()
        await self.aio.append(self.name, self.event())
        await self.aio.start(order)
        self.assertEqual([e.data for e in await self.done(3)], [True] * 3)

    async def test_a_handlers_checks_come_first_and_change_no_id(self):
        def handle(delivery):
            yield from self.effects(2)
            yield edri.CheckStream(self.name + "/out", 0)

        self.consume(handle)
        await self.aio.append(self.name, self.event())
        (done,) = await self.done(1)
        self.assertRegex(done.id, "/0$")
