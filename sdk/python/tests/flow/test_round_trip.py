"""Draws annotations and values. Each value must come back as it was, or its sender must refuse it or warn."""

import dataclasses
import enum
import itertools
import os
import random
import unittest
import uuid
from datetime import date, datetime, time, timedelta, timezone
from decimal import Decimal
from typing import Any, Literal, NamedTuple, Optional, TypedDict, Union
from unittest.mock import patch

from edri._internal.values.encode import encode_as, from_json, to_json
from edri._internal.values.from_plain import from_plain
from edri._internal.values.refusals import Unsendable

try:
    import pydantic
except ImportError:
    if os.environ.get("EDRI_TEST_PYDANTIC"):
        raise
    pydantic = None

SEEDS = range(5000 if os.environ.get("EDRI_SOAK") else 300)

Color = enum.Enum("Color", {"RED": "red", "ONE": 1})
KEYS = {str: ["", "red", "7", "2026-01-02", "é\n"], int: [0, 1, 7, 2**70], uuid.UUID: [uuid.UUID(int=7)]}
SCALARS = {
    **KEYS,
    bool: [True, False],
    float: [0.1, 1.0, 2.5, 1e300],
    Decimal: [Decimal(text) for text in ("2.50", "7", "1E+2", "0.000", "0.12345678901234567890123")],
    bytes: [b"", b"abc"],
    date: [date(2026, 1, 2)],
    datetime: [datetime(2026, 1, 2, 3, 4, 5, 6, timezone.utc)],
    time: [time(9, 30)],
    timedelta: [timedelta(seconds=1), timedelta(days=3, microseconds=1)],
    Color: list(Color),
    Literal["red", "paid"]: ["red", "paid"],
}
NAMES = (f"C{i}" for i in itertools.count())


class Draw:
    """Each method returns an annotation, and a function that draws its values. Only a risky value may be refused."""

    def __init__(self, seed, models, risky):
        self.random = random.Random(seed)
        self.risky = risky
        self.has_any = False
        self.kinds = [self.scalar, self.array, self.set, self.row, self.mapping, self.optional, self.dataclass]
        self.kinds += [self.model] * 3 if models else [self.tagged, self.typed_dict]
        self.kinds += [self.union, self.union, self.untyped] if risky else []
        self.models = models

    def any(self, depth):
        return self.random.choice(self.kinds)(depth - 1) if depth else self.scalar(0)

    def some(self, make):
        return [make() for _ in range(self.random.randrange(3))]

    def scalar(self, _, table=SCALARS):
        hint = self.random.choice(list(table))
        return hint, lambda: self.random.choice(table[hint])

    def untyped(self, depth):
        self.has_any = True
        return Any, self.any(depth)[1]

    def array(self, depth):
        hint, make = self.any(depth)
        return list[hint], lambda: self.some(make)

    def set(self, _):
        hint, make = self.scalar(0)
        return frozenset[hint], lambda: frozenset(self.some(make))

    def row(self, depth):
        (a, make_a), (b, make_b) = self.any(depth), self.any(depth)
        if self.random.randrange(2):
            return tuple[a, b], lambda: (make_a(), make_b())
        cls = NamedTuple(next(NAMES), [("a", a), ("b", b)])  # noqa: UP014
        return cls, lambda: cls(make_a(), make_b())

    def mapping(self, depth):
        (key, make_key), (hint, make) = self.scalar(0, KEYS), self.any(depth)
        return dict[key, hint], lambda: {k: make() for k in self.some(make_key)}

    def optional(self, depth):
        hint, make = self.any(depth)
        return Optional[hint], lambda: self.random.choice([None, make()])

    def union(self, depth):
        kind = self.random.choice([self.any, self.dataclass, self.model if self.models else self.array])
        return self.one_of([kind(depth) for _ in range(3)])

    def tagged(self, depth):
        shared = self.fields(depth)
        return self.one_of([self.dataclass(0, {**shared, "kind": (Literal[k], lambda k=k: k)}) for k in "xy"])

    def one_of(self, members):
        return Union[tuple(hint for hint, _ in members)], lambda: self.random.choice(members)[1]()

    def fields(self, depth):
        return {name: self.any(depth) for name in self.random.sample("abc", self.random.randrange(3))}

    def typed_dict(self, depth):
        fields = self.fields(depth)
        cls = TypedDict(next(NAMES), {name: hint for name, (hint, _) in fields.items()})
        return cls, lambda: {name: make() for name, (_, make) in fields.items()}

    def perhaps_subclass(self, cls):
        return type(cls)(next(NAMES), (cls,), {}) if self.risky and self.random.random() < 0.1 else cls

    def dataclass(self, depth, fields=None):
        fields = fields or self.fields(depth)
        late = "c" if self.risky or not self.models else ""  # Pydantic does not set such a field
        specs = [(n, hint, dataclasses.field(init=n != late, default=None)) for n, (hint, _) in fields.items()]
        cls = dataclasses.make_dataclass(next(NAMES), specs)

        def make_instance():
            instance = self.perhaps_subclass(cls)()
            vars(instance).update({name: make() for name, (_, make) in fields.items()})
            return instance

        return cls, make_instance

    def model(self, depth):
        fields, specs = self.fields(depth), {}
        if self.risky and self.random.random() < 0.1:
            fields["s"] = pydantic.SecretStr, lambda: pydantic.SecretStr("sesame")
        for name, (hint, _) in fields.items():
            options = [{}, {"alias": name.upper()}]
            if self.risky:
                options += [{"serialization_alias": name.upper()}, {"validation_alias": name * 2}, {"exclude": True}]
            specs[name] = hint, pydantic.Field(None, **self.random.choice(options))
        cls = pydantic.create_model(next(NAMES), **specs)
        return cls, lambda: self.perhaps_subclass(cls).model_construct(**{n: make() for n, (_, make) in fields.items()})


