"""Deciders with mutable code, with changed code, and with many writers."""

import asyncio
import os
import random
import subprocess
import sys
import tempfile
import unittest
from collections import Counter
from dataclasses import dataclass, field
from datetime import datetime, timezone
from functools import reduce
from itertools import count
from pathlib import Path
from typing import Any

import edri
import test_decider
from harness import Case
from test_app import AppCase
from test_decider import Deposited, Withdraw, accounts

BILLS = 50


@dataclass
class Added:
    n: int


@dataclass
class Noted:
    value: Any


@dataclass
class Cart:
    items: list[int] = field(default_factory=list)


def add_item(cart, event):
    cart.items.append(getattr(event, "n", 0))
    return cart


def add_all(_, numbers):
    return [Added(n) for n in numbers]


class WithoutNode(unittest.TestCase):
    def test_an_attribute_of_the_class_is_shared_too(self):
        class Basket:
            items = []  # noqa: RUF012

        self.assertRaisesRegex(TypeError, "all aggregates share", edri.Decider(Basket, add_item, add_all, [Added]).given().when, [1])

    def test_a_value_that_would_arrive_changed_is_refused(self):
        notes = edri.Decider(Cart, add_item, lambda _, value: [Noted(value)], [Noted])
        self.assertRaises(TypeError, notes.given().when, datetime.now(timezone.utc))

    def test_a_state_that_only_looks_equal_gets_no_snapshot(self):
        @dataclass
        class Stock:
            counts: dict[str, int] = field(default_factory=dict)

        def remember(stock, event):
            stock.last = event.n
            return stock

        for change, evolve in (("Counter would become a dict", lambda *_: Stock(Counter("a"))), ("attribute last", remember)):
            self.assertRaisesRegex(TypeError, change, edri.Decider(Stock, evolve, add_all, [Added], snapshots="stock").given().when, [1])


class MutableCode(Case):
    def test_a_shared_initial_state_never_leaks(self):
        empty = Cart()
        pure = edri.Decider(lambda: empty, lambda cart, event: Cart([*cart.items, event.n]), add_all, [Added])
        self.assertIs(pure.load(self.client, self.name).state, empty)
        self.assertEqual(pure.execute(self.client, self.name + "/pure", [1]).state, Cart([1]))
        carts = edri.Decider(lambda: empty, add_item, add_all, [Added])
        self.assertRaisesRegex(TypeError, "all aggregates share", carts.execute, self.client, self.name, [1])
        self.assertRaisesRegex(TypeError, "all aggregates share", carts.load, self.client, self.name + "/other")
        self.assertEqual(list(self.client.read(self.name)), [])

    def test_a_change_of_the_state_in_decide_is_discarded(self):
        def decide(cart, n):
            cart.items.append(n)
            return [Added(n), Noted(cart.items)]

        carts = edri.Decider(Cart, add_item, decide, [Added, Noted])
        self.assertEqual(carts.execute(self.client, self.name, 1).state, Cart([1, 0]))
        effects = []
        carts.prepare(self.client, effects, self.name, 2)
        self.assertEqual(carts.prepare(self.client, effects, self.name, 3).state, Cart([1, 0, 2, 0, 3, 0]))
        self.assertEqual(carts.given(Added(1)).when(2), [Added(2), Noted([1, 2])])

    def test_an_event_is_stored_as_it_was_decided(self):
        carts = edri.Decider(Cart, add_item, lambda cart, n: [Added(n), Noted(cart.items)], [Added, Noted])
        carts.execute(self.client, self.name, 1)
        self.assertEqual(list(self.client.read(self.name))[1].data, {"value": []})

    def test_the_options_of_a_command(self):
        def execute(**options):
            return carts.execute(self.client, self.name, [1, 2], **options)

        carts = edri.Decider(Cart, add_item, add_all, [Added])
        execute(id="a", expected=0, attributes={"clerk": "ann"}, correlation="order-1")
        self.assertEqual([(e.attributes["clerk"], e.attributes["correlationid"]) for e in self.client.read(self.name)], [("ann", "order-1")] * 2)
        self.assertTrue(execute(id="a", expected=0).duplicate)
        with self.fails("revision_conflict"):
            execute(expected=0)
        with self.fails("invalid"):
            execute(attributes={"commandid": "b"})
        self.assertEqual(execute(expected=2, correlation="").revision, 4)


PROGRAM = """
import enum, functools, logging, sys, edri
from dataclasses import dataclass
import fees

class Kind(enum.Enum):
    A, B, C = "a", "b", "c"

@dataclass
class Added:
    n: int

@dataclass
class Total:
    sum: int = 0

    def plus(self, n):
        return Total(self.sum + n * 1)

KNOWN = frozenset(Kind) | {"x", "y", "z"}
FACTOR = 1
log = logging.getLogger("shop")
read = 0

@functools.singledispatch
def amount(event):
    raise TypeError

@amount.register
def _(event: Added):
    return event.n + 0

def evolve(total, event):
    global read
    read += Kind.A in KNOWN and "x" in {"x", "y", "z"}
    log.debug("evolve")
    return total.plus(amount(event) * FACTOR + fees.FEE)

totals = edri.Decider(Total, evolve, lambda _, count: [Added(1)] * count, [Added], snapshots=sys.argv[1])
print(totals.execute(edri.Client(), sys.argv[1], int(sys.argv[2])).state.sum, read)
"""


