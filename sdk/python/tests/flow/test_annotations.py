"""Defaults, handlers' effects, exception classes and Pydantic's features. These tests need no cluster."""

# ruff: noqa: FA100 (Pydantic evaluates the annotations, also on Python 3.9)

import asyncio
import decimal
import unittest
from collections.abc import Iterable
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass
from typing import Annotated, Generic, Optional, TypeVar, Union
from unittest.mock import patch

import edri
from edri import flow
from edri._internal.deliveries.runners import Code, is_async, runner_for
from edri._internal.handlers.definitions import Bound
from edri._internal.operations.failures import encode_failure
from edri._internal.steps.attempts import Attempt
from edri._internal.values.encode import encode_input, to_json
from edri._internal.workflows.declared_errors import as_failure
from playing import Player, brief
from test_round_trip import pydantic

T = TypeVar("T")


class Missing(Exception): ...


class Order:
    class DoesNotExist(Missing): ...


class User:
    class DoesNotExist(Missing): ...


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
        with patch("edri._internal.warnings.warn._warned", set()) as warned, patch("logging.Logger.warning"):
            yield
        self.assertEqual([text in change for _, change in warned], [True] if text else [])

    def play(self, function, **turn):
        self.player = Player(function)
        self.addCleanup(self.player.close)
        return brief(self.player.turn(start=self.player.begin(rules=5), **turn))

    def catches(self, raises, error, cls):
        step = edri.App().step("fail", raises=raises)(lambda: None)

        async def code():
            try:
                await step()
            except edri.Failure as caught:
                return isinstance(caught, cls)

        self.play(code)
        news = {"seq": 1, "error": encode_failure(as_failure(error, raises))}
        return self.player.turn(news=[news])[-1].get("value")


class Workflows(Base):
    def test_none_does_not_become_the_default(self):
        async def code(cursor=""):
            return cursor

        with self.warns("default is not used"):
            self.assertEqual(self.play(code), ["return None"])

    def test_a_default_does_not_make_none_fit(self):
        async def code(n: int = 5): ...

        self.assertRaises(ValueError, encode_input, edri.App().workflow()(code), None)

    def test_exceptions_with_one_name_warn(self):
        for raises in [Missing], [User.DoesNotExist, Missing]:
            with self.warns("share a name"):
                self.assertFalse(self.catches(raises, Order.DoesNotExist(), Order.DoesNotExist))
        with self.warns(""):
            self.assertTrue(self.catches([Order.DoesNotExist], Order.DoesNotExist(), Order.DoesNotExist))

    def test_a_step_that_acts_like_a_handler_warns(self):
        with self.warns("not committed"), patch("edri._internal.steps.attempts.encode_as"):
            Attempt({})._succeed([edri.Put("k", 1)])
        with self.warns("final=True"):
            Attempt({})._fail(edri.Problem(409, "no"))


class Handlers(Base):
    def test_generators_warn_of_changed_and_returned_effects(self):
        async def filling(_):
            batch = []
            yield append(batch)
            batch.append(1)

        async def correct(_):
            yield append([1])

        def returning(_):
            yield append([1])
            return append([2])

        for function, text in (filling, "after yield"), (correct, ""), (returning, "is ignored"):
            with self.warns(text):
                self.assertEqual(handle(function), handle(lambda _: append([1])))

    def test_events_that_share_an_object_warn(self):
        batch = []
        with self.warns("share one object"):
            handle(lambda _: [append(batch), append(batch)])

    def test_a_thread_keeps_its_context(self):
        count = ContextVar("count", default=0)

        def handler(_):
            count.set(count.get() + 1)
            decimal.getcontext().prec += 1
            return append([count.get(), decimal.getcontext().prec])

        with self.warns("context variable count"):
            self.assertEqual(handle(handler, events=2), handle(lambda _: append([2, 30])))

    def test_a_union_with_versions_of_one_type_warns(self):
        def handler(event: Union[PaidIn, Paid]):
            return event

        with self.warns("always gets Paid "):
            self.assertEqual(Bound(handler, edri.Delivery, True)(delivery(vars(PaidIn(1, "JPY")))), Paid(1))

    def test_form_data_with_a_repeated_key_is_lossy(self):
        class Form(dict):
            def getlist(self, key):
                return [1, 2] if key == "many" else [1]

        with self.warns("repeated key"):
            to_json(Form(many=2))
        with self.warns(""):
            to_json(Form(one=1))

    def test_a_mapping_may_have_an_unrelated_getall(self):
        class Settings(dict):
            def getall(self):
                return list(self.values())

        self.assertEqual(to_json(Settings(a=1)), '{"a":1}')


@unittest.skipUnless(pydantic, "needs Pydantic 2")
class Models(Base):
    def test_models_with_an_iterable_warn(self):
        model = pydantic.create_model("Items", x=(Iterable[int], ...))
        with self.assertLogs("edri") as logs:
            to_json(model(x=[1, 2]))
        self.assertIn("annotate it as a list", logs.output[0])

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

    def test_the_error_of_models_warns(self):
        with self.assertRaises(ValueError) as raised:
            pydantic.TypeAdapter(int).validate_python("x")
        with self.warns("cannot rebuild"):
            self.assertFalse(self.catches([ValueError], raised.exception, ValueError))
