"""Defaults, handlers' effects, exception classes and Pydantic's features. These tests need no cluster."""

# ruff: noqa: FA100 (Pydantic evaluates the annotations, also on Python 3.9)

import asyncio
import decimal
import json
import unittest
from collections.abc import Iterable
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass
from datetime import timedelta
from pathlib import Path
from typing import Annotated, Generic, Optional, TypeVar, Union
from unittest.mock import patch

import edri
from edri import flow
from edri._internal.deliveries.runners import Code, is_async, runner_for
from edri._internal.handlers.definitions import Bound
from edri._internal.operations.failures import encode_failure
from edri._internal.steps.attempts import Attempt
from edri._internal.values.encode import encode_input, to_json
from edri._internal.warnings.scope import Within
from edri._internal.workflows.declared_errors import as_failure
from playing import Player, brief
from test_round_trip import pydantic

T = TypeVar("T")


class Missing(Exception): ...


class Order:
    class DoesNotExist(Missing): ...

    @dataclass
    class Canceled:
        id: int


class User:
    class DoesNotExist(Missing): ...

    @dataclass
    class Canceled:
        id: int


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

    def pause(self, function, input=None):
        """Returns why the first turn pauses the run."""
        self.player = Player(function)
        self.addCleanup(self.player.close)
        *_, last = self.player.turn(start=self.player.begin(input, rules=7))
        self.assertEqual(last["op"], "crash")
        return last["message"]

    def outcome(self, finish, value, raises=()):
        """Returns what an attempt reports to its host."""
        attempt = Attempt({})
        attempt._raises = raises
        finish(attempt, value)
        return json.loads(b"{%b}" % attempt._result)

    def catches(self, raises, error, cls):
        step = edri.App().step("fail", raises=raises)(lambda: None)

        async def code():
            try:
                await step()
            except edri.Failure as caught:
                return isinstance(caught, cls)

        self.play(code)
        news = {"seq": 1, "error": encode_failure(as_failure(error, raises))}
        last = self.player.turn(news=[news])[-1]
        return last.get("value", last.get("message"))


class Workflows(Base):
    def test_none_does_not_become_the_default(self):
        async def code(cursor=""):
            return cursor

        self.assertRegex(self.pause(code), "cursor would be None and not its default")
        self.assertEqual(self.play(code, replay=True), ["return None"])
        self.assertRaisesRegex(ValueError, "not its default", encode_input, edri.App().workflow()(code), None)

    def test_a_default_does_not_make_none_fit(self):
        async def code(n: int = 5): ...

        self.assertRaises(ValueError, encode_input, edri.App().workflow()(code), None)

    def test_an_exception_that_would_arrive_as_another_class_pauses_the_run(self):
        for raises in (Missing,), (User.DoesNotExist, Missing):
            outcome = self.outcome(Attempt._fail, Order.DoesNotExist(), raises)
            self.assertTrue(outcome["pause"])
            self.assertIn("share a name", outcome["error"]["message"])
        self.assertIs(self.catches([Order.DoesNotExist], Order.DoesNotExist(), Order.DoesNotExist), True)

    def test_a_lost_field_pauses_only_a_run_that_reads_it(self):
        class Declined(OSError):
            codes = ()

        class Refused(edri.Failure): ...

        declined, refused = Declined(2, "gone", Path("card")), Refused("refused")
        declined.codes = declined.details = refused.codes = {51}
        step = edri.App().step("fail", raises=[Declined, Refused])(lambda: None)

        def read(error, field):
            async def code():
                try:
                    await step()
                except type(error) as caught:
                    return getattr(caught, field, "hidden")

            self.play(code)
            last = self.player.turn(news=[{"seq": 1, "error": encode_failure(as_failure(error, (Declined, Refused)))}])[-1]
            return last.get("value", last.get("message"))

        self.assertEqual([read(declined, "errno"), read(refused, "type")], [2, "refused"])
        for error, field in (declined, "codes"), (declined, "filename"), (declined, "details"), (refused, "codes"):
            self.assertIn(f"has lost its field {field}", read(error, field))

    def test_a_step_that_returns_effects_pauses_the_run(self):
        outcome = self.outcome(Attempt._succeed, [edri.Put("k", 1)])
        self.assertTrue(outcome["pause"])
        self.assertIn("edri.attempt().commit", outcome["error"]["message"])

    def test_a_step_retries_only_a_temporary_problem(self):
        for status, final in (409, True), (429, False), (503, False):
            error = self.outcome(Attempt._fail, edri.Problem(status, "no"))["error"]
            self.assertEqual((error["type"], error.get("final", False)), ("Problem", final))

    def test_a_method_without_an_instance_is_refused(self):
        class Shop:
            async def work(self): ...

        app = edri.App()
        for declare in app.workflow(), app.handler("a", types="t"), app.tunnel("b", types="t"):
            self.assertRaisesRegex(TypeError, "no instance", declare, Shop.work)

    def test_a_fault_without_a_line_names_the_function(self):
        async def code(_):
            return object()

        self.assertRegex(self.pause(code), r"^\S+test_annotations\.py:\d+: ")