def shape(value, exact):
    """Returns a form that compares the classes too. If exact, it also compares digits and all other types."""
    if dataclasses.is_dataclass(value) or hasattr(value, "model_dump"):
        names = getattr(value, "__dataclass_fields__", None) or vars(value)
        return type(value), {name: shape(getattr(value, name), exact) for name in names}
    if isinstance(value, dict):
        return {key: shape(item, exact) for key, item in value.items()}
    if isinstance(value, (list, tuple)):
        return exact and type(value), [shape(item, exact) for item in value]
    return (type(value), str(value) if isinstance(value, Decimal) else value) if exact else value


class RoundTrip(unittest.TestCase):
    def draw(self, models, risky):
        """Returns the share of refused values."""
        refused = 0
        for seed in SEEDS:
            draw = Draw(seed, models, risky)
            hint, make = draw.any(3)
            value = make()
            with self.subTest(seed=seed, hint=hint, value=value):
                refused += not self.comes_back(value, hint, risky)
                if type(value) is hint and hasattr(value, "__dict__") and not draw.has_any:
                    self.comes_back_as_an_event(value, risky)
        return refused / len(SEEDS)

    def comes_back(self, value, hint, risky):
        try:
            with patch("edri._internal.values.round_trip.warn") as warn_of_lost_set:
                text = encode_as(value, hint, "it")
        except Unsendable:
            if risky:
                return False
            raise
        if warn_of_lost_set.called:
            self.assertTrue(risky, "a safe value has caused a warning")
            return False
        self.assertEqual(shape(from_plain(from_json(text), hint), not risky), shape(value, not risky))
        return True

    def comes_back_as_an_event(self, value, risky):
        try:
            back = from_plain(from_json(to_json(value)), type(value))
        except ValueError:
            if risky:
                return
            raise
        self.assertEqual(shape(back, not risky), shape(value, not risky))

    def test_safe_values_come_back(self):
        self.draw(models=False, risky=False)

    def test_risky_values_come_back_or_are_refused(self):
        self.assertTrue(0.05 < self.draw(models=False, risky=True) < 0.4)

    @unittest.skipUnless(pydantic, "needs Pydantic")
    def test_safe_models_come_back(self):
        self.draw(models=True, risky=False)

    @unittest.skipUnless(pydantic, "needs Pydantic")
    def test_risky_models_come_back_or_are_refused(self):
        self.assertTrue(0.05 < self.draw(models=True, risky=True) < 0.5)