@dataclass
class Tally:
    sum: int = 0


@dataclass
class Ledger:
    """It has each tally in its list, and the newest of each kind also in its index."""

    all: list[Tally] = field(default_factory=list)
    index: dict[str, Tally] = field(default_factory=dict)


def draw_release(draw):
    """Returns the initial, evolve and decide of a release."""
    factor, name, changes = draw.choice((1, 2)), draw.choice(("qty", "quantity")), draw.choice((False, True))

    def add_up(ledger, event):
        kind = str(event.n % 3)
        if kind not in ledger.index or event.n > 90:
            ledger.index[kind] = Tally()
            ledger.all.append(ledger.index[kind])
        ledger.index[kind].sum += factor * event.n
        return ledger

    def add_line(order, event):
        return {"lines": [*order["lines"], {name: event.n}]}

    initial, evolve = draw.choice(((Ledger, add_up), (Ledger, add_up), (lambda: {"lines": []}, add_line)))

    def decide(state, numbers):
        if changes:
            evolve(state, Added(1))
        return add_all(state, numbers)

    return initial, evolve, decide


class Snapshots(Case):
    purge = test_decider.Accounts.purge

    def test_a_restart_uses_the_snapshot_unless_the_code_has_changed(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        seeds = count(1)

        def run(events, program=PROGRAM, fee=0):
            Path(folder.name, "shop.py").write_text(program)
            Path(folder.name, "fees.py").write_text(f"FEE = {fee}\nfee = lambda: {fee}")
            env = {**os.environ, "PYTHONHASHSEED": str(next(seeds)), "PYTHONPATH": str(Path(edri.__file__).parent.parent)}
            command = [sys.executable, "-B", "shop.py", self.name, str(events)]
            return subprocess.run(command, cwd=folder.name, env=env, check=True, stdout=subprocess.PIPE, text=True).stdout.split()

        run(250)
        self.assertEqual(run(1), ["251", "251"])
        self.assertEqual(run(0), ["251", "1"])
        self.assertEqual(run(0, "# a comment\n" + PROGRAM), ["251", "1"])
        self.assertEqual(run(0, fee=1), ["502", "251"])
        self.assertEqual(run(0), ["251", "1"])  # as in a rolling deploy
        for old, new in (("FACTOR = 1", "FACTOR = 2"), ("n * 1", "n * 2"), ("n + 0", "n + 1")):
            self.assertEqual(run(0, PROGRAM.replace(old, new)), ["502", "251"], new)
        for lookup in ('globals()["amount"](event) * FACTOR + fees.FEE', 'amount(event) + getattr(fees, "fee")()'):
            program = PROGRAM.replace("amount(event) * FACTOR + fees.FEE", lookup)
            self.assertEqual(run(0, program)[0], "251")
            self.assertEqual(run(0, program.replace("n + 0", "n + 1") if "globals" in lookup else program, fee=int("getattr" in lookup))[0], "502")

    def test_a_snapshot_of_other_code_is_used_only_if_its_events_are_gone(self):
        def put_old():
            self.client.put(self.name, old, bucket=self.name)

        sums = edri.Decider(Tally, lambda tally, event: Tally(tally.sum + event.n), add_all, [Added], snapshots=self.name)
        for numbers in ([1] * 100, [1]):
            sums.execute(self.client, self.name, numbers)
        stored = self.client.get(self.name, bucket=self.name).value
        old = {name: stored[name] for name in ("shape", "revision", "position", "ids", "olderIds")} | {"state": {"sum": 7}}  # as in 0.7.0
        put_old()
        self.assertEqual(sums.load(self.client, self.name).state.sum, 101)
        self.purge(50)
        put_old()
        self.assertEqual(sums.execute(self.client, self.name, [1]).state.sum, 9)
        with self.fails("compacted"):
            edri.Decider(Cart, add_item, add_all, [Added], snapshots=self.name).execute(self.client, self.name, [1])
        self.assertEqual(self.client.get(self.name, bucket=self.name).value, old)

    def test_a_correction_begins_at_the_snapshot_that_stands_for_deleted_events(self):
        def execute(factor, count):
            sums = edri.Decider(Tally, lambda tally, event: Tally(tally.sum + factor * event.n), add_all, [Added], snapshots=self.name)
            return sums.execute(self.client, self.name, [1] * count).state.sum

        for events in (100, 1):
            execute(1, events)
        self.purge(101)
        for events in (600, 600, 1):
            execute(2, events)
        self.assertEqual(execute(3, 0), 100 + 3 * 1202)

    def test_a_snapshot_that_cannot_be_stored_never_blocks_a_command(self):
        self.client.create_bucket(self.name, max_value_bytes=10)
        large = edri.Decider(Cart, add_item, add_all, [Added], snapshots=self.name)
        lossy = edri.Decider(dict, lambda _, event: {"last": event}, add_all, [Added], snapshots=self.name)
        large.execute(self.client, self.name, [1] * 100)
        for decider in (large, lossy):
            effects = []
            with self.assertLogs("edri") as logged:
                decider.prepare(self.client, effects, self.name, [1])
            self.assertIn("snapshot-skipped", logged.output[0])
            self.client.commit(*effects)
            decider.execute(self.client, self.name, [1])
        self.assertEqual(large.load(self.client, self.name).revision, 104)

    def test_each_result_equals_a_plain_fold(self):
        for seed in range(5):
            draw, stream, stored = random.Random(seed), f"{self.name}/{seed}", []
            initial, evolve, decide = draw_release(draw)
            for turn in range(15):
                if draw.random() < 0.3:
                    initial, evolve, decide = draw_release(draw)
                decider = edri.Decider(initial, evolve, decide, [Added], snapshots=draw.choice((self.name, self.name, self.name, "")))
                numbers = [draw.randrange(100) for _ in range(draw.randrange(70))]
                if draw.random() < 0.3:
                    decider.prepare(self.client, [], stream, numbers)  # as an attempt that then fails
                stored += map(Added, numbers)
                self.assertEqual(decider.execute(self.client, stream, numbers).state, reduce(evolve, stored, initial()), (seed, turn))


class Conflicts(AppCase):
    async def asyncSetUp(self):
        await super().asyncSetUp()
        self.app = edri.App(steps=BILLS)
        self.calls, self.decided = [], asyncio.Event()
        await self.aio.append(self.name, Deposited(BILLS))

    async def book(self, effect_id, attempt):
        """No first call returns before all have decided, so all but one conflict."""
        effects = []
        await accounts.prepare(self.aio, effects, self.name, Withdraw(1))
        self.calls.append((effect_id, attempt))
        if len(self.calls) == BILLS:
            self.decided.set()
        await self.decided.wait()
        return effects

    async def has_all_bills(self):
        account = await accounts.load(self.aio, self.name)
        self.assertEqual((account.state.balance, account.revision), (0, BILLS + 1))
        self.assertEqual((len(set(self.calls)), {attempt for _, attempt in self.calls}), (BILLS, {1}))

    async def pay(self, times):
        await self.aio.commit(*(edri.Append(self.name + "/card", self.event([])) for _ in range(times)))

    async def lose(self):
        effects = []
        await accounts.prepare(self.aio, effects, self.name, Withdraw(1))
        await self.aio.append(self.name, Deposited(1))
        return effects

    async def test_simultaneous_bills_use_up_no_attempt_of_a_step(self):
        @self.app.step(retry=edri.RetryPolicy(attempts=2))
        async def book():
            edri.attempt().commit(*await self.book(edri.attempt().effect_id, edri.attempt().number))

        @self.app.workflow(self.name)
        async def bill():
            await book()

        await self.serve()
        await asyncio.gather(*map(self.aio.wait, await asyncio.gather(*(self.aio.start(bill) for _ in range(BILLS)))))
        await self.has_all_bills()

    async def test_simultaneous_bills_use_up_no_attempt_of_a_handler(self):
        @self.app.handler(self.name, types=self.name, concurrency=BILLS, timeout=120)
        async def book(delivery: edri.Delivery):
            return await self.book(delivery.effect_id, delivery.attempt)

        await self.serve()
        await self.pay(BILLS)
        await self.aio.wait_handled(self.name)
        await self.has_all_bills()

    async def test_simultaneous_bills_use_up_no_attempt_of_a_consumer(self):
        async def book(delivery):
            self.assertEqual(delivery.event.data, [])
            delivery.event.data.append("changed")
            return await self.book(delivery.effect_id, delivery.attempt)

        await self.aio.subscribe(self.name, types=self.name)
        self.background(self.aio.consume(self.name, book, concurrency=BILLS, timeout=120))
        await self.pay(BILLS)
        await self.aio.wait_handled(self.name)
        await self.has_all_bills()

    async def test_a_consumers_conflicts_end_with_its_timeout(self):
        async def book(_):
            return await self.lose()

        await self.aio.subscribe(self.name, types=self.name, max_deliver=1)
        self.background(self.aio.consume(self.name, book, timeout=1))
        await self.pay(1)
        self.assertIn("revision_conflict", await self.dead())

    async def test_an_at_most_once_step_never_runs_again(self):
        @self.app.step(retry=edri.RetryPolicy(attempts=1))
        async def book():
            self.calls.append(1)
            edri.attempt().commit(*await self.lose())

        @self.app.workflow(self.name)
        async def bill():
            await book()

        await self.serve()
        with self.assertRaisesRegex(Exception, "revision_conflict"):
            await self.aio.wait(await self.aio.start(bill))
        self.assertEqual(self.calls, [1])
