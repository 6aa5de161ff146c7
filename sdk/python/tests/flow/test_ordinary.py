"""Ordinary Python in workflows. These tests need no cluster, and must pass alike on each version."""

import asyncio
import functools
import sys
import unittest
from contextlib import asynccontextmanager, suppress
from contextvars import ContextVar
from dataclasses import dataclass
from typing import TYPE_CHECKING

import edri
from edri import flow
from edri._internal.workflows.generators import log_skipped_cleanup
from playing import Player, brief

if TYPE_CHECKING:
    import decimal  # noqa: TC004
    from collections.abc import Sequence

    from only_stubs import Row

MARK = "version edri.generators"
PAID = {
    "type": "paid",
    "id": "7",
    "source": "/",
    "edristream": "s",
    "edrirevision": "1",
    "edriposition": "1",
    "edristamp": "2027-01-01T00:00:00Z",
}

ONLY_FOR_CHECKERS = """
@app.step()
def add(prices: Sequence[int], more: list[Row] | None, day: date) -> rows.Sum:
    return sum(prices) + day.day

@app.handler("h", types=["t"])
def handle(row: Row, delivery: edri.Delivery) -> Effects: ...

async def code(prices: Sequence[int]) -> Sum:
    def query(row: Row) -> Row:
        return row
    edri.flow.on_query("q", query)
    return await add(prices, None, date(2027, 1, 4))

from datetime import date
"""


@edri.App().step()
def book(what: str) -> None: ...


async def offers():
    try:
        yield 9
        yield 5
    finally:
        await book("release")


async def passed_on():
    async for price in offers():
        yield price


@asynccontextmanager
async def deposit():
    try:
        yield
    finally:
        await book("release")


async def within():
    async with deposit():
        yield 9


class Case(unittest.TestCase):
    def start(self, code, input=None, **turn):
        self.player = Player(code)
        self.addCleanup(self.player.close)
        self.commands = self.player.turn(start=self.player.begin(input, rules=5), **turn)
        return brief(self.commands)

    def news(self, *args):
        return brief(self.player.news(*args))


class Generators(Case):
    def test_finally_runs_after_its_loop_and_before_the_end(self):
        for make in offers, passed_on, within:

            async def code(_, make=make):
                async for _ in make():
                    break
                await book("charge")

            self.assertEqual(self.start(code), ["book charge", MARK, "book release"], make)
            self.assertEqual([self.news(1), self.news(2)], [[], ["return None"]])
            self.assertEqual([self.start(code, replay=True), self.news(1)], [["book charge"], ["return None"]])

    def test_finally_runs_at_a_return(self):
        for make in offers, passed_on, within:

            async def code(_, make=make):
                async for price in make():
                    return price

            self.assertEqual([self.start(code), self.news(1)], [[MARK, "book release"], ["return 9"]])

    def test_one_in_a_variable_goes_on_until_the_end(self):
        async def code():
            prices = offers()
            async for _ in prices:
                break
            await book("ask")
            return await prices.__anext__()

        self.assertEqual([self.start(code), self.news(1), self.news(2)], [["book ask"], [MARK, "book release"], ["return 5"]])

    def test_an_old_run_warns_that_it_skips_the_cleanup(self):
        async def looped():
            async for price in offers():
                return price

        async def kept():
            return await offers().__anext__()

        for code in looped, kept:
            log_skipped_cleanup.cache_clear()
            with self.assertLogs("edri") as logs:
                self.start(code)
                self.assertFalse(logs.output)
                self.assertEqual(brief(self.player.start()), ["return 9"])
            self.assertRegex(logs.output[0], "workflow it: .* skip the steps in the finally block")

    def test_the_outer_generator_is_closed_first(self):
        async def outer():
            async with deposit():
                try:
                    yield
                finally:
                    await book("last use")

        async def code():
            kept = outer()
            await kept.__anext__()

        self.assertEqual([self.start(code), self.news(1)], [[MARK, "book last use"], ["book release"]])

    def test_finally_runs_before_the_compensations_of_a_cancel(self):
        async def code():
            flow.compensate(book, "undo")
            async for _ in offers():
                await flow.receive("never")

        self.start(code)
        self.assertEqual([brief(self.player.cancel()), self.news(1)], [[MARK, "book release"], ["undo", "book undo"]])

    def test_an_error_of_the_cleanup_is_only_logged(self):
        async def resets():
            token = ContextVar("v").set(1)
            try:
                yield 9
            finally:
                token.var.reset(token)

        async def goes_on():
            while True:
                with suppress(GeneratorExit):
                    yield 9

        async def grouped():
            async with asyncio.TaskGroup():
                yield 9

        for make in [resets, goes_on, grouped] if sys.version_info >= (3, 11) else [resets, goes_on]:

            async def code(_, make=make):
                async for price in make():
                    return price

            with self.subTest(make), self.assertLogs("edri"):
                self.assertEqual(self.start(code), [MARK, "return 9"])

    def test_one_without_cleanup_leaves_no_mark(self):
        async def plain():
            yield 1

        async def code():
            async for n in plain():
                return n

        self.assertEqual(self.start(code), ["return 1"])


