"""Conditions on the data of events."""

import edri
from test_app import AppCase

LARGE = 'data.total > 2 and data.shop = "a&b +ü"'


def totals(events):
    return [e.data["total"] for e in events]


class Where(AppCase):
    def order(self, *amounts):
        self.client.commit(*(edri.Append(self.name, self.event({"total": n, "shop": "a&b +ü"})) for n in amounts))

    def test_misleading_options_warn(self):
        self.order(1, 2)
        with self.assertLogs("edri", "WARNING") as logs:
            self.assertEqual(totals(self.client.read(self.name, reverse=True, start=1)), [2, 1])
            self.assertEqual(totals(self.client.read(self.name + "*")), [])
        self.assertRegex(str(logs.output), "ends at start.*not a wildcard")

    async def test_reads_and_tails_select_and_resume(self):
        self.order(1, 3, 2, 4, 0, 5)
        self.assertEqual(totals(self.client.read(self.name, where=LARGE, reverse=True)), [5, 4, 3])
        self.assertEqual(totals(await self.take(3, self.aio.follow(self.name, where=LARGE))), [3, 4, 5])
        self.assertEqual(totals(self.faulty("/v1/events", "cut-event").read(self.name, where=LARGE)), [3, 4, 5])
        *_, last = self.client.read_batches(self.name, where=LARGE, limit=1)
        for read in (self.client.read_batches, self.client.follow_batches):
            batches = read(self.name, where=LARGE, cursor=last.cursor)
            self.assertEqual(next(totals(b.events) for b in batches if b.events), [4, 5])
            batches.close()
            with self.fails("invalid"):
                next(read(self.name, cursor=last.cursor))
        with self.fails("invalid"):
            next(self.client.follow(self.name, where="total > 2"))

    def test_a_read_that_misreads_values_is_refused(self):
        self.order("3.50", "$4.00")
        where = f'{LARGE} and time > "1d"'
        for read in (self.client.read, self.client.follow):
            with self.assertRaisesRegex(edri.Error, r'such as "\$4.00" at position .* unchecked'):
                next(read(self.name, where=where))
        self.assertEqual(totals(self.client.read(self.name, where=f"unchecked({where})")), ["3.50"])

    def test_a_long_read_is_refused_at_a_late_event(self):
        for _ in range(3):
            self.order(*[3] * 400)
        self.order("3.00")
        with self.fails("invalid"):
            list(self.client.read(self.name, where="data.total = 3"))

    def test_a_subscription_keeps_its_condition_until_it_is_named(self):
        for n, (where, want) in enumerate([(LARGE, LARGE), (None, LARGE), ("data.a = 1", "data.a = 1"), (edri.ANY, None)]):
            named = {"where": where} if where else {}
            self.client.subscribe(self.name, types=self.name, max_deliver=3 if n else 2, **named)
            self.assertEqual(self.stored("Subscriptions/Get")["config"].get("where"), want)

    async def test_a_handler_gets_only_matching_events(self):
        @self.app.handler(self.name, where=f'stream = "{self.name}" and {LARGE}', ordering_key="stream")
        def review(event: edri.Recorded):
            return edri.Append(self.name + "/out", edri.Event("done", event.data))

        await self.serve()
        self.order(1, 3, 2, 4)
        self.assertEqual(totals(await self.done(2)), [3, 4])