class Handlers(Base):
    def test_a_generator_gives_what_it_yields_and_returns(self):
        async def filling(_):
            batch = []
            for item in 1, 2:
                batch[:] = [item]
                yield append(batch)

        def returning(_):
            yield append([1])
            return append([2])

        for function in filling, returning:
            self.assertEqual(handle(function), handle(lambda _: [append([1]), append([2])]))

    def test_events_that_share_an_object_warn(self):
        batch = []
        with self.warns("share one object"):
            handle(lambda _: [append(batch), append(batch)])

    def test_each_event_has_its_own_context(self):
        count = ContextVar("count", default=0)

        def handler(_):
            count.set(count.get() + 1)
            decimal.getcontext().prec += 1
            return append([count.get(), decimal.getcontext().prec])

        self.assertEqual(handle(handler, events=2), handle(lambda _: append([1, 29])))

    def test_a_union_with_versions_of_one_type_is_refused(self):
        def handler(event: Union[PaidIn, Paid]):
            return event

        self.assertRaisesRegex(TypeError, "several classes", Bound, handler, edri.Delivery, True)
        self.assertRaisesRegex(edri.Reject, "several classes", Bound(handler, edri.Delivery, False), delivery({"cents": 1}))

    def test_the_second_class_with_one_name_is_refused(self):
        def refund(_: Order.Canceled): ...
        def survey(_: User.Canceled): ...
        def book(_: Paid): ...
        def convert(_: PaidIn): ...

        app = edri.App()
        for function in refund, book, convert:
            app.handler(function.__name__)(function)
        app.handler("typed", types="other")(survey)
        self.assertRaisesRegex(ValueError, "Order.Canceled and .*User.Canceled", app.handler("survey"), survey)
        with Within(app._scope.of_run(is_older_run=False)):
            self.assertRaisesRegex(ValueError, "both be the event type", edri.Event.of, User.Canceled(1))
        edri.App().handler("survey")(survey)

    def test_form_data_with_a_repeated_key_is_lossy(self):
        class Form(dict):
            def getlist(self, key):
                return [1, 2] if key == "many" else [1]

        self.assertRaisesRegex(ValueError, "repeated key", to_json, Form(many=2))
        self.assertEqual(to_json(Form(one=1)), '{"one":1}')

    def test_a_mapping_may_have_an_unrelated_getall(self):
        class Settings(dict):
            def getall(self):
                return list(self.values())

        self.assertEqual(to_json(Settings(a=1)), '{"a":1}')


@unittest.skipUnless(pydantic, "needs Pydantic 2")
class Models(Base):
    def test_models_with_an_iterable_are_refused(self):
        model = pydantic.create_model("Items", x=(Iterable[int], ...))

        async def code():
            return {"items": model(x=[1, 2])}

        self.assertRaisesRegex(ValueError, "annotate it as a list", to_json, model(x=[1, 2]))
        self.player = Player(code)
        self.addCleanup(self.player.close)
        self.assertEqual(self.player.turn(start=self.player.begin(rules=7), replay=True)[-1]["op"], "return")

    def test_models_refuse_nanoseconds_as_a_duration(self):
        model = pydantic.create_model("Plan", waits=(list[timedelta], ...))
        self.assertRaisesRegex(ValueError, "nanoseconds", delivery({"waits": [10**9]}).event.decode, model)
        self.assertEqual(delivery({"waits": [60]}).event.decode(model).waits, [timedelta(minutes=1)])

    def test_models_for_partial_updates_warn_only_of_other_defaults(self):
        change = pydantic.create_model("Change", a=(Optional[int], None), b=(Optional[int], None))
        counted = pydantic.create_model("Counted", a=(int, 1))

        def handler(event: change):
            return event.model_dump(exclude_unset=True)

        def counter(event: counted):
            return event.model_dump(exclude_unset=True)

        with self.warns(""):
            self.assertEqual(to_json(change(a=1)), '{"a":1}')
            Bound(handler, edri.Delivery, True)
        with self.warns("arrive as set"):
            Bound(counter, edri.Delivery, True)

    def test_constraints_hold_outside_models(self):
        @dataclass
        class Line:
            count: pydantic.PositiveInt

        cases = [
            (list[pydantic.PositiveInt], [1], [1, -5]),
            (Optional[pydantic.PositiveInt], None, 0),
            (dict[str, Line], {"a": {"count": 1}}, {"a": {"count": 0}}),
            (Annotated[str, pydantic.AfterValidator(str.lower)], "a", "A"),
        ]
        for hint, good, bad in cases:

            def handler(_: hint):
                return "called"

            async def code(_: hint): ...

            with self.subTest(hint):
                bound = Bound(handler, edri.Delivery, False)
                self.assertEqual(bound(delivery(good)), "called")
                self.assertRaisesRegex(edri.Reject, "its annotation", bound, delivery(bad))
                self.assertRaisesRegex(ValueError, "its annotation", encode_input, edri.App().workflow()(code), bad)
                self.assertIn("its annotation", self.pause(code, bad))
                self.assertEqual(brief(self.player.turn(start=self.player.begin(bad, rules=7), replay=True)), ["return None"])

    def test_models_with_other_names_in_events_are_refused(self):
        class Envelope(pydantic.BaseModel, Generic[T]):
            order_id: T = pydantic.Field(alias="orderId")

        async def code():
            await flow.next_event(Envelope, match={"/order_id": 1})

        self.assertRaisesRegex(ValueError, "another event type", edri.Event.of, Envelope[int](orderId=1))
        self.assertIn("/orderId", self.pause(code))
        self.assertEqual(self.play(code, replay=True), ["event Envelope"])

    def test_the_error_of_models_pauses_the_run(self):
        with self.assertRaises(ValueError) as raised:
            pydantic.TypeAdapter(int).validate_python("x")
        self.assertIn("cannot rebuild", self.catches([ValueError], raised.exception, ValueError))
