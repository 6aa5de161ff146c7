"""The ids of deliveries and of their effects."""

import edri
from edri._internal.deliveries.effect_ids import Keys
from edri._internal.deliveries.effects import Effects
from harness import AsyncCase


class EffectIds(AsyncCase):
    async def test_members_get_hashed_ids(self):
        seen = []

        def handle(delivery: edri.Delivery):
            seen.append(delivery)
            return [edri.Append(self.name + "/out", edri.Event("done")), edri.Start("divide", 1)]

        app = edri.App()
        app.handler(self.name + "-app", types=[self.name])(handle)
        self.consume(handle)
        async with app.lifespan():
            await self.aio.append(self.name, self.event())
            made = await self.take(2, self.aio.follow(self.name + "/out"))
        for delivery in seen:
            key = delivery.effect_id.rpartition("/")[2]
            self.assertRegex(key, "^[0-9a-f]{32}$")
            self.assertIn(key + "/0", [event.id for event in made])
            run = await self.aio.describe(f"effect/{delivery._keys.generation}/{delivery.event.position}/1")
            self.assertEqual(run.workflow, "divide")

    def test_starts_have_a_cause_if_the_cluster_takes_one(self):
        self.client.append(self.name, self.event())
        [event] = self.first(1, self.name)
        effects = [edri.Append("s", edri.Event("t")), edri.Start("w"), edri.Start("w", id="mine")]
        for keys, want in (
            (Keys(), ["k/0", None, None]),
            (Keys("3", "e"), ["e/0", "k/1", "k/id/mine"]),
        ):
            append, *starts = Effects("s", edri.Delivery(event, 1, "s/k", _keys=keys)).encode(effects)
            self.assertEqual([append["append"]["event"]["id"], *(op["startRun"].get("cause") for op in starts)], want)
