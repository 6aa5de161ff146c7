"""Aggregates as streams of events, with the accounts of examples/bank.py."""

import asyncio
import os
import subprocess
import sys
import unittest
from dataclasses import dataclass, field
from pathlib import Path
from unittest.mock import patch

import edri
from harness import control
from test_app import AppCase

sys.path.append(str(Path(__file__).parent.parent / "examples"))

from bank import Account, Deposited, Withdraw, Withdrawn, accounts, decide, evolve

EVENTS = [Deposited, Withdrawn]


@edri.event("card.paid")
@dataclass
class CardPaid:
    account: str
    cents: int


class WithoutNode(unittest.TestCase):
    def test_given_when_then(self):
        events = accounts.given(Deposited(5000)).when(Withdraw(2000))
        assert events == [Withdrawn(2000)]
        self.assertRaisesRegex(ValueError, "only 30", accounts.given(Deposited(50), Withdrawn(20)).when, Withdraw(31))

    def test_a_scenario_finds_what_could_not_be_stored(self):
        self.assertRaisesRegex(TypeError, "add the class", accounts.given(CardPaid("a", 1)).when, Withdraw(0))
        self.assertRaisesRegex(TypeError, "same type", edri.Decider, Account, evolve, decide, [Deposited, Deposited])
        forgetful = edri.Decider(Account, evolve, lambda *_: None, EVENTS)
        self.assertRaisesRegex(TypeError, "return a list", forgetful.given().when, Withdraw(1))
        lossy = edri.Decider(dict, lambda state, event: {"last": event}, lambda *_: [], EVENTS, snapshots="b")
        self.assertRaisesRegex(Exception, "snapshot", lossy.given(Deposited(1)).when, Withdraw(0))


