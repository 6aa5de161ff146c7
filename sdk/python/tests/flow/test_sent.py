"""Each place that sends a value refuses one that would change. These tests need no cluster."""

import unittest
from dataclasses import dataclass, field
from datetime import date, datetime, timezone
from decimal import Decimal
from typing import Any, Generic, Literal, Optional, TypedDict, TypeVar, Union
from unittest.mock import patch

import edri
from edri import flow
from edri._internal.host.effects import worker_effects
from edri._internal.values import float_digits as _digits
from edri._internal.values.corrections_stored import with_rules
from edri._internal.values.encode import encode_as, from_json, to_json
from edri._internal.values.from_plain import from_plain
from edri._internal.warnings.scope import Scope, Within
from edri._ops import encode_op
from playing import Player
from shop import Approved, Declined, Fraud, report
from test_round_trip import pydantic

T = TypeVar("T")
DAY = date(2026, 1, 2)


@dataclass
class Returned:
    reason: str


@dataclass
class Box(Generic[T]):
    item: T


@dataclass
class Case:
    outcomes: list[Declined]


@dataclass
class Taxed:
    cents: int

    def __post_init__(self):
        self.cents *= 2


@dataclass
class Tagged:
    reason: str
    kind: Literal["tagged"] = field(init=False, default="tagged")


class Note(TypedDict):
    text: str


BAD = Case([Fraud("stolen", 9)])
REFUSAL = "/outcomes/0: Fraud would arrive as Declined: name Fraud in the annotation"


def in_older_run():
    return Within(Scope(is_older_run=True))


def arrives(value, hint):
    return from_plain(from_json(encode_as(value, hint, "it")), hint)


class Values(unittest.TestCase):
    def test_a_refusal_has_the_path_and_the_remedy(self):
        for value, hint, want in [
            (BAD, Case, REFUSAL),
            ([Declined("a")], list[Union[Declined, Returned]], "/0: fits Declined and Returned equally: .*Literal"),
            (Returned("a"), Declined, "Returned would arrive as Declined"),
            ({"reason": "a"}, Union[Declined, dict], "dict would arrive as Declined"),
            (DAY, Union[str, date], "date would arrive as str"),
            ({"a": [b"x"]}, Any, "/a/0: JSON has no form for bytes .*: put them"),
            ({1: 2}, dict, r"/1 \(the key\): int would arrive as str"),
            (Taxed(1), Taxed, "/cents: .*__post_init__"),
            (2**60 + 1, float, "int would arrive as float"),
            (Box([float("nan")]), Box, "/item/0: JSON has no number"),
            (Decimal("0.1"), Union[float, Decimal], "Decimal would arrive as float"),
            ("7", int, "must be an integer.*change the value or its annotation"),
        ]:
            with self.subTest(want), self.assertRaisesRegex(ValueError, "^it: " + want):
                encode_as(value, hint, "it")

    def test_a_form_that_the_reader_may_expect_is_only_warned_of_in_an_older_run(self):
        for value, hint, want, change in [
            ({"due": DAY}, Any, {"due": "2026-01-02"}, "/due: date would arrive as str: annotate"),
            (Taxed(1), Any, {"cents": 2}, "Taxed would arrive as dict"),
            ([{2, 1}], list, [[1, 2]], "/0: set would arrive as list"),
            ({"text": "", "by": "ann"}, Note, {"text": ""}, "/by: would be lost"),
            (Decimal("0.1"), float, 0.1, "Decimal would arrive as float"),
        ]:
            with in_older_run(), patch("edri._internal.warnings.warn._warned", set()), self.assertLogs("edri") as logs:
                self.assertEqual([arrives(value, hint), arrives(value, hint)], [want, want])
            self.assertEqual([change in line for line in logs.output], [True])
            with self.assertRaisesRegex(ValueError, change):
                arrives(value, hint)

    def test_a_run_with_earlier_rules_is_refused_only_a_wrong_member(self):
        either = Union[Declined, Returned]
        with in_older_run():
            self.assertEqual(with_rules(True, arrives, Declined("a"), either), Declined("a"))
            self.assertEqual(with_rules(True, arrives, Fraud("a", 1), Declined), Declined("a"))
            self.assertRaisesRegex(ValueError, "equally", with_rules, True, arrives, Returned("a"), either)

    def test_the_nearest_member_of_a_union_is_taken(self):
        for value, hint in [
            (Declined("a"), Union[Approved, Declined, Fraud]),
            ([Fraud("a", 1)], Union[list[Declined], list[Fraud]]),
            ([], Union[list[Declined], list[Returned]]),
            (Tagged("a"), Union[Declined, Tagged]),
            (Declined("a"), Union[Declined, dict]),
            (DAY, Union[datetime, date]),
        ]:
            self.assertEqual(arrives(value, hint), value)
        with self.assertRaisesRegex(ValueError, "equally"):
            from_plain({"reason": "a", "added": 1}, Union[Declined, Returned])

    def test_an_annotation_may_ask_for_a_conversion(self):
        for value, hint, want in [
            ({"reason": "a"}, Optional[Declined], Declined("a")),
            ("2026-01-02", date, DAY),
            ({"b", "a"}, list[str], ["a", "b"]),
            (0.1, Decimal, Decimal("0.1")),
            ((1, 2), Any, [1, 2]),
        ]:
            self.assertEqual(arrives(value, hint), want)
        self.assertEqual(to_json([Box(DAY)]), '[{"item":"2026-01-02"}]')

    def test_digits_are_kept_only_as_long_as_their_number(self):
        kept = from_json("2.50")
        for _ in range(10_000):
            from_json("1.10")
        self.assertEqual((type(kept), str(from_plain(kept, Decimal))), (float, "2.50"))
        self.assertLess(len(_digits._read), 2000)

    @unittest.skipUnless(pydantic, "needs Pydantic")
    def test_models_keep_aliased_fields_and_refuse_secrets(self):
        class Quote(pydantic.BaseModel):
            total: int = pydantic.Field(0, serialization_alias="totalCents")

        class Account(pydantic.BaseModel):
            quotes: list[Quote]
            passwords: list[pydantic.SecretStr]

        self.assertEqual(arrives(Account(quotes=[Quote(total=7)], passwords=[]), Account).quotes[0].total, 7)
        with self.assertRaisesRegex(ValueError, "/passwords/0: SecretStr would arrive as asterisks") as caught:
            to_json(Account(quotes=[], passwords=["sesame"]))
        self.assertNotIn("sesame", str(caught.exception))
        with in_older_run(), self.assertLogs("edri") as logs:
            encode_as(Account(quotes=[], passwords=["sesame"]), Any, "an account")
        self.assertIn("asterisks", logs.output[-1])

    @unittest.skipUnless(pydantic, "needs Pydantic")
    def test_only_in_an_older_run_models_may_keep_fields_out_of_events(self):
        class User(pydantic.BaseModel):
            salt: str = pydantic.Field("", exclude=True)

        self.assertRaisesRegex(ValueError, "/salt", to_json, User(salt="x"))
        with in_older_run():
            self.assertEqual(to_json(User(salt="x")), "{}")

    def test_attributes_are_declared_by_their_classes(self):
        declare = edri.App().workflow("it", attributes={"a": str, "b": int, "c": bool, "d": datetime, "e": "number"})
        types = [attribute["type"] for attribute in declare(lambda: None)._definition["attributes"]]
        self.assertEqual(types, ["STRING", "NUMBER", "BOOL", "TIME", "NUMBER"])
        with self.assertRaisesRegex(TypeError, "attribute a"):
            edri.App().workflow(attributes={"a": list})


