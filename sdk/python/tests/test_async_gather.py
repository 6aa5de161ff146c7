"""Gathered commits share requests. integration/harness/sdk_proxy.go explains the faults."""

import asyncio
import unittest
from contextlib import suppress

import edri
from harness import AsyncCase, control


def kinds(outcomes):
    return [getattr(o, "code", "unknown") if isinstance(o, Exception) else "ok" for o in outcomes]


class Gather(AsyncCase):
    def keyed(self, client, i, **options):
        return client.append(self.name, self.event(i), idempotency_key=f"{self.name}/{i}", **options)

    def mixed(self, client, count, refused=-1):
        """Starts transactions, keyed writes and plain writes. A transaction fails if it is executed twice."""

        def write(i):
            event = edri.Event("") if i == refused else self.event(i)
            if i % 3 == 0:
                return client.commit(edri.Append(self.name, event), edri.Put(f"{self.name}/{i}", i, expected=0))
            return client.append(self.name, event, idempotency_key=f"{self.name}/{i}" if i % 3 == 1 else "")

        return [asyncio.ensure_future(write(i)) for i in range(count)]

    async def check(self, writes, refused=-1):
        outcomes = await asyncio.gather(*writes, return_exceptions=True)
        self.assertEqual(kinds(outcomes), ["invalid" if i == refused else "ok" for i in range(len(writes))])
        self.assertFalse(any(getattr(o, "duplicate", False) for o in outcomes))
        events = [e async for e in self.aio.read(self.name)]
        self.assertEqual([e.data for e in events], [i for i in range(len(writes)) if i != refused])
        appended = [o.position for o in outcomes if isinstance(o, edri.Appended)]
        self.assertEqual(appended, [e.position for e in events if e.data % 3])

    async def data(self):
        return [e.data async for e in self.aio.read(self.name)]

    async def counted(self):
        """Returns a client, and a function that ends the count of its requests."""
        return await self.faulty_async("", ",".join(["pass"] * 500)), lambda: 500 - control("/faults").count("pass")

    async def test_keyed_writes_share_requests(self):
        client, requests = await self.counted()
        done = await asyncio.gather(*(self.keyed(client, i) for i in range(400)))
        self.assertEqual(requests(), 8)
        self.assertEqual([d.revision for d in done], list(range(1, 401)))
        client, requests = await self.counted()
        repeated = await asyncio.gather(*(self.keyed(client, i) for i in range(400)))
        self.assertEqual((requests(), all(d.duplicate for d in repeated)), (9, True))  # a fence follows the first repeat

    @unittest.skipUnless(hasattr(asyncio, "TaskGroup"), "needs Python 3.11")
    async def test_a_task_group_stops_the_commits_behind_a_conflict(self):
        name = self.name
        for plan, conflict, plain in (("", 0, False), ("", 0, True), ("", 1, False), ("", 5, False), ("", 5, True), ("lose", 5, False)):
            with self.subTest(plan, conflict=conflict, plain=plain):
                self.name = f"{name}{plan}{conflict}{plain}"
                client = await self.faulty_async("CommitMany", plan)
                with suppress(Exception):
                    async with asyncio.TaskGroup() as group:
                        for i in range(10):
                            key = "" if plain and i == conflict else f"{self.name}/{i}"
                            expected = 99 if i == conflict else edri.ANY
                            group.create_task(client.append(self.name, self.event(i), expected=expected, idempotency_key=key))
                await self.keyed(client, 10)
                self.assertEqual(await self.data(), [*range(conflict), 10])

    async def test_mixed_writes_share_requests_also_after_a_refusal(self):
        client, requests = await self.counted()
        await self.check(self.mixed(client, 200, refused=41), refused=41)
        self.assertLessEqual(requests(), 8)

    async def test_each_write_has_its_own_outcome(self):
        outcomes = await asyncio.gather(
            self.keyed(self.aio, 0),
            self.keyed(self.aio, 1),
            self.aio.commit(edri.Append(self.name, self.event(2)), edri.Put(self.name, 1, expected=7)),
            self.keyed(self.aio, 1),
            self.aio.append(self.name, self.event(3), expected=7),
            self.keyed(self.aio, 4, expected=2),
            return_exceptions=True,
        )
        self.assertEqual(kinds(outcomes), ["ok", "ok", "check_failed", "ok", "revision_conflict", "ok"])
        self.assertEqual((outcomes[3].duplicate, outcomes[3].position), (True, outcomes[1].position))
        self.assertEqual(await self.data(), [0, 1, 4])

    async def test_faults_change_no_outcome(self):
        name = self.name
        for plan in ("lose,502", "drop", "expire", "unsure", "deny", "lose,deny", "drop,deny"):
            for refused in (-1, 5):
                with self.subTest(plan, refused=refused):
                    self.name = f"{name}{plan.replace(',', '-')}{refused}"
                    await self.check(self.mixed(await self.faulty_async("CommitMany", plan), 12, refused), refused)
                    self.assertEqual(control("/faults"), "")

    async def test_an_unknown_outcome_reaches_only_the_sent_writes(self):
        client = await self.faulty_async("", "pass,lose,deny,deny,deny")
        outcomes = await asyncio.gather(*(self.keyed(client, i) for i in range(70)), return_exceptions=True)
        self.assertEqual(kinds(outcomes), ["ok", *["unknown"] * 64, *["unavailable"] * 5])
        await self.keyed(client, 65)
        self.assertEqual(await self.data(), list(range(66)))

    async def test_the_doubt_of_a_node_is_no_failure(self):
        client = await self.faulty_async("", "pass,unsure,deny,deny")
        outcomes = await asyncio.gather(*(self.keyed(client, i) for i in range(4)), return_exceptions=True)
        self.assertEqual(kinds(outcomes), ["ok", "ok", "unknown", "unknown"])

    async def test_the_order_outlasts_a_failover(self):
        writes = self.mixed(self.connect_async(*control("/servers").split(",")), 300)
        await writes[10]
        self.addCleanup(control, "/thaw")
        control("/freeze-leader")
        await asyncio.wait(writes)
        control("/thaw")
        await self.check(writes)

    async def test_a_cancel_keeps_the_order(self):
        client = await self.faulty_async("CommitMany", "drop,drop")
        writes = [asyncio.ensure_future(self.keyed(client, i)) for i in range(80)]
        await writes[0]
        await asyncio.sleep(0)
        await asyncio.sleep(0)
        writes.pop(70).cancel()  # it waits
        writes.pop(64).cancel()  # it is under way
        await asyncio.gather(*writes)
        self.assertEqual(await self.data(), [i for i in range(80) if i != 70])

    async def test_a_canceled_write_lets_no_commit_overtake(self):
        client = await self.faulty_async("Commit", "drop")
        writes = [*(client.append(self.name, self.event(i)) for i in range(2)), self.keyed(client, 2)]
        writes = [*map(asyncio.ensure_future, writes)]
        await asyncio.sleep(0)
        writes.pop(1).cancel()
        await asyncio.gather(*writes)
        self.assertEqual(await self.data(), [0, 2])

    async def test_a_canceled_commit_is_not_retried(self):
        client = await self.faulty_async("Commit", "drop")
        first, second = (asyncio.ensure_future(self.keyed(client, i)) for i in range(2))
        await asyncio.sleep(0)
        await asyncio.sleep(0)
        first.cancel()
        with suppress(edri.Error):
            await second
        self.assertNotIn(0, await self.data())

    async def test_a_revision_from_before_a_restore_is_refused(self):
        url, token = control("/restore").split()
        client = self.connect_async(url, token=token)
        lock = await client.put("lock", "mine")
        control("/restore")
        self.assertEqual(self.connect(url, token=token).put("lock", "theirs"), lock)
        await client.get("another")
        append = edri.Append(self.name, self.event())
        commits = (client.commit(append, *[edri.Check("lock", expected=lock)] * (i == 3)) for i in range(5))
        outcomes = await asyncio.gather(*commits, return_exceptions=True)
        self.assertEqual(kinds(outcomes), ["ok", "ok", "ok", "epoch_changed", "ok"])
