"""A lossy value is refused. In an older run, it arrives with a warning. These tests need no cluster."""

# ruff: noqa: FA100 (Pydantic evaluates the annotations, also on Python 3.9)

import json
import unittest
from dataclasses import dataclass, field
from datetime import datetime, timezone
from decimal import Decimal
from enum import Enum
from typing import Annotated, Optional, Union
from unittest.mock import patch
from uuid import UUID
from zoneinfo import ZoneInfo

import edri
from edri._internal.values.encode import encode_as, to_json
from playing import Player, brief
from shop import Approved, Declined, Fraud, report
from test_round_trip import pydantic
from test_sent import BAD, Box, Case, Returned, Taxed, arrives, in_older_run

FRAUD = Fraud("stolen", 9)
Level = Enum("Level", {"one": 1, "top": "top"})
BERLIN = ZoneInfo("Europe/Berlin")
NINE = datetime(2027, 3, 1, 9, tzinfo=BERLIN)


@dataclass
class Scored:
    reason: str
    score: int


@dataclass
class Local:
    at: datetime

    def __post_init__(self):
        self.at = self.at.astimezone(BERLIN)


@dataclass(frozen=True)
class Noted:
    outcome: Declined = field(compare=False)


@dataclass
class NotedLater:
    outcome: Declined = field(compare=False, init=False)


