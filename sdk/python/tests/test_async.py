import asyncio
import inspect
import ssl
import threading
from unittest.mock import patch

import edri
from edri._internal.connection.io_asyncio import Stream
from edri._servers import Server
from harness import AsyncCase


class Writes(AsyncCase):
    def commits(self, client):
        """Returns the list to which the number of operations of each later commit is added."""
        sizes, call = [], client._transport.call

        async def spy(procedure, request, *more, **options):
            if procedure == "Events/Commit" and isinstance(request, bytes):
                sizes.append(request.count(b'{"append":'))
            return await call(procedure, request, *more, **options)

        client._transport.call = spy
        return sizes

    async def test_both_clients_have_the_same_calls(self):
        def calls(cls):
            names = [name for name in dir(cls) if not name.startswith("_")]
            return {name: list(inspect.signature(getattr(cls, name)).parameters) for name in names}

        self.assertEqual(calls(edri.Client), calls(edri.AsyncClient))

    async def test_concurrent_appends_share_a_commit_and_keep_their_order(self):
        sizes = self.commits(self.aio)
        done = await asyncio.gather(*(self.aio.append(self.name, self.event(i)) for i in range(64)))
        self.assertEqual(sizes, [64])
        events = [e async for e in self.aio.read(self.name)]
        self.assertEqual([(e.data, e.position) for e in events], [(i, d.position) for i, d in enumerate(done)])

    async def test_separate_commits_keep_their_order(self):
        def write(i):
            if i % 5 == 4:
                return self.aio.commit(edri.Append(self.name, self.event(i)))
            return self.aio.append(self.name, self.event(i), idempotency_key=f"{self.name}{i}" if i % 5 > 1 else "")

        writes = [asyncio.ensure_future(write(i)) for i in range(20)]
        await asyncio.sleep(0)
        writes.pop(13).cancel()
        await asyncio.gather(*writes)
        self.assertEqual([e.data async for e in self.aio.read(self.name)], [i for i in range(20) if i != 13])

    async def test_an_append_without_a_stream_is_ordered_by_its_subject(self):
        def write(i):
            event = self.event(i, attributes={"subject": self.name})
            return self.aio.append(self.name if i < 9 else "", event, idempotency_key=f"{self.name}{i}")

        self.assertEqual([done.revision for done in await asyncio.gather(*map(write, range(10)))], list(range(1, 11)))

    async def test_an_unknown_outcome_stops_the_waiting_writes(self):
        client = await self.faulty_async("Commit", "lose,deny,deny")
        writes = [*(client.commit(edri.Put(self.name, i)) for i in range(2)), client.put(self.name, 2)]
        outcomes = await asyncio.gather(*writes, return_exceptions=True)
        self.assertEqual([type(o) for o in outcomes], [edri.OutcomeUnknown, edri.Error, edri.Error])
        await client.put(self.name, 3)

    async def test_writes_of_one_commit_fail_one_by_one(self):
        outcomes = await asyncio.gather(
            self.aio.append(self.name, self.event(1)),
            self.aio.append(self.name, self.event(2), expected=7),
            self.aio.put(self.name, 3),
            self.aio.append(self.name, edri.Event("")),  # the node refuses the whole commit
            self.aio.signal(self.name, "nobody"),
            self.aio.append(self.name, self.event("\ud800")),
            self.aio.start("divide", 4),
            self.aio.append(self.name, self.event(5), expected="exists"),
            return_exceptions=True,
        )
        want = ["Appended", "revision_conflict", "int", "invalid", "not_found", "UnicodeEncodeError", "Run", "Appended"]
        self.assertEqual([getattr(o, "code", type(o).__name__) for o in outcomes], want)
        self.assertEqual([e.data async for e in self.aio.read(self.name)], [1, 5])

    async def test_a_shared_commit_is_retried_once(self):
        client = await self.faulty_async("Commit", "lose,502")
        await asyncio.gather(*(client.append(self.name, self.event(), expected=i) for i in range(5)))
        self.assertEqual(len([e async for e in client.read(self.name)]), 5)

    async def test_an_unknown_outcome_reaches_each_write(self):
        client = await self.faulty_async("Commit", "lose,deny,deny")
        outcomes = await asyncio.gather(*(client.put(self.name, i) for i in range(3)), return_exceptions=True)
        self.assertEqual([type(o) for o in outcomes], [edri.OutcomeUnknown] * 3)

    async def test_a_canceled_write_does_not_disturb_the_others(self):
        writes = [asyncio.ensure_future(self.aio.append(self.name, self.event(i))) for i in range(3)]
        await asyncio.sleep(0)
        writes[0].cancel()
        await asyncio.sleep(0)
        writes[1].cancel()  # it is under way
        await writes[2]
        self.assertEqual([e.data async for e in self.aio.read(self.name)], [1, 2])

    async def test_slow_calls_delay_no_other_and_need_no_thread(self):
        run = await self.aio.start("divide", 8)
        with patch.object(threading.Thread, "start", side_effect=RuntimeError("no threads")):
            waits = [self.background(self.aio.wait(run)) for _ in range(70)]
            self.assertIsNone(await self.aio.get(self.name))
            await self.aio.signal(run, "by", 2)
            self.assertEqual(await asyncio.gather(*waits), [4] * 70)

    async def test_a_burst_of_handshakes_takes_turns(self):
        callers = asyncio.Queue()
        silent = await asyncio.start_server(lambda _, writer: callers.put_nowait(writer), "127.0.0.1", 0)
        self.addCleanup(silent.close)
        node = Server(f"127.0.0.1:{silent.sockets[0].getsockname()[1]}", ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT), None)
        streams = [Stream(node) for _ in range(40)]
        for stream in streams:
            self.addCleanup(stream.close)
            await stream.open(0)
        for count in (32, 4):
            for _ in range(count):
                self.addCleanup((await asyncio.wait_for(callers.get(), 60)).close)
            await asyncio.sleep(0.1)
            self.assertTrue(callers.empty())
            for stream in streams[:36]:  # four of them give up before their turn
                stream.close()

    async def test_a_broken_read_resumes(self):
        await self.aio.commit(*(edri.Append(self.name, self.event("x" * 200_000)) for _ in range(10)))
        client = await self.faulty_async("events", "cut-event,cut-cursor")
        self.assertEqual([e.revision async for e in client.read(self.name)], list(range(1, 11)))

    async def test_a_blocking_read_outlives_a_loop(self):
        def read():
            async def begin():
                return next(events)

            events = self.client.read(self.name)
            return [asyncio.run(begin()), *events]

        await self.aio.commit(*(edri.Append(self.name, self.event()) for _ in range(3)))
        self.assertEqual(len(await asyncio.to_thread(read)), 3)

    async def test_a_client_serves_one_loop_after_another(self):
        async def put(value):
            await client.put(self.name, value)
            client._transport.close()

        client = self.connect_async()
        for value in range(2):
            await asyncio.to_thread(asyncio.run, put(value))
        self.assertEqual((await client.get(self.name)).value, 1)

    async def test_deliveries_share_a_commit_and_a_refused_one_fails_alone(self):
        async def handle(d):
            if d.attempt == 1:
                arrived.append(d)
                if len(arrived) == 20:
                    everybody.set()
                await everybody.wait()
            refused = d.event.data == 7 and d.attempt == 1
            return [edri.Append(self.name + "/out", edri.Event("done", d.attempt), expected=99 if refused else edri.ANY)]

        arrived, everybody = [], asyncio.Event()
        await self.aio.subscribe(self.name, types=self.name, backoff=[0.01], ack_wait=3600)
        await self.aio.commit(*(edri.Append(self.name, self.event(i)) for i in range(20)))
        client = self.connect_async()
        sizes = self.commits(client)
        self.background(client.consume(self.name, handle, concurrency=20, timeout=3600))
        done = await self.take(20, self.aio.follow(self.name + "/out"))
        causes = {int(e.attributes["edricause"]): e.data for e in done}
        self.assertEqual(causes, {d.event.position: 2 if d.event.data == 7 else 1 for d in arrived})
        self.assertGreaterEqual(max(sizes), 19)


