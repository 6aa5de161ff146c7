"""Defaults, handlers' effects, exception classes and Pydantic's features. These tests need no cluster."""

# ruff: noqa: FA100 (Pydantic evaluates the annotations, also on Python 3.9)

import asyncio
import unittest
from collections.abc import Iterable
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass
from typing import Annotated, Generic, Optional, TypeVar, Union
from unittest.mock import patch

import edri
from edri import flow
from edri._attempts import Attempt
from edri._failure import encode_failure
from edri._handlers import Bound
from edri._json import encode_input, to_json
from edri._raised import as_failure
from edri._runners import Code, is_async, runner_for
from playing import Player, brief
from test_round_trip import pydantic

T = TypeVar("T")


class Missing(Exception): ...


class Order:
    class DoesNotExist(Missing): ...


class User:
    class DoesNotExist(Missing): ...


class ValidationError(Exception): ...


@edri.event("paid")
@dataclass
class Paid:
    cents: int


@edri.event("paid")
@dataclass
class PaidIn(Paid):
    currency: str


def delivery(data=None):
    return edri.Delivery(edri.Recorded("paid", data, "1", "/s", {}, "s", 1, 1, None), 1, "sub/1")


def handle(function, events=1):
    """Returns the operations of the last event."""

    async def run():
        runner = runner_for(Code("sub", function), is_async(function), 1, True)
        runner.start()
        try:
            return [await runner.run(delivery()) for _ in range(events)][-1]
        finally:
            runner.close()

    return asyncio.run(run())


def append(data):
    return edri.Append("s", edri.Event("t", data))


class Base(unittest.TestCase):
    @contextmanager
    def warns(self, text):
        with patch("edri._losses._warned", set()) as warned, patch("logging.Logger.warning"):
            yield
        self.assertEqual([text in change for _, change in warned], [True] if text else [])

    def play(self, function, **turn):
        self.player = Player(function)
        self.addCleanup(self.player.close)
        return brief(self.player.turn(start=self.player.begin(rules=5), **turn))

    def catches(self, raises, error, cls, **turn):
        step = edri.App().step("fail", raises=raises)(lambda: None)

        async def code():
            try:
                await step()
            except edri.Failure as caught:
                return isinstance(caught, cls)

        self.play(code)
        news = {"seq": 1, "error": encode_failure(as_failure(error, raises))}
        return self.player.turn(news=[news], **turn)[-1]["value"]


class Workflows(Base):
    def test_a_missing_input_gives_the_default_except_in_an_earlier_history(self):
        async def code(dry_run=True):
            return dry_run

        for turn in {}, {"replay": True, "marks": {"edri.defaults": 1}}:
            with self.warns("replaces None too"):
                self.assertEqual(self.play(code, **turn), ["version edri.defaults", "return True"])
        with self.warns("arrives as None"):
            self.assertEqual(self.play(code, replay=True), ["return None"])

    def test_an_optional_input_stays_none(self):
        async def code(limit: Optional[int] = 100):
            return limit

        with self.warns("arrives as None"):
            self.assertEqual(self.play(code), ["return None"])

    def test_runs_do_not_share_a_default(self):
        async def code(seen: list = []):  # noqa: B006
            seen.append(1)
            flow.on_query("seen", lambda seen=seen: seen)

        self.assertEqual(encode_input(edri.App().workflow()(code), None), "null")
        for _ in range(2):
            self.play(code)
            self.assertEqual(self.player.look("query", "seen")["value"], [1])

    def test_exceptions_with_one_name_are_told_apart(self):
        for raises in [Missing], [User.DoesNotExist, Order.DoesNotExist], [User.DoesNotExist, Missing]:
            self.assertTrue(self.catches(raises, Order.DoesNotExist(), Order.DoesNotExist))
        self.assertFalse(self.catches([Missing], Order.DoesNotExist(), Order.DoesNotExist, replay=True))

    def test_a_step_that_acts_like_a_handler_warns(self):
        with self.warns("not committed"), patch("edri._attempts.encode_as"):
            Attempt({})._succeed([edri.Put("k", 1)])
        with self.warns("final=True"):
            Attempt({})._fail(edri.Reject("no"))


