"""Compares a value with the value that its reader would get. A message names types only: values may be secret."""

from __future__ import annotations

import dataclasses
from collections.abc import Callable, Mapping
from contextlib import suppress
from datetime import datetime
from decimal import Decimal
from enum import Enum
from typing import Any, NamedTuple

from ..warnings.warn import warn
from .set_order import order
from .to_plain import is_model, to_plain
from .type_hints import MAPPINGS, SEQUENCES, SETS, Form, alternatives, fields, has_fields, is_row, late_fields


class Lenience(NamedTuple):
    """Lets a value arrive in the form that its annotation asks for. Without it, each part must be equal."""

    untyped: Callable[[Any, str], str]
    """Finds the change in a part that has no annotation, given its path."""
    hides_fields: bool = False
    """A model may keep its excluded and private fields from the reader."""
    only_members: bool = False
    """Only the wrong member of a union counts as a change."""


LOSES = "; it loses "
"""Stands before the names of the fields that another class lacks."""

_NUMBERS = (int, float, Decimal)
_REBUILT = "keep it in a field that is written in full, and that no validator or __post_init__ changes a second time"


def parts(value: Any) -> Mapping[Any, Any] | None:
    """Returns the items or fields of a value, or None for a scalar or a set."""
    if isinstance(value, Mapping):
        return value
    if isinstance(value, (list, tuple)):
        return dict(enumerate(value))
    if is_model(type(value)):
        named = {name: getattr(value, name, None) for name in type(value).model_fields}
        return {**named, **(value.__pydantic_extra__ or {}), **(value.__pydantic_private__ or {})}
    if dataclasses.is_dataclass(type(value)):
        return {field.name: getattr(value, field.name, None) for field in dataclasses.fields(value)}
    return None


def find_change(sent: Any, got: Any, forms: list[Form], lenience: Lenience | None, path: str = "") -> str:
    """Returns the first change with its path and remedy, or "". forms are the alternatives of the annotation."""
    if _equal(sent, got):
        return ""
    if lenience and (Any, ()) in forms:
        return lenience.untyped(sent, path)
    before, after = parts(sent), parts(got)
    only_members = lenience is not None and lenience.only_members
    if before is None or after is None or not _same_shape(sent, got):
        if _is_conversion(sent, got, forms, lenience):
            _warn_of_lost_set(sent, got, forms)
            return ""
        if not only_members or _is_wrong_member(sent, got, forms):
            return (f"{path}: " if path else "") + _describe(sent, got, forms)
        if before is None or after is None:
            return ""
    if _is_instance(got):
        forms = [form for form in forms if form[0] is type(got)] or [(type(got), ())]
    if isinstance(sent, Mapping) and len(before) == len(after) and before.keys() != after.keys():
        keys = [form for cls, args in forms for form in alternatives(args[0] if cls in MAPPINGS and args else Any)]
        for key, other in zip(before, after):
            if change := find_change(key, other, keys, lenience, f"{path}/{key} (the key)"):
                return change
        after = dict(zip(before, after.values()))
    for key, item in before.items():
        if lenience and _may_lack(sent, key, after, forms, lenience):
            continue
        if key not in after:
            return f"{path}/{key}: would be lost: add it to the annotation, or leave it out"
        if not _equal(item, after[key]):
            inner = [form for cls, args in forms for form in _forms_of_part(cls, args, key)]
            if change := find_change(item, after[key], inner, lenience, f"{path}/{key}"):
                return change
    return f"{path or '/'}: would gain items: {_REBUILT}" if len(after) > len(before) and not only_members else ""


def find_uncompared(sent: Any, got: Any, path: str = "") -> str:
    """Finds a change that == overlooks, because it is in a dataclass field with compare=False."""
    if isinstance(sent, (set, frozenset)) and isinstance(got, (set, frozenset)):
        arrived = {item: item for item in got}
        return next(filter(None, (find_uncompared(item, arrived.get(item), f"{path}/*") for item in sent)), "")
    if isinstance(sent, Mapping) and isinstance(got, Mapping):
        keys = {key for key in sent if type(key) not in (str, int)}
        if keys and (change := find_uncompared(keys, set(got), path)):
            return change
    after = parts(got) or {}
    declared = getattr(sent, "__dataclass_fields__", {}) if type(sent) is type(got) else {}
    for key, item in (parts(sent) or {}).items():
        if key in declared and not declared[key].compare:
            forms = _forms_of_part(type(sent), (), key)
            if change := find_change(item, after[key], forms, None, f"{path}/{key}"):
                return change
        if type(item) not in (str, int, float) and (change := find_uncompared(item, after.get(key), f"{path}/{key}")):
            return change
    return ""


def find_secret(value: Any, path: str) -> str:
    """Finds a part that even the JSON form lacks."""
    if hasattr(value, "get_secret_value"):
        return f"{path}: {_describe(value, None, [])}"
    shown = {key: item for key, item in (parts(value) or {}).items() if not _hides(value, key)}
    return next(filter(None, (find_secret(item, f"{path}/{key}") for key, item in shown.items())), "")


def _is_wrong_member(sent: Any, got: Any, forms: list[Form]) -> bool:
    """A base class is no wrong member, and neither is the JSON form, such as the str of a UUID."""
    if isinstance(sent, (set, frozenset)) and isinstance(got, (set, frozenset)):
        return len(sent) == len(got)  # _is_conversion has found one among the items
    members = {cls for cls, _ in forms} - {type(None)}
    if len(members) < 2 or type(sent) is type(got):
        return False
    if isinstance(sent, Enum) or (isinstance(sent, Decimal) and isinstance(got, float)):
        return True  # the reader's comparisons would fail
    if {type(sent), type(got)} & {str, int, float}:
        return isinstance(sent, (bytes, bytearray)) or isinstance(got, bytes)  # base64 is another text
    return next((cls for cls in type(sent).__mro__ if cls in members), None) is not type(got)


