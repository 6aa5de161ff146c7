"""Chooses the member of a union for a JSON value: the member that would write it most nearly as it is."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from decimal import Decimal
from typing import Any

from ..runtime.outside_workflow import outside_workflow
from .corrections_stored import corrects, has_earlier_rules, replays_refusals
from .pydantic_unset import with_all_fields
from .refusals import Ambiguous, Mismatch
from .to_plain import is_model, to_plain
from .type_hints import MAPPINGS, fields, has_fields, name_of, split

Convert = Callable[[Any], Any]


class _Member:
    def __init__(self, hint: Any, convert: Convert) -> None:
        cls, args = split(hint)
        self.name = name_of(hint)
        self.convert = convert
        self.takes_any_key = cls is Any or cls in MAPPINGS
        self.keys = {field.name for field in fields(cls, args)} if has_fields(cls) else set()
        self.needs = {field.name for field in fields(cls, args) if field.required} if has_fields(cls) else set()
        if is_model(cls):
            self.keys = {field.alias or name for name, field in cls.model_fields.items()}


@dataclass(order=True)
class _Distance:
    """How the JSON that a member writes differs from the JSON that it has read."""

    dropped_fields: int = 0
    is_fallback: bool = False
    """A dict at the end of a union takes only the objects of which the classes would drop fields."""
    added_fields: bool = False
    changed_scalars: bool = False

    def add(self, read: Any, written: Any) -> None:
        if isinstance(read, dict) and isinstance(written, dict):
            self.dropped_fields += len(read.keys() - written.keys())
            self.added_fields |= bool(written.keys() - read.keys())
            for key in read.keys() & written.keys():
                self.add(read[key], written[key])
        elif isinstance(read, list) and isinstance(written, list) and len(read) == len(written):
            for pair in zip(read, written):
                self.add(*pair)
        else:
            self.changed_scalars |= read != written or isinstance(read, float) != isinstance(written, float)


def union(choices: tuple[Any, ...], converter: Callable[[Any], Convert]) -> Convert:
    own = {choice for choice in (str, int, float, bool, type(None)) if choice in choices}
    members = [_Member(choice, converter(choice)) for choice in choices if choice is not type(None)]

    def convert(value: Any) -> Any:
        if type(value) in own:
            return value
        return members[0].convert(value) if len(members) == 1 else _choose(members, value)

    return convert


def _choose(members: list[_Member], value: Any) -> Any:
    # An earlier SDK took the first member that fits, in this order. Histories depend on it.
    keys = set(value) if isinstance(value, dict) else set()
    untried = sorted(members, key=lambda member: len(keys - member.keys) if member.keys else 0)
    errors = []
    while untried:
        first = untried.pop(0)
        try:
            result = first.convert(value)
        except Ambiguous:
            raise
        except Mismatch as error:
            errors.append(str(error))
            continue
        if keys:
            untried = [member for member in untried if member.needs <= keys]
        best = outside_workflow(_nearest, value, first, result, untried) if untried else [first]
        if best == [first] or (first in best and has_earlier_rules()) or not corrects(guess=True):
            return result
        if len(best) > 1 and (replays_refusals() or not outside_workflow(_have_same_content, best, value)):
            raise Ambiguous(
                f"fits {' and '.join(member.name for member in best)} equally: "
                'use classes with a field that tells them apart, such as kind: Literal["paid"]'
            )
        return best[0].convert(value)
    raise Mismatch("fits no type of the union: " + "; ".join(errors))


def _nearest(value: Any, first: _Member, result: Any, others: list[_Member]) -> list[_Member]:
    """Returns the nearest members. Of those that give the same result, it returns only the first."""
    results = {first: result}
    for member in others:
        with suppress(Exception):  # a constructor may refuse a value with any exception
            other = member.convert(value)
            if not any(_same(other, known) for known in results.values()):
                results[member] = other
    if len(results) == 1:
        return [first]
    distances = {m: _Distance(is_fallback=m.takes_any_key and not first.takes_any_key) for m in results}
    for member, distance in distances.items():
        with suppress(TypeError, ValueError):  # its constructor has made a field that JSON cannot hold
            distance.add(value, _written_in_full(results[member]))
    least = min(distances.values())
    return [member for member, distance in distances.items() if distance == least]


def _written_in_full(result: Any) -> Any:
    """A sender's trial must choose the same member as its reader."""
    return with_all_fields(to_plain, result, True)


def _have_same_content(members: list[_Member], value: Any) -> bool:
    """Reports whether the members differ only in the kind of collection or number, as list[str] and set[str]."""
    results = [member.convert(value) for member in members]
    if all(type(result) in (list, tuple, set, frozenset) for result in results):
        return len({tuple(sorted(map(repr, result))) for result in results}) == 1
    return all(type(result) in (int, float, Decimal) and result == results[0] for result in results)


def _same(a: Any, b: Any) -> bool:
    return type(a) is type(b) and a == b and repr(a) == repr(b)  # [1] equals [1.0]
