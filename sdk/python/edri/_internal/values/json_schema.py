"""The JSON Schema of an annotation. It accepts the JSON that from_plain.py takes."""

from __future__ import annotations

import re
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from enum import Enum, Flag
from typing import Any, Literal
from uuid import UUID

from .to_plain import is_model, to_plain
from .type_hints import MAPPINGS, SEQUENCES, SETS, UNIONS, Field, fields, has_fields, is_row, scalar_base, split

Schema = dict[str, Any]

# The nodes do not check a format, so these types have a pattern too.
_DATE = r"^\d{4}-\d\d-\d\d"
_SCALARS: dict[Any, Schema] = {
    Any: {},
    type(None): {"type": "null"},
    bool: {"type": "boolean"},
    str: {"type": "string"},
    int: {"type": "integer"},
    float: {"type": "number"},
    Decimal: {"type": ["string", "number"], "pattern": r"^[-+]?(\d+\.?\d*|\.\d+)([eE][-+]?\d+)?$"},
    bytes: {"type": "string", "contentEncoding": "base64"},
    UUID: {"type": "string", "format": "uuid", "pattern": "^[0-9a-fA-F-]{36}$"},
    datetime: {"type": "string", "format": "date-time", "pattern": _DATE + r"[Tt ]\d\d:\d\d"},
    date: {"type": "string", "format": "date", "pattern": _DATE + "$"},
    time: {"type": "string", "format": "time", "pattern": r"^\d\d:\d\d"},
    timedelta: {"type": "number"},
}


def json_schema(cls: Any) -> Schema:
    """Returns the JSON Schema (2020-12) of a dataclass, a Pydantic model or another annotation."""
    builder = _Builder()
    schema = builder.build(cls)
    return {**schema, "$defs": builder.defined} if builder.defined else schema


class _Builder:
    """A class stands in place, unless it contains itself."""

    def __init__(self) -> None:
        self.defined: Schema = {}
        self._open: dict[Any, bool] = {}  # the classes that are being built, and whether they recur

    def build(self, hint: Any) -> Schema:
        cls, args = split(hint)
        if cls in _SCALARS:
            return dict(_SCALARS[cls])
        if cls in UNIONS:
            return {"anyOf": [self.build(choice) for choice in args]}
        if cls is Literal:
            return {"enum": to_plain(args, True)}
        if cls is tuple and args and args[-1] is not ...:
            return self._row([Field("", arg, True) for arg in args])
        if cls in SEQUENCES or cls in SETS:
            return {"type": "array", "items": self.build(args[0] if args else Any)}
        if cls in MAPPINGS:
            return {"type": "object", "additionalProperties": self.build(args[1] if args else Any)}
        if is_model(cls):
            schema: Schema = _without_lookaround(cls.model_json_schema())
            self.defined.update(schema.pop("$defs", {}))
            return schema
        if isinstance(cls, type) and issubclass(cls, Enum):
            return {"type": "integer"} if issubclass(cls, Flag) else {"enum": to_plain(list(cls), True)}
        if has_fields(cls):
            return self._class(cls, args)
        if base := scalar_base(cls):
            return dict(_SCALARS[base])
        raise TypeError(f"JSON has no form for {hint!r}: use a dataclass, a Pydantic model or a plain type")

    def _class(self, cls: type, args: tuple[Any, ...]) -> Schema:
        key, reference = (cls, args), {"$ref": "#/$defs/" + cls.__name__}
        if key in self._open:
            self._open[key] = True
            return reference
        self._open[key] = False
        members = fields(cls, args)
        schema = self._row(members) if is_row(cls) else self._object(members)
        if not self._open.pop(key):
            return schema
        self.defined[cls.__name__] = schema
        return reference

    def _object(self, members: list[Field]) -> Schema:
        properties = {field.name: self.build(field.hint) for field in members}
        return {"type": "object", "properties": properties, "required": [f.name for f in members if f.required]}

    def _row(self, columns: list[Field]) -> Schema:
        items, least = [self.build(column.hint) for column in columns], sum(column.required for column in columns)
        return {"type": "array", "prefixItems": items, "minItems": least, "maxItems": len(columns)}


def _without_lookaround(node: Any) -> Any:
    """Drops the patterns that the nodes refuse. Pydantic writes such a pattern for each Decimal."""
    if isinstance(node, list):
        return [_without_lookaround(item) for item in node]
    if not isinstance(node, dict):
        return node
    refused = isinstance(node.get("pattern"), str) and re.search(r"\(\?<?[=!]", node["pattern"])
    return {name: _without_lookaround(item) for name, item in node.items() if not (refused and name == "pattern")}