def _may_lack(sent: Any, key: Any, after: Mapping[Any, Any], forms: list[Form], lenience: Lenience) -> bool:
    if lenience.only_members and key not in after:
        return True
    if isinstance(sent, Mapping):  # a TypedDict names the keys that its reader needs
        return key not in after and any(hasattr(cls, "__total__") for cls, _ in forms)
    return lenience.hides_fields and _hides(sent, key)


def _hides(value: Any, key: Any) -> bool:
    cls = type(value)
    if not is_model(cls):
        return False
    return key in cls.__private_attributes__ or bool(getattr(cls.model_fields.get(key), "exclude", False))


def _equal(sent: Any, got: Any) -> bool:
    if type(sent) is not type(got) and _is_instance(sent) and _is_instance(got):
        return False
    if isinstance(sent, datetime) and isinstance(got, datetime) and sent.isoformat() == got.isoformat():
        return True  # in the hour that occurs twice, times of two zones never compare equal
    with suppress(Exception):  # of a class's own __eq__
        if sent == got:
            return True
    # A private attribute such as a lock equals only itself.
    compare: Any = type(sent).__eq__
    is_opaque = compare is object.__eq__ and not _is_instance(sent) and not isinstance(sent, Enum)
    return is_opaque and type(sent) is type(got)


def _is_instance(value: Any) -> bool:
    return is_model(type(value)) or has_fields(type(value))


def _same_shape(sent: Any, got: Any) -> bool:
    """A tuple may arrive as a list."""
    if _is_instance(sent) or _is_instance(got):
        return type(sent) is type(got)
    return isinstance(sent, Mapping) == isinstance(got, Mapping)


def _is_conversion(sent: Any, got: Any, forms: list[Form], lenience: Lenience | None) -> bool:
    """Reports whether the annotation asks for another type than was sent, such as a class for a dict."""
    if isinstance(sent, _NUMBERS) and isinstance(got, _NUMBERS):
        is_asked = isinstance(got, Decimal) or (lenience is not None and (type(sent), ()) not in forms)
        return is_asked and Decimal(str(sent)) == Decimal(str(got))
    if isinstance(sent, (set, frozenset)) and isinstance(got, (list, tuple, set, frozenset)) and (Any, ()) not in forms:
        inner = [form for cls, args in forms for form in _forms_of_part(cls, args, 0)]
        pairs = zip(sorted(sent, key=_order), sorted(got, key=_order))
        return len(sent) == len(got) and not any(find_change(a, b, inner, lenience) for a, b in pairs)
    if type(sent) is type(got) or isinstance(sent, (bytes, bytearray)) or (_is_instance(sent) and _is_instance(got)):
        return False
    return bool(forms) and not any(_admits(cls, args, sent) for cls, args in forms)


def _warn_of_lost_set(sent: Any, got: Any, forms: list[Form]) -> None:
    """A union may allow the set, and still choose a list. No item is lost, so this is only advice."""
    is_lost = isinstance(sent, (set, frozenset)) and isinstance(got, (list, tuple))
    if is_lost and any(cls in SETS for cls, _ in forms):
        change = f"it would arrive as {type(got).__name__}: annotate only one kind of collection"
        warn("changed-value", "a set in a union: " + change, once=True)


def _order(item: Any) -> Any:
    return order(to_plain(item, True))


def _admits(cls: Any, args: tuple[Any, ...], value: Any) -> bool:
    if cls is Any:
        return True
    if not isinstance(cls, type):
        return any(type(arg) is type(value) for arg in args)  # a Literal
    return isinstance(value, dict if hasattr(cls, "__total__") else cls)


def _forms_of_part(cls: Any, args: tuple[Any, ...], key: Any) -> list[Form]:
    hints: dict[Any, Any] = {}
    if is_model(cls):
        hints = {name: field.annotation for name, field in cls.model_fields.items()}
        if cls.model_config.get("extra") == "allow" and key not in (*hints, *cls.__private_attributes__):
            hints[key] = Any
    elif has_fields(cls):
        members = fields(cls, args) + late_fields(cls, args)
        hints = {i if is_row(cls) else field.name: field.hint for i, field in enumerate(members)}
    elif cls is tuple and args and args[-1] is not ...:
        hints = dict(enumerate(args))
    elif cls is Any or cls in (*MAPPINGS, *SEQUENCES, *SETS):
        hints = {key: args[1 if cls in MAPPINGS else 0] if args else Any}
    return alternatives(hints[key]) if key in hints else []


def _describe(sent: Any, got: Any, forms: list[Form]) -> str:
    name, other = type(sent).__name__, type(got).__name__
    if hasattr(sent, "get_secret_value"):
        return f"{name} would arrive as asterisks: send the secret's name, or get_secret_value() to store it readably"
    if type(sent) is type(got) or got is None or not forms:
        return f"{name} would arrive with another value: {_REBUILT}"
    if (Any, ()) in forms:
        remedy = "annotate it with its type, and define a class at the top of a module"
    elif len(forms) > 1 and not isinstance(sent, type(got)):
        remedy = 'make the union of classes with a field that tells them apart, such as kind: Literal["paid"]'
    else:
        remedy = f"name {name} in the annotation, or convert the value"
    lost = [key for key in parts(sent) or () if key not in (parts(got) or ())] if _is_instance(got) else []
    fields_lost = LOSES + ", ".join(map(str, lost)) if lost and _is_instance(sent) else ""
    return f"{name} would arrive as {other}: {remedy}{fields_lost}"