class Accounts(AppCase):
    def setUp(self):
        super().setUp()
        self.client = self.connect()
        self.client.append(self.name, Deposited(100))

    def withdraw(self, cents, id=""):
        return accounts.execute(self.client, self.name, Withdraw(cents), id=id)

    def has(self, cents, revision):
        account = accounts.load(self.client, self.name)
        self.assertEqual((account.state.balance, account.revision), (cents, revision))

    def fill(self, count, cents=1, client=None):
        deposits = (edri.Event.of(Deposited(cents), commandid=f"fill-{i}") for i in range(count))
        (client or self.client).commit(*(edri.Append(self.name, deposit) for deposit in deposits))

    def purge(self, before):
        env = {**os.environ, "EDRI_TLS": os.environ["EDRI_TEST_ADMIN"], "EDRI_TOKEN_FILE": ""}
        purge = [os.environ["EDRI_TEST_CLI"], "streams", "purge", self.name, "--before", str(before)]
        subprocess.run(purge, env=env, check=True, capture_output=True)

    async def test_concurrent_withdrawals_take_only_the_money_that_is_there(self):
        calls = [accounts.execute(self.aio, self.name, Withdraw(30)) for _ in range(4)]
        calls += [asyncio.to_thread(accounts.execute, self.client, self.name, Withdraw(30)) for _ in range(4)]
        outcomes = await asyncio.gather(*calls, return_exceptions=True)
        self.assertEqual(sorted(type(each).__name__ for each in outcomes), ["Aggregate"] * 3 + ["ValueError"] * 5)
        self.has(10, 4)

    def test_a_command_with_an_id_takes_effect_once(self):
        client = self.client
        client.append("account/17", Deposited(5000))
        account = accounts.execute(client, "account/17", Withdraw(2000), id="withdrawal-1")
        self.assertEqual((account.state, account.revision, account.duplicate), (Account(3000), 2, False))
        first, again = self.withdraw(60, "a"), self.withdraw(60, "a")
        self.assertEqual((again.duplicate, again.position), (True, first.position))
        with self.fails("id_conflict"):
            self.withdraw(6, "a")
        idle = edri.Decider(Account, evolve, lambda *_: [], EVENTS)
        self.assertFalse(idle.execute(client, self.name, Withdraw(1), id="b").duplicate)
        self.withdraw(1, "b")
        self.has(39, 3)

    def test_a_repeat_after_an_unknown_outcome_has_no_effect(self):
        client = self.faulty("/Commit", "lose,outage", timeout=3)
        self.assertRaises(edri.OutcomeUnknown, accounts.execute, client, self.name, Withdraw(60), id="a")
        self.assertTrue(self.withdraw(60, "a").duplicate)
        self.has(40, 2)

    def test_a_repeat_loses_against_a_commit_that_was_on_its_way(self):
        sent = []
        accounts.prepare(self.client, sent, self.name, Withdraw(10), id="a")

        def decide_late(account, command):
            self.client.commit(*sent)
            return decide(account, command)

        late = edri.Decider(Account, evolve, decide_late, EVENTS)
        self.assertTrue(late.execute(self.client, self.name, Withdraw(10), id="a").duplicate)
        self.has(90, 2)

    def test_unknown_and_deleted_events_stop_a_load(self):
        for event in (edri.Event("account.frozen"), edri.Event("account.withdrawn", {"cents": "1"})):
            self.client.append(self.name + event.type, event)
            with self.fails("invalid"):
                accounts.load(self.client, self.name + event.type)
        self.withdraw(1)
        for before in (2, 3):
            self.purge(before)
            with self.fails("compacted"):
                self.withdraw(0)

    def test_a_snapshot_has_the_state_and_the_recent_ids(self):
        self.withdraw(1, "a")
        self.fill(100)
        self.withdraw(1)
        self.purge(103)
        self.assertTrue(self.withdraw(1, "a").duplicate)
        snapshot = self.client.get(self.name, bucket="accounts-1").value
        self.client.put(self.name, {**snapshot, "position": 1}, bucket="accounts-1")  # as if retention had passed it
        self.has(198, 103)

    def test_an_id_that_has_left_the_snapshot_is_never_executed_again(self):
        old = 'an "old" \\ id'
        self.withdraw(1, old)
        self.fill(1000)
        self.withdraw(1)
        self.assertEqual(len(self.client.get(self.name, bucket="accounts-1").value["ids"]), 1000)
        self.assertEqual([self.withdraw(1, id).duplicate for id in (old, "new")], [True, False])
        self.purge(3)
        with self.fails("compacted"):
            self.withdraw(1, old)
        self.has(1097, 1004)

    def test_a_snapshot_that_does_not_fit_is_ignored(self):
        self.fill(100)
        self.withdraw(1)
        wrong = {**self.client.get(self.name, bucket="accounts-1").value, "state": {"balance": 8}}
        self.client.put(self.name, wrong, bucket="accounts-1")
        self.has(7, 102)
        for other in ({"shape": ""}, {"state": {"euros": 8}}, {"state": {"balance": "8"}}, {"revision": 102}):
            self.client.put(self.name, {**wrong, **other}, bucket="accounts-1")
            self.has(199, 102)

    def test_a_snapshot_of_a_state_with_a_set_is_used(self):
        @dataclass
        class Amounts:
            seen: set[int] = field(default_factory=set)

        def note(state, event):
            return Amounts(state.seen | {event.cents})

        amounts = edri.Decider(Amounts, note, lambda *_: [Withdrawn(3)], EVENTS, snapshots="accounts-1")
        self.fill(100)
        amounts.execute(self.client, self.name, None)
        self.purge(102)
        self.assertEqual(amounts.load(self.client, self.name).state, Amounts({1, 3, 100}))

    def test_a_new_history_is_never_added_to_an_old_snapshot(self):
        def restore(cents):
            url, token = control("/restore").split()
            client = self.connect(url, token=token)
            client.create_bucket("accounts-1")
            self.fill(100, cents, client)
            accounts.execute(client, self.name, Withdraw(1))
            return client

        client = restore(9)
        get = client._calls.get

        async def get_before_restore(*args, **options):
            stop()
            snapshot = await get(*args, **options)
            restore(1)
            return snapshot

        patched = patch.object(client._calls, "get", get_before_restore)
        stop = patched.stop
        patched.start()
        client._transport.timeout = 300
        self.assertEqual(accounts.execute(client, self.name, Withdraw(9)).state, Account(90))

    async def test_a_command_sees_the_events_that_are_in_the_effects(self):
        def prepare(cents, id=""):
            return accounts.prepare(self.aio, effects, self.name, Withdraw(cents), id=id)

        self.assertRaisesRegex(TypeError, "pass the list", accounts.prepare, self.aio, (), self.name, Withdraw(1))
        self.fill(100)
        effects = [edri.Append(self.name + "/other", Deposited(7)), edri.Append(self.name, Deposited(5))]
        outcomes = await asyncio.gather(prepare(60, "a"), prepare(60, "a"), prepare(100))
        self.assertEqual(sum(each.duplicate for each in outcomes), 1)
        with self.assertRaisesRegex(ValueError, "only 45"):
            await prepare(46)
        await self.aio.commit(*effects)
        self.has(45, 104)
        self.assertEqual((await prepare(1)).state, Account(44))  # only the commit fails
        with self.fails("check_failed"):
            await self.aio.commit(*effects)

    async def test_a_handler_commits_its_events_with_the_acknowledgement(self):
        app, client = self.app, self.aio

        @app.handler("cards", ordering_key="stream", concurrency=8)
        async def pay(paid: CardPaid):
            effects = []
            await accounts.prepare(client, effects, paid.account, Withdraw(paid.cents))
            return effects

        await self.serve()
        for _ in range(5):
            paid = await client.append(self.name + "/card", CardPaid(self.name, 10))
        await client.wait_handled("cards", paid.position)
        self.has(50, 6)

    async def test_a_conflict_between_two_commands_uses_up_no_attempt(self):
        attempts = []

        def effects(attempt):
            writes = []
            attempts.append(attempt)
            accounts.prepare(self.client, writes, self.name, Withdraw(10))
            if len(attempts) % 2:
                self.client.append(self.name, Deposited(1))
            accounts.prepare(self.client, writes, self.name, Withdraw(20))
            return writes

        @self.app.step(retry=edri.RetryPolicy(initial=0.01))
        def pay():
            edri.attempt().commit(*effects(edri.attempt().number))

        @self.app.workflow(self.name)
        async def order():
            await pay()

        self.consume(lambda delivery: effects(delivery.attempt))
        await self.aio.wait_handled(self.name, (await self.aio.append(self.name + "/card", self.event())).position)
        self.has(71, 4)
        await self.serve()
        await self.aio.wait(await self.aio.start(order))
        self.has(42, 7)
        self.assertEqual(attempts, [1] * 4)
