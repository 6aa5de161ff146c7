"""Cursors, and the numbers that a client holds across a restore."""

import asyncio
from contextlib import closing

import edri
from harness import AsyncCase, Case, control


class Batches(Case):
    def test_a_cursor_continues_a_read(self):
        self.client.commit(*(edri.Append(self.name, self.event(n)) for n in range(5)))
        for reverse, rest in ((False, [2, 3, 4]), (True, [2, 1, 0])):
            *_, last = self.client.read_batches(self.name, reverse=reverse, limit=2)
            batches = self.client.read_batches(self.name, reverse=reverse, cursor=last.cursor)
            self.assertEqual([e.data for batch in batches for e in batch.events], rest)

    def test_a_follower_gets_a_cursor_without_an_event(self):
        with closing(self.client.follow_batches(types=self.name)) as batches:
            idle = next(batches)
        self.assertEqual(idle.events, [])
        self.client.append(self.name, self.event(1))
        with closing(self.client.follow_batches(types=self.name, cursor=idle.cursor)) as batches:
            self.assertEqual(next(e.data for batch in batches for e in batch.events), 1)


class Restore(AsyncCase):
    def write(self, client):
        """The same writes get the same revisions in each epoch."""
        client.append("account", self.event(), expected=0)
        return client.put("lock", "mine", expected=0)

    async def test_numbers_from_before_a_restore_are_refused(self):
        url, token = control("/restore").split()
        writer, reader, waiter, other = (self.connect(url, token=token) for _ in range(4))
        batching = self.connect_async(url, token=token)
        lock = self.write(writer)
        *_, saved = reader.read_batches("account")
        waiter.get("lock")
        await batching.get("lock")
        control("/restore")
        self.assertEqual(self.write(other), lock)

        stale = [edri.Append("account", self.event(), expected=1), edri.Check("lock", expected=lock)]
        stale += [edri.Put("lock", 1, expected=lock), edri.Delete("lock", expected=lock)]
        stale += [edri.CheckStream("account", 1)]
        for client in (writer, reader):
            with self.assertLogs("edri") as logs:
                for op in stale:
                    with self.fails("epoch_changed"):
                        client.commit(op)
            self.assertEqual(sum("moved from epoch" in line for line in logs.output), 1)
        for read in (reader.read_batches, reader.follow_batches):
            with self.fails("epoch_changed"):
                next(read("account", cursor=saved.cursor))
        other.subscribe("idle", types="none")
        with self.fails("epoch_changed"):
            waiter.wait_handled("idle", lock)

        await batching.get("missing")
        both = batching.put("lock", 1, expected=lock), batching.put("new", 1, expected=0)
        refused, revision = await asyncio.gather(*both, return_exceptions=True)
        self.assertEqual(refused.code, "epoch_changed")
        await batching.put("new", 2, expected=revision)

        writer.put("lock", 1, expected=writer.get("lock").revision)
        lock = reader.put("lock", 2, expected=next(reader.entries("lock")).revision)
        with closing(waiter.watch(key="lock", start=lock)) as changes:
            waiter.put("lock", 3, expected=next(changes).revision)
        writer.append("account", self.event(), expected=list(writer.read("account"))[-1].revision)

        self.assertEqual(list(waiter.read("account", start=1000)), [])
        with self.fails("epoch_changed"):  # an empty read counts only after a refusal
            waiter.append("account", self.event(), expected=2)
        self.assertEqual(list(waiter.read("account", start=1000)), [])
        waiter.append("account", self.event(), expected=2)

        other.append("account", self.event())
        self.assertEqual(len(list(waiter.read("account", limit=1))), 1)
        unseen = edri.Append("account", self.event(), expected=4)
        with self.fails("epoch_changed"):  # it has seen only earlier revisions
            waiter.commit(unseen)

        attempts = asyncio.Queue()

        async def handle(delivery):
            attempts.put_nowait(delivery.attempt)
            return [unseen]

        await batching.subscribe("stale", types="go")
        other.append("go", edri.Event("go"))
        with self.assertLogs("edri") as logs:
            member = asyncio.ensure_future(batching.consume("stale", handle))
            try:
                while await asyncio.wait_for(attempts.get(), 30) < 2:
                    pass
            finally:
                member.cancel()
                await asyncio.gather(member, return_exceptions=True)
        self.assertIn("may mean another state", "".join(logs.output))

    async def test_deleting_a_subscription_under_a_member_warns(self):
        await self.aio.subscribe(self.name, types=self.name)
        member = asyncio.ensure_future(self.aio.consume(self.name, lambda _: None))
        while not self.stored("Subscriptions/Get").get("members"):
            await self.aio.get(self.name)  # lets the member run
        with self.assertLogs("edri") as logs:
            await self.aio.unsubscribe(self.name)
        self.assertIn("all events again", logs.output[-1])
        with self.fails("not_found"):
            await member
