import asyncio
import hashlib
import os
from unittest.mock import patch

import edri
from edri._internal.tunnels import caller_end as _caller
from edri._servers import _context
from harness import PROXY
from test_app import AppCase, Opened


class Tunnels(AppCase):
    async def handle(self, handler):
        self.app.tunnel(self.name, types=self.name, backoff=[0.01])(handler)
        await self.serve()

    async def test_messages_of_each_kind_travel_both_ways(self):
        async def echo(opening, tunnel):
            await tunnel.send(opening)
            async for message in tunnel:
                await tunnel.send(message)
            return edri.Put(self.name, tunnel.kept)

        await self.handle(echo)
        messages = ["é", "", b"", b"\xff" * (1 << 20), {"a": [1]}, None, 7, edri.File("a.txt", "text/plain", 3)]
        for kept in (False, True):
            async with await self.aio.open_tunnel(self.event({"limit": 2}), kept=kept) as tunnel:
                self.assertEqual(await tunnel.receive(Opened), Opened(2))
                for message in messages:
                    await tunnel.send(message)
                    self.assertEqual(await tunnel.receive(), message)
                with self.fails("too_large"):
                    await tunnel.send(bytes(2 << 20))
                await tunnel.wait()
            self.assertIs((await self.aio.get(self.name)).value, kept)

    async def test_no_message_is_lost_or_doubled_when_connections_break(self):
        async def echo(_, tunnel):
            async for message in tunnel:
                await tunnel.send(message)

        async def send(tunnel):
            for piece in pieces:
                await tunnel.send(piece)
            await tunnel.close_send()

        def stream(*args, **options):
            streams.append(real(*args, **options))
            return streams[-1]

        await self.handle(echo)
        pieces, real = [os.urandom(30_000) for _ in range(100)], _caller.Stream
        for kept in (False, True):
            streams, got = [], []
            with patch.object(_caller, "Stream", stream):
                async with await self.aio.open_tunnel(self.event(), kept=kept) as tunnel:
                    sending = self.background(send(tunnel))
                    async for piece in tunnel:
                        got.append(piece)
                        if len(got) % 10 == 1:
                            streams[-1].close()
                    await sending
            self.assertEqual(*(hashlib.sha256(b"|".join(p)).hexdigest() for p in (got, pieces)))
            self.assertGreater(len(streams), 1)

    async def test_a_kept_tunnel_outlasts_its_handler_and_its_caller(self):
        async def answer(_, tunnel):
            if not tunnel.resumed:
                await tunnel.send("hello")
            async for question in tunnel:
                if question == "b" and tunnel.delivery.attempt == 2:
                    await tunnel.send("b1")
                    await tunnel.send(f"anew {tunnel.start_anew()}")
                else:
                    await tunnel.send(question + "1")
                if question == "b" and tunnel.delivery.attempt == 1:
                    await tunnel.send("b2")
                    await heard.wait()
                    raise OSError("the handler fails")
                await tunnel.commit(edri.Append(self.name + "/out", edri.Event("answered", question)))

        heard = asyncio.Event()
        await self.handle(answer)
        first = await self.aio.open_tunnel(self.event(), kept=True)
        await first.send("a")
        await first.send("b")
        self.assertEqual([await first.receive() for _ in range(4)], ["hello", "a1", "b1", "b2"])
        heard.set()
        async with await self.aio.attach_tunnel(first.key, after=first.received) as second:
            with self.fails("stale_token"):
                async for _ in first:
                    pass
            self.assertEqual(await second.flush(), 2)
            await second.send("c")
            await second.close_send()
            self.assertEqual([m async for m in second], ["anew True", "c1"])
        await first.close()
        self.assertEqual([e.data async for e in self.aio.read(self.name + "/out")], ["a", "b", "c"])

    async def test_another_task_may_send_after_a_commit(self):
        async def push(_, tunnel):
            async for _message in tunnel:
                await tunnel.commit()
                news = asyncio.create_task(tunnel.send("news"))
                await asyncio.sleep(0.01)
            await news

        await self.handle(push)
        async with await self.aio.open_tunnel(self.event(), kept=True) as tunnel:
            await tunnel.send("a")
            await tunnel.close_send()
            self.assertEqual([m async for m in tunnel], ["news"])

    async def test_an_exception_leaves_a_kept_tunnel_open(self):
        async def collect(_, tunnel):
            await tunnel.send([message async for message in tunnel])

        await self.handle(collect)
        client = self.aio
        with self.assertRaises(OSError):
            async with await client.open_tunnel(self.event(), kept=True) as tunnel:
                await tunnel.send("a")
                await tunnel.flush()
                raise OSError("the rest of the input is unreadable")
        async with await client.attach_tunnel(tunnel.key) as again:
            await again.send("b")
            await again.close_send()
            self.assertEqual(await again.receive(), ["a", "b"])

    async def test_a_reply_after_its_commit_is_refused(self):
        async def late(_, tunnel):
            async for message in tunnel:
                await tunnel.commit()
                await tunnel.send(message)

        await self.handle(late)
        async with await self.aio.open_tunnel(self.event(), kept=True) as tunnel:
            await tunnel.send("a")
            with self.assertRaisesRegex(edri.Problem, "given up"):
                await tunnel.receive()

    async def test_each_end_learns_that_the_other_has_failed(self):
        async def handler(order, tunnel):
            await tunnel.send("here")
            if order == "refuse":
                raise edri.Problem(403, "no")
            try:
                await tunnel.receive()
            except asyncio.CancelledError:
                canceled.set()
                raise
            raise OSError("a bug")

        canceled = asyncio.Event()
        await self.handle(handler)
        with self.assertRaisesRegex(edri.Problem, "403 no"):
            async with await self.aio.open_tunnel(self.event("refuse")) as tunnel:
                await tunnel.wait()
        with self.fails("broken"):
            async with await self.aio.open_tunnel(self.event("fail")) as tunnel:
                await tunnel.send(await tunnel.receive())
                await tunnel.wait()
        async with await self.aio.open_tunnel(self.event("wait")) as tunnel:
            await tunnel.receive()
        await asyncio.wait_for(canceled.wait(), 60)
        with self.fails("no_responder"):
            await self.aio.open_tunnel(edri.Event(self.name + "?"))

    async def test_a_blocking_caller_takes_a_live_tunnel_over(self):
        async def double(_, tunnel):
            async for number in tunnel:
                await tunnel.send(2 * number)

        def call():
            first = self.client.open_tunnel(self.event())
            first.send(1)
            first.flush()
            first.receive()
            first.detach()
            with self.client.attach_tunnel(first.key, after=first.received) as second:
                second.send(2)
                second.close_send()
                return list(second)

        await self.handle(double)
        self.assertEqual(await asyncio.to_thread(call), [4])

    async def test_a_handler_ends_with_a_start_a_signal_and_a_delayed_event(self):
        async def start(number, _):
            later = edri.AppendLater(self.name + "/out", edri.Event("due"), delay=0.01)
            run = edri.Start("divide", number, self.name, conflict="use", signal=("by", 2), priority=1)
            return [run, edri.Signal(earlier.id, "by", 3), later]

        earlier = await self.aio.start("divide", 9)
        await self.handle(start)
        async with await self.aio.open_tunnel(self.event(8)) as tunnel:
            await tunnel.wait()
        self.assertEqual([await self.aio.wait(run) for run in (self.name, earlier)], [4, 3])
        self.assertEqual((await self.done(1))[0].type, "due")

    async def test_a_programs_own_tls_context_serves_both_versions_of_http(self):
        async def greet(_, tunnel):
            await tunnel.send("hello")

        await self.handle(greet)
        client = self.connect_async(tls=_context(os.environ["EDRI_TLS"]))
        async with await client.open_tunnel(self.event()) as tunnel:
            self.assertEqual([message async for message in tunnel], ["hello"])
        client._transport.close()
        self.assertIsNone(await client.get(self.name))

    async def test_a_proxy_without_http2_is_named(self):
        await self.aio.subscribe(self.name, types=self.name)
        async with await self.connect_async("http://" + PROXY).open_tunnel(self.event()) as tunnel:
            with self.assertRaisesRegex(edri.Error, "HTTP/2"):
                await tunnel.receive()