@edri.App().workflow()
async def appeal(declined: Declined) -> None:
    pass


class Places(unittest.TestCase):
    def play(self, function, input=None):
        self.player = Player(function)
        self.addCleanup(self.player.close)
        return self.player.turn(start=self.player.begin(input, rules=7))

    def test_clients_and_effects_refuse(self):
        start = edri.Start(appeal, BAD.outcomes[0])
        for op in (edri.Append("s", BAD), edri.Put("k", [BAD]), edri.Signal("r", "s", BAD), edri.Start("w", BAD), start):
            for send in (lambda op: encode_op(op, "/"), lambda op: to_json(worker_effects([op]))):
                with self.subTest(op), self.assertRaisesRegex(ValueError, "Fraud would arrive as Declined"):
                    send(op)

    def test_workflow_code_is_paused(self):
        fraud = BAD.outcomes[0]

        def go_on():
            raise flow.ContinueAsNew(fraud)

        for send in (
            lambda: fraud,
            go_on,
            lambda: report(fraud),
            lambda: flow.child(appeal, fraud),
            lambda: flow.spawn(appeal, fraud),
            lambda: flow.signal("r", "s", BAD),
            lambda: flow.request("t", BAD),
            lambda: flow.emit_at(datetime(2030, 1, 1, tzinfo=timezone.utc), "s", BAD),
        ):

            async def code(_: Declined, send=send) -> Declined:
                return send()

            self.assertIn("Fraud would arrive as Declined", self.play(code, {"reason": ""})[-1]["message"])

    def test_answers_are_refused(self):
        async def code():
            flow.on_query("q", lambda: BAD)
            flow.on_update("u", lambda: BAD)
            await flow.receive("never")

        self.play(code)
        self.assertIn(REFUSAL, self.player.look("query", "q")["error"]["message"])
        self.assertIn(REFUSAL, self.player.turn(news=[{"update": {"id": "1", "name": "u"}}])[-1]["message"])

    def test_an_empty_text_is_sent(self):
        async def code():
            flow.request("search", "")
            await flow.child("other", memo="")

        request, child = self.play(code)
        self.assertEqual((request["value"], child["memo"]), ("", ""))
