"""Cursors, and the numbers that a client holds across a restore."""

import asyncio
import contextvars
from contextlib import closing

import edri
from harness import AsyncCase, Case, control
from test_decider import Account, Deposited, Withdraw, accounts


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
        self.assertIn("make a new client", refused.message)
        self.assertGreater(revision, lock)

        # Each kind of read finds the cached number again, but the write may come from other code.
        self.assertEqual(writer.get("lock").revision, lock)
        self.assertEqual(next(writer.entries("lock")).revision, lock)
        with closing(writer.watch(key="lock", start=lock)) as changes:
            self.assertEqual(next(changes).revision, lock)
        self.assertEqual([event.revision for event in writer.read("account")], [1])
        for op in stale:
            with self.fails("epoch_changed"):
                writer.commit(op)
        other.put("lock", 1, expected=lock)

    async def test_an_attempt_may_expect_only_what_it_has_read(self):
        url, token = control("/restore").split()
        client, blocking = self.connect_async(url, token=token), self.connect(url, token=token)
        lock = self.write(blocking)
        await client.get("lock")
        control("/restore")
        other = self.connect(url, token=token)
        self.assertEqual(self.write(other), lock)
        holds, current = edri.Check("lock", expected=lock), edri.CheckStream("account", 1)
        outside = contextvars.copy_context()
        outcomes, contexts = asyncio.Queue(), []

        async def watch():
            changes = client.watch(key="lock", start=lock)
            await changes.__anext__()
            await changes.aclose()

        async def drain(items):
            return [item async for item in items]

        cases = {
            "get": (lambda: client.get("lock"), holds),
            "list": (lambda: drain(client.entries("lock")), holds),
            "watch": (watch, holds),
            "read": (lambda: drain(client.read("account")), current),
            "load": (lambda: accounts.load(client, "bank"), edri.CheckStream("bank", 1)),
        }

        async def handle(delivery):
            read, op = cases[delivery.event.data]
            await outside.run(asyncio.ensure_future, read())
            if delivery.attempt == 1:
                with self.fails("epoch_changed"):
                    other.commit(op)  # a new client is checked too
                return [op]
            await read()
            # The writes of other code share its requests.
            both = await asyncio.gather(client.commit(op), outside.run(asyncio.ensure_future, client.commit(op)), return_exceptions=True)
            await client.delete("own", expected=await client.put("own", 1))
            contexts.append(contextvars.copy_context())
            outcomes.put_nowait((delivery.attempt, both[1].code, isinstance(both[0], int)))
            return [op]

        other.append("bank", Deposited(1))
        other.subscribe("stale", types="go", backoff=[0.01])
        with self.assertLogs("edri") as logs:
            member = asyncio.ensure_future(client.consume("stale", handle))
            try:
                for name in cases:
                    other.append("go", edri.Event("go", name))
                    self.assertEqual(await asyncio.wait_for(outcomes.get(), 30), (2, "epoch_changed", True), name)
                self.assertEqual(await client.wait_handled("stale"), [])
            finally:
                member.cancel()
                await asyncio.gather(member, return_exceptions=True)
        self.assertEqual(sum("in the same attempt" in line for line in logs.output), len(cases))
        contexts[0].run(blocking.get, "lock")
        with self.fails("epoch_changed"):  # the attempt has ended
            contexts[0].run(blocking.commit, holds)

    def test_a_decider_goes_on_unless_it_gets_a_revision(self):
        url, token = control("/restore").split()
        client = self.connect(url, token=token)
        cached = client.append("bank", Deposited(5)).revision
        control("/restore")
        self.assertEqual(self.connect(url, token=token).append("bank", Deposited(100)).revision, cached)
        self.assertEqual(accounts.load(client, "bank").state, Account(100))  # its first call in the new epoch
        with self.fails("epoch_changed"):
            accounts.execute(client, "bank", Withdraw(1), expected=cached)
        self.assertEqual(accounts.execute(client, "bank", Withdraw(1)).state, Account(99))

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
