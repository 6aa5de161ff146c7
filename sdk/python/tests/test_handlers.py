import asyncio
import itertools
import os
import sys
import threading
from functools import partial
from pathlib import Path

import edri
from harness import Case


class Handlers(Case):
    def handle_one(self, handler, client=None, **options):
        stop = threading.Event()
        (client or self.client).consume(self.name, lambda d: stop.set() or handler(d), stop=stop, **options)

    def setUp(self):
        super().setUp()
        self.client.subscribe(self.name, types=self.name, max_deliver=1, ack_wait=3600)
        self.client.append(self.name, self.event())

    def test_a_handler_may_be_async(self):
        stop = threading.Event()

        async def coroutine(d):
            stop.set()
            return [edri.Append(self.name + "/out", edri.Event("done", d.attempt))]

        async def generator(d):
            yield (await coroutine(d))[0]

        class Callable:
            async def __call__(self, d):
                return await coroutine(d)

        self.handle_one(lambda d: [])
        for handler in (coroutine, generator, Callable(), partial(coroutine), lambda d: coroutine(d)):
            stop.clear()
            self.client.append(self.name, self.event())
            self.client.consume(self.name, handler, stop=stop)
        self.assertEqual([e.data for e in self.client.read(self.name + "/out")], [1] * 5)

    def test_an_exit_in_a_handler_ends_the_consumer(self):
        with self.assertRaises(SystemExit):
            self.client.consume(self.name, lambda d: sys.exit(3))

    def test_an_exit_in_a_task_of_a_handler_ends_the_consumer(self):
        async def leave():
            sys.exit(3)

        async def handle(_):
            await asyncio.gather(leave())

        with self.assertRaises(SystemExit):
            self.client.consume(self.name, handle)

    def test_a_stored_selector_that_the_program_omits_is_logged(self):
        self.client.subscribe(self.name, type_prefix="x", stream="o/1", where="data.n > 5")
        with self.assertLogs("edri") as logs:
            self.client.subscribe(self.name, where=edri.ANY)
            self.client.subscribe(self.name, types=["a", "b"], stream=edri.ANY)
        self.assertEqual([record.args[1] for record in logs.records], ["stream", "filter"])

    def test_a_timeout_is_logged(self):
        with self.assertLogs("edri") as logs:
            self.handle_one(lambda d: d.lost.wait(60) and [], timeout=0.01)
        self.assertIn("timeout of 0.01 s", logs.output[0])

    def test_a_token_function_may_fail(self):
        calls = itertools.count()

        def token():
            if next(calls) % 2 == 0:  # before the fetch, and before the settlement
                raise ConnectionError("the issuer is away")
            return Path(os.environ["EDRI_TOKEN_FILE"]).read_text()

        with self.assertLogs("edri") as logs:
            self.handle_one(lambda d: [edri.Put(self.name, d.attempt)], self.connect(token=token))
        self.assertEqual(self.client.get(self.name).value, 1)
        self.assertIn("the issuer is away", logs.output[0])
        with self.fails("unauthenticated"):
            self.connect(token=lambda: 1 / 0, timeout=0.1).put(self.name, 2)

    def test_a_reason_has_the_causes(self):
        def handle(d):
            raise edri.Retry("no invoice", None) from OSError("printer offline")

        self.handle_one(handle)
        self.assertIn("no invoice; caused by OSError: printer offline", str(self.first(1, "dead/" + self.name)[0].data))

    def test_an_effect_with_a_used_id_is_not_retried(self):
        self.client.subscribe(self.name, types=self.name, max_deliver=5)
        self.client.append(self.name + "/out", edri.Event("booked", 1, id=self.name, source="/bank"))
        self.handle_one(lambda d: [edri.Append(self.name + "/out", edri.Event("booked", 2, id=self.name, source="/bank"))])
        self.assertIn("id_conflict", str(self.first(1, "dead/" + self.name)[0].data))