class Stops(AsyncCase):
    async def begin(self, **options):
        async def handle(d):
            self.began.set()
            try:
                await self.may_end.wait()
            finally:
                self.ended.set()
            return [edri.Put(self.name, d.attempt)]

        self.began, self.may_end, self.ended = asyncio.Event(), asyncio.Event(), asyncio.Event()
        await self.aio.subscribe(self.name, types=self.name, max_deliver=1)
        await self.aio.append(self.name, self.event())
        consuming = self.background(self.aio.consume(self.name, handle, **options))
        await self.began.wait()
        return consuming

    async def test_a_cancel_lets_the_handler_finish(self):
        consuming = await self.begin()
        consuming.cancel()
        await self.aio.get(self.name)
        self.may_end.set()
        await asyncio.wait([consuming])
        self.assertEqual((await self.aio.get(self.name)).value, 1)

    async def test_a_second_cancel_ends_the_handler(self):
        consuming = await self.begin()
        for _ in range(2):
            consuming.cancel()
            await self.aio.get(self.name)
        await self.ended.wait()
        self.assertIsNone(await self.aio.get(self.name))

    async def test_a_handler_is_canceled_at_its_timeout(self):
        await self.begin(timeout=0.01)
        [dead] = await self.take(1, self.aio.follow("dead/" + self.name))
        self.assertIn("the handler was canceled", str(dead.data))