class EventTimeouts(Case):
    def test_the_first_to_end_cancels_the_other(self):
        async def code():
            try:
                return (await flow.next_event("paid", timeout=60)).id
            except asyncio.TimeoutError as error:
                return str(error)

        self.assertEqual(self.start(code), ["event paid", "timer 60000"])
        self.assertEqual(self.news(1, dict(PAID)), ["cancel 2", "return 7"])
        self.start(code)
        self.assertEqual(self.news(2), ["cancel 1", "return no event paid came within 60 s"])
        self.start(code)
        self.assertEqual(brief(self.player.cancel()), ["cancel 2", "cancel 1", "fail edri.canceled"])


class Declarations(Case):
    def setUp(self):
        self.app = app = edri.App()

        class Mailer:
            sender = "all"
            other = book

            def __init__(self, sender):
                self.sender = sender

            @app.step()
            def send(self, to: set[str]) -> str:
                return f"{self.sender} to {to}"

            @classmethod
            @app.step()
            def announce(cls, to: str) -> str:
                return f"{cls.sender} to {to}"

            async def welcome(self, to: str) -> None:
                self.send.with_(timeout=1)({to})
                self.announce(to)
                await self.other(to)

        self.Mailer = Mailer

    def attempt(self, command):
        return self.app._steps[command["name"]]._call(command["value"], False)

    def test_methods_are_steps_and_workflows(self):
        mailer = self.Mailer("shop")
        self.assertEqual(self.start(mailer.welcome, "ann"), ["send ['ann']", "announce ann", "book ann"])
        self.assertEqual(list(map(self.attempt, self.commands[:2])), ["shop to {'ann'}", "all to ann"])
        self.assertEqual(mailer.send.function("bo"), "shop to bo")
        for step, fake in (mailer.send, lambda to: to), (self.Mailer.send, lambda self, to: to):
            self.assertEqual(step._replaced(fake)._call({"to": ["bo"]}, False), {"bo"})

    def test_a_decorator_may_supply_an_argument_of_a_step(self):
        def add(n: int, stock: int) -> int:
            return n + stock

        step = self.app.step()(functools.wraps(add)(lambda n: add(n, stock=1)))

        async def code(n):
            await step(n)

        self.start(code, 2)
        self.assertEqual(self.attempt(self.commands[0]), 3)

    def test_a_decorator_above_a_workflow_is_refused_before_the_start(self):
        async def pay(_): ...

        wrapped = functools.wraps(self.app.workflow()(pay))(lambda _: None)
        with edri.Client("127.0.0.1:1") as client:
            self.assertRaisesRegex(TypeError, "above all other decorators", client.start, wrapped, 1)

    def test_a_second_instance_is_not_taken_for_the_first(self):
        self.start(self.Mailer("shop").welcome, "ann")
        self.assertEqual(self.start(self.Mailer("bank").welcome, "ann"), ["crash"])
        self.assertRegex(self.commands[0]["message"], r"test_ordinary.py:\d+: step send is a method.*second instance")

    def test_equal_frozen_instances_count_as_one(self):
        @dataclass(frozen=True)
        class Printer:
            room: str

            @self.app.step()
            def show(self) -> None: ...

        async def code(room):
            await Printer(room).show()

        self.assertEqual([self.start(code, room) for room in "aab"], [["show"], ["show"], ["crash"]])

    def test_frozen_instances_with_their_own_lists_are_two(self):
        @dataclass(frozen=True)
        class Printer:
            pages: list

            @self.app.step()
            def show(self) -> None: ...

        async def code():
            await Printer([]).show()

        self.assertEqual([self.start(code), self.start(code)], [["show"], ["crash"]])

    def test_a_field_gets_the_class_that_only_type_checkers_import(self):
        @dataclass
        class Order:
            prices: "Sequence[decimal.Decimal]"
            if sys.version_info >= (3, 14):
                tax: decimal.Decimal = 0

        @dataclass
        class Table:
            row: "Row"

        async def code(order: Order):
            return repr(order.prices)

        self.assertEqual(self.start(code, {"prices": ["1.50"]}), ["return [Decimal('1.50')]"])
        self.assertRaisesRegex(TypeError, "Table.*only_stubs", edri._internal.values.from_plain.from_plain, {"row": 1}, Table)

    def test_a_handler_or_workflow_needs_its_instance(self):
        for declare in self.app.workflow(), self.app.handler("h", types=["t"]), self.app.tunnel("t", types=["t"]):
            self.assertRaisesRegex(TypeError, r"is a method.*\(instance.welcome\)", declare, self.Mailer.welcome)
            declare(self.Mailer("shop").welcome)

    def test_an_annotation_may_have_a_name_that_only_type_checkers_import(self):
        names = {"app": self.app, "edri": edri}
        future = "" if sys.version_info >= (3, 14) else "from __future__ import annotations"
        exec(future + ONLY_FOR_CHECKERS, names)  # noqa: S102
        self.start(names["code"], [1, 2])
        self.assertEqual((self.attempt(self.commands[0]), self.player.look("query", "q", 1)["value"]), (7, 1))
