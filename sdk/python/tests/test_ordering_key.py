"""A deploy that changes a handler's ordering key."""

import asyncio

import edri
from test_app import AppCase


class NewOrderingKey(AppCase):
    async def until(self, condition):
        while not condition(self.stored("Subscriptions/Get")):
            await asyncio.sleep(0.02)

    async def test_an_omitted_key_is_refused(self):
        await self.aio.subscribe(self.name, ordering_key="stream", stream="s")
        for options in {}, {"stream": edri.ANY}:
            with self.fails("invalid"):
                await self.aio.subscribe(self.name, **options)
        self.assertEqual(self.stored("Subscriptions/Get")["config"]["orderingKey"], "stream")
        await self.aio.subscribe(self.name, version=1)
        self.assertNotIn("orderingKey", self.stored("Subscriptions/Get")["config"])

    async def test_a_pending_event_stops_only_its_handler(self):
        def fail(_: edri.Delivery):
            raise edri.Retry("later", 3600)

        def note(_: edri.Delivery):
            return edri.Append(self.name + "/out", edri.Event("done"))

        previous, alone = edri.App(), edri.App()
        previous.handler(self.name, types=self.name)(fail)
        for app in self.app, alone:
            app.handler(self.name, types=self.name, ordering_key="stream")(fail)
        self.app.handler(self.name + "/other", types=self.name)(note)

        async with previous.lifespan():
            await self.aio.append(self.name, self.event())
            await self.until(lambda found: found.get("pending") and not found.get("inFlight"))
            with self.fails("check_failed"):  # the previous release can still finish the event
                await self.serve()
        await self.until(lambda found: not found.get("members"))
        with self.fails("check_failed"):
            await self.serve(alone)
        with self.assertLogs("edri", "ERROR") as logs:
            await self.serve()
        self.assertRegex(logs.output[0], "does not run: .* previous ordering key ''")
        await self.done(1)
        self.assertNotIn("members", self.stored("Subscriptions/Get"))
