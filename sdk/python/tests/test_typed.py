"""Classes as values. These tests need no cluster."""

from __future__ import annotations

import enum
import typing
import unittest
import uuid
from dataclasses import dataclass, field
from datetime import date, datetime, time, timedelta, timezone
from decimal import Decimal
from typing import Generic, Literal, NamedTuple, Optional, TypedDict, TypeVar, Union

import edri
from edri._internal.values.encode import from_json, to_json
from edri._internal.values.from_plain import from_plain
from edri._values import decode_recorded

T = TypeVar("T")


class Size(enum.Enum):
    SMALL = "s"
    LARGE = "l"


class Point(NamedTuple):
    x: int
    y: int = 0


class Note(TypedDict):
    due: date


@dataclass
class Box(Generic[T]):
    items: list[T]


@dataclass
class Card:
    number: str


@dataclass
class GiftCard:
    number: str
    left: Decimal


@dataclass
class Tree:
    children: list[Tree] = field(default_factory=list)


@dataclass
class Everything:
    id: uuid.UUID
    at: datetime
    opens: time
    lasts: timedelta
    total: Decimal
    sizes: dict[Size, int]
    by_number: dict[int, str]
    tags: frozenset[str]
    pair: tuple[int, Size]
    blob: bytes
    point: Point
    note: Note
    box: Box[date]
    pay: Union[Card, GiftCard]  # noqa: UP007 (Python 3.9 cannot evaluate |)
    tree: Tree
    state: Literal["new", "paid"] = "new"
    comment: Optional[str] = None  # noqa: UP045


DAY = date(2026, 1, 2)
EVERYTHING = Everything(
    uuid.UUID(int=7),
    datetime(2026, 1, 2, 3, 4, 5, 6, timezone(timedelta(hours=2))),
    time(9, 30),
    timedelta(minutes=1.5),
    Decimal("1.10"),
    {Size.LARGE: 2},
    {1: "a"},
    frozenset("cab"),
    (1, Size.SMALL),
    b"\xff",
    Point(1, 2),
    {"due": DAY},
    Box([DAY]),
    GiftCard("4", Decimal("0.12345678901234567890123")),
    Tree([Tree()]),
)


class Typed(unittest.TestCase):
    def test_a_class_comes_back(self):
        plain = from_json(to_json(EVERYTHING))
        self.assertEqual((plain["total"], plain["tags"], plain["sizes"]), ("1.10", ["a", "b", "c"], {"l": 2}))
        back = from_plain({**plain, "added": "later"}, Everything)
        self.assertEqual((back, str(back.total)), (EVERYTHING, "1.10"))

    def test_the_forms_of_other_languages_are_taken(self):
        at = datetime(2026, 1, 2, 3, 4, 5, 123456, timezone.utc)
        self.assertEqual(from_plain("2026-01-02T03:04:05.123456789Z", datetime), at)
        self.assertEqual(from_plain(from_json("0.12345678901234567890123"), Decimal), EVERYTHING.pay.left)
        self.assertIs(type(from_plain(2.0, int)), int)

    def test_subclasses_of_scalars_keep_their_types(self):
        class Id(str):
            pass

        color = enum.Enum("Color", {"RED": "red"}, type=str)
        back = from_plain(from_json(to_json({Id("a"): [color.RED]})), dict[Id, list[Optional[color]]])
        self.assertEqual([(type(key), value) for key, value in back.items()], [(Id, [color.RED])])

    def test_a_subclass_fills_the_type_variables_of_its_bases(self):
        @dataclass
        class Dated(Box[date], Generic[T]):
            label: T

        @dataclass
        class Priced(Dated[Decimal]):
            pass

        @dataclass
        class Last(Priced):
            pass

        plain = {"items": ["2026-01-02"], "label": "1.10"}
        for cls in Dated[Decimal], Priced, Last:
            back = from_plain(plain, cls)
            self.assertEqual((back.items, back.label), ([DAY], Decimal("1.10")))

    @unittest.skipUnless(hasattr(typing, "TypeAliasType"), "needs Python 3.12")
    def test_a_generic_alias_keeps_its_arguments(self):
        many = typing.TypeAliasType("many", list[T], type_params=(T,))
        self.assertEqual(from_plain(["1.10"], many[Decimal]), [Decimal("1.10")])

    def test_an_error_names_the_field(self):
        plain = from_json(to_json(EVERYTHING))
        wrong = {"id": "x", "total": "ten", "pair": [1], "state": "old", "comment": 1, "by_number": {"a": "b"}}
        for name, value in {**wrong, "point": [True], "sizes": {"l": 1.5}, "box": {"items": [3]}, "pay": {}}.items():
            with self.subTest(name), self.assertRaisesRegex(ValueError, "^/" + name):
                from_plain({**plain, name: value}, Everything)
        with self.assertRaisesRegex(ValueError, "lacks the field 'number'"):
            from_plain({}, Card)
        with self.assertRaisesRegex(TypeError, "complex"):
            from_plain(1, complex)

    def test_the_schema_comes_from_the_class(self):
        want = {"type": "object", "properties": {"number": {"type": "string"}}, "required": ["number"]}
        self.assertEqual(edri.json_schema(Card), want)
        tree = edri.json_schema(Tree)
        self.assertEqual(tree["$defs"]["Tree"]["properties"]["children"]["items"], {"$ref": tree["$ref"]})

    def test_a_producer_keeps_its_own_actor_and_cause_except_over_a_link(self):
        own = {"edriactor": {"ceString": "ann"}, "edricause": {"ceString": "rain"}}
        message = {"event": {"type": "t", "id": "1", "source": "/", "attributes": own}}
        self.assertEqual(decode_recorded(message).attributes, {"edriactor": "ann", "edricause": "rain"})
        self.assertEqual(decode_recorded({**message, "actor": "token/a"}).attributes["edriactor"], "token/a")
        self.assertEqual(decode_recorded({**message, "origin": "c:1"}).attributes, {"edriorigin": "c:1"})