class Lossy(unittest.TestCase):
    def warns(self, value, hint, want, warning):
        with self.subTest(warning):
            with in_older_run(), patch("edri._internal.warnings.warn._warned", set()), self.assertLogs("edri") as logs:
                self.assertEqual([arrives(value, hint), arrives(value, hint)], [want, want])
            self.assertEqual(len(logs.output), 1)
            self.assertRegex(logs.output[0], warning)
            self.assertRaisesRegex(ValueError, warning, arrives, value, hint)

    def test_it_arrives_with_a_warning_that_names_the_loss(self):
        for hint in Declined, Optional[Declined], Union[Approved, Declined]:
            self.warns(FRAUD, hint, Declined("stolen"), "Fraud would arrive as Declined.*loses score")
        self.warns(BAD, Case, Case([Declined("stolen")]), "/outcomes/0: Fraud")
        self.warns(Returned("a"), Declined, Declined("a"), "Returned would arrive as Declined")
        self.warns(UUID(int=7), Union[UUID, str], str(UUID(int=7)), "UUID would arrive as str")
        self.warns(Taxed(1), Taxed, Taxed(2), "/cents")

    def test_a_set_warns_only_if_a_union_makes_it_a_list(self):
        with patch("edri._internal.warnings.warn._warned", set()) as warned, self.assertLogs("edri") as logs:
            self.assertEqual([arrives({1}, list[int]), arrives({1}, Optional[set[int]])], [[1], {1}])
            self.assertFalse(warned)
            self.assertEqual(arrives({1}, Union[list[int], set[int]]), [1])
        self.assertRegex(logs.output[0], "a set in a union: it would arrive as list")

    def test_a_field_that_is_not_compared_is_checked(self):
        with patch("edri._internal.warnings.warn._warned", set()), self.assertLogs("edri") as logs:
            arrives((Noted(Declined("a")), Noted(FRAUD)), tuple[Noted, ...])
        self.assertRegex(logs.output[0], "/1/outcome: Fraud would arrive as Declined")

    def checks_outcome(self, wrap, hint):
        with patch("edri._internal.warnings.warn._warned", set()) as warned, self.assertLogs("edri") as logs:
            arrives(wrap(Declined("a")), hint)
            self.assertFalse(warned)
            arrives(wrap(FRAUD), hint)
        self.assertRegex(logs.output[0], "/outcome: Fraud would arrive as Declined")

    def test_an_uncompared_field_is_checked_in_a_set(self):
        self.checks_outcome(lambda outcome: {Noted(outcome)}, set[Noted])

    def test_an_uncompared_field_is_checked_without_init(self):
        def wrap(outcome):
            noted = NotedLater()
            noted.outcome = outcome
            return noted

        self.checks_outcome(wrap, NotedLater)

    @unittest.skipUnless(pydantic, "needs Pydantic")
    def test_an_uncompared_field_is_checked_in_models(self):
        model = pydantic.create_model("Model", noted=(Noted, ...))
        self.checks_outcome(lambda outcome: model(noted=Noted(outcome)), model)

    @unittest.skipUnless(pydantic, "needs Pydantic")
    def test_an_uncompared_field_is_checked_in_keys(self):
        write = pydantic.PlainSerializer(lambda key: key.outcome.reason)
        read = pydantic.BeforeValidator(lambda key: Noted(Declined(key)) if isinstance(key, str) else key)
        model = pydantic.create_model("Model", counts=(dict[Annotated[Noted, write, read], int], ...))
        self.checks_outcome(lambda outcome: model(counts={Noted(outcome): 1}), model)

    def test_its_json_has_all_fields(self):
        with in_older_run():
            self.assertEqual({to_json(BAD), encode_as(BAD, Case, "it")}, {'{"outcomes":[{"reason":"stolen","score":9}]}'})

    def test_a_wrong_member_is_refused_also_behind_another_loss(self):
        for value, hint in [
            (Returned("a"), Union[Declined, Returned]),
            (FRAUD, Union[Declined, Scored]),
            ({"reason": "a"}, Union[Declined, dict]),
            (Level.one, Union[Level, int]),
            (Level.top, Union[Level, str]),
            (Decimal("0.1"), Union[float, Decimal]),
            (Box(b"a"), Box[Union[bytes, str]]),
            (type("Crate", (Box,), {})(FRAUD), Box[Union[Declined, Scored]]),
        ]:
            with self.subTest(hint), in_older_run():
                self.assertRaisesRegex(ValueError, "^it: /1", encode_as, (FRAUD, value), tuple[Declined, hint], "it")

    def test_an_enum_may_arrive_as_a_str_that_equals_it(self):
        color = Enum("Color", {"red": "red"}, type=str)
        self.assertEqual(arrives(color.red, Union[color, str]), color.red)

    def test_members_with_the_same_content_are_not_ambiguous(self):
        self.assertEqual(arrives(["a"], Union[list[str], tuple[str, ...], set[str]]), ["a"])

    def test_a_time_zone_is_warned_of(self):
        for value, hint in (NINE, datetime), ([Box(NINE)], list[Box[datetime]]), ({NINE: b""}, dict[datetime, bytes]):
            self.warns(value, hint, value, "time zone Europe/Berlin")
        with patch("edri._internal.warnings.warn._warned", set()), self.assertLogs("edri"):
            to_json({"due": NINE})
        for value in NINE.astimezone(timezone.utc), NINE.astimezone(ZoneInfo("UTC")), Local(NINE):
            self.assertEqual(arrives(value, type(value)), value)

    @unittest.skipUnless(pydantic, "needs Pydantic")
    def test_models(self):
        class User(pydantic.BaseModel):
            salt: str = pydantic.Field("", exclude=True)
            password: Optional[pydantic.SecretStr] = None
            seen: Optional[datetime] = None
            _visits: int = 0

        class Admin(User):
            pass

        class Team(pydantic.BaseModel):
            lead: Union[User, Admin, None] = None
            id: Union[UUID, str] = ""

        visitor = User()
        visitor._visits = 1
        self.warns(visitor, User, User(), "/_visits")
        self.warns(User(salt="x"), User, User(), "/salt")
        self.warns(Admin(), User, User(), "Admin would arrive as User")
        self.warns(User(password="x"), User, User(password="*" * 10), "asterisks")
        self.warns(User(seen=NINE), User, User(seen=NINE), "/seen: .* time zone")
        with in_older_run():
            for id in UUID(int=7), str(UUID(int=7)):
                self.assertEqual(json.loads(to_json(Team(id=id)))["id"], str(id))
            self.assertRaisesRegex(ValueError, "/lead: Admin would arrive as User", to_json, Team(lead=Admin()))


async def catches():
    try:
        await report(FRAUD)
    except ValueError:
        await edri.flow.sleep(1)


class Replays(unittest.TestCase):
    def last(self, rules=5, **turn):
        player = Player(catches)
        self.addCleanup(player.close)
        return brief(player.turn(start=player.begin(rules=rules), **turn))[-1].split()[0]

    def test_a_refusal_that_the_code_has_caught_is_repeated(self):
        self.assertEqual(self.last(replay=True, marks={"edri.values": 1}), "timer")

    def test_a_refusal_changes_no_replay(self):
        self.assertEqual(self.last(), "report")
        self.assertEqual(self.last(7), "crash")
        self.assertEqual(self.last(7, replay=True), "report")
        self.assertEqual(self.last(7, replay=True, marks={"edri.values": 2}), "report")