class Handlers(Base):
    def test_generators_commit_each_effect_as_it_was(self):
        async def changing(_):
            batch = [1]
            yield append(batch)
            batch[0] = 2
            yield append(batch)

        def returning(_):
            yield (first := append([1]))
            return [first, append([2])]

        for function in changing, returning:
            self.assertEqual(handle(function), handle(lambda _: [append([1]), append([2])]))

    def test_events_that_share_an_object_warn(self):
        batch = []
        with self.warns("share one object"):
            handle(lambda _: [append(batch), append(batch)])

    def test_an_event_has_its_own_context(self):
        tenant = ContextVar("tenant", default="")

        def handler(_):
            self.assertEqual(tenant.get(), "")
            tenant.set("a")

        handle(handler, events=2)

    def test_a_union_has_versions_of_one_type(self):
        def handler(event: Union[PaidIn, Paid]):
            return event

        for event in Paid(1), PaidIn(1, "JPY"):
            self.assertEqual(Bound(handler, edri.Delivery, True)(delivery(vars(event))), event)

    def test_form_data_with_a_repeated_key_is_lossy(self):
        class Form(dict):
            def getlist(self, key):
                return [1, 2] if key == "many" else [1]

        with self.warns("repeated key"):
            to_json(Form(many=2))
        with patch.dict("os.environ", EDRI_STRICT_VALUES="1"):
            self.assertEqual(to_json(Form(one=1)), '{"one":1}')
            self.assertRaisesRegex(ValueError, "repeated key", to_json, [Form(many=2)])


@unittest.skipUnless(pydantic, "needs Pydantic 2")
class Models(Base):
    def test_models_keep_the_items_of_an_iterable(self):
        inner = pydantic.create_model("Inner", x=(Iterable[int], ...))
        value = pydantic.create_model("Outer", all=(list[inner], ...))(all=[inner(x=[1, 2])])
        with self.warns(""):
            self.assertEqual([to_json(value), to_json(value)], ['{"all":[{"x":[1,2]}]}'] * 2)

        async def code() -> inner:
            return inner(x=[1])

        self.assertEqual(self.play(code), ["version edri.iterables", "return {'x': [1]}"])
        self.assertEqual(self.play(code, replay=True), ["return {'x': []}"])

    def test_models_for_partial_updates_warn(self):
        change = pydantic.create_model("Change", a=(Optional[int], None), b=(Optional[int], None))

        def handler(event: change):
            return event.model_dump(exclude_unset=True)

        with self.warns(""):
            to_json(change(a=1, b=None))
        with self.warns("arrive as set"):
            to_json(change(a=1))
        with self.warns("arrive as set"):
            Bound(handler, edri.Delivery, True)

    def test_constraints_outside_models_warn(self):
        described = Annotated[int, pydantic.Field(description="cents")]
        for hint, text in (list[pydantic.PositiveInt], "constraints"), (described, ""):

            def handler(_: hint): ...

            with self.warns(text):
                Bound(handler, edri.Delivery, False)

    def test_models_with_other_names_in_events_warn(self):
        class Envelope(pydantic.BaseModel, Generic[T]):
            order_id: T = pydantic.Field(alias="orderId")

        async def code():
            await flow.next_event(Envelope, match={"/order_id": 1})

        with self.warns("separate event type"):
            edri.Event.of(Envelope[int](orderId=1))
        with self.warns("/orderId"):
            self.play(code)

    def test_the_error_of_models_is_a_value_error(self):
        with self.assertRaises(ValueError) as raised:
            pydantic.TypeAdapter(int).validate_python("x")
        for raises in [ValueError], [ValidationError, ValueError]:
            self.assertTrue(self.catches(raises, raised.exception, ValueError))
