"""Identifies the code that computes a decider's state, so that a load can tell the snapshots of other code.

The digest covers the bytecode of the given functions, and the program's functions, classes and values that they name.
Of a library it has only names. It does not depend on line numbers, addresses or the order of sets.
"""

from __future__ import annotations

import dis
import inspect
import re
import secrets
import sys
import sysconfig
from collections.abc import Iterator, Sequence
from contextlib import suppress
from enum import Enum
from hashlib import sha256
from types import CodeType, FunctionType, MappingProxyType, ModuleType
from typing import Any, get_args, get_origin, get_type_hints

_MAX_DEPTH = 40
_ADDRESS = re.compile(r"0x[0-9a-fA-F]+")
# Methods, properties, partials and decorators keep a function and its arguments in these attributes.
_WRAPPED = ("__wrapped__", "__func__", "__self__", "fget", "fset", "func", "args", "keywords", "dispatcher")
# Stands for the names that code computes when it runs, as in getattr(handlers, "on_" + kind).
_ANY_FUNCTION = "*"


def code_digest(functions: Sequence[Any], classes: Sequence[Any], *more: object) -> str:
    """The packages of the functions and classes count as the program's own, even if they are installed."""
    modules = [getattr(inspect.unwrap(each), "__module__", None) or "" for each in (*functions, *classes)]
    code = _Code({name.partition(".")[0] for name in modules})
    code.waiting.append(("", [functions, classes, more]))
    described = []
    while code.waiting:
        name, value = code.waiting.pop()
        try:
            described.append(f"{name}={code.define(value) if isinstance(value, type) else code.describe(value)}")
        except Exception:  # noqa: BLE001 (an object may raise anything)
            return secrets.token_hex(8)  # the process then trusts only its own snapshots
    return sha256("\n".join(sorted(described)).encode(errors="backslashreplace")).hexdigest()[:16]


class _Code:
    """Classes and global names may refer to each other in cycles. So each is described once, apart from its uses."""

    def __init__(self, packages: set[str]) -> None:
        self.waiting: list[tuple[str, object]] = []
        self._packages = packages
        self._noted: set[tuple[str, int]] = set()

    def describe(self, value: Any, parents: tuple[int, ...] = ()) -> str:
        if value is None or type(value) in (bool, int, float, str, bytes):
            return repr(value)
        if id(value) in parents or len(parents) > _MAX_DEPTH:
            return "..."
        parts = [self.describe(part, (*parents, id(value))) for part in self._parts(value)]
        return f"({','.join(sorted(parts) if isinstance(value, (set, frozenset)) else parts)})"

    def define(self, cls: type) -> str:
        if not self._is_own(cls.__module__):
            return cls.__qualname__
        members = {name: member for name, member in vars(cls).items() if not name.startswith("__") or isinstance(member, FunctionType)}
        annotations = getattr(cls, "__annotations__", {})
        with suppress(Exception):  # an annotation may name a local class
            annotations = get_type_hints(cls, include_extras=True)
        members.pop("_abc_impl", None)
        return self.describe([cls.__bases__, members, annotations, getattr(cls, "model_fields", None)])

    def _parts(self, value: Any) -> list[object]:
        if get_origin(value) is not None:
            return [get_origin(value), *get_args(value)]
        if isinstance(value, type):
            self._note(value.__qualname__, value)
            return [value.__qualname__]
        if isinstance(value, Enum):
            return [type(value), value.name, value.value]
        if isinstance(value, (list, tuple, set, frozenset)):
            return list(value)
        if isinstance(value, (dict, MappingProxyType)):
            return [part for item in value.items() for part in item]
        if isinstance(value, ModuleType):
            return [value.__name__]
        if isinstance(value, CodeType):
            return [value.co_code, value.co_consts, value.co_names, value.co_varnames, getattr(value, "co_exceptiontable", None)]
        if isinstance(value, FunctionType):
            return self._parts_of_function(value)
        if self._is_own(type(value).__module__):
            return [type(value), value.__getstate__() if hasattr(value, "__getstate__") else getattr(value, "__dict__", None)]
        if hasattr(type(value), "__repr_args__"):  # a field of Pydantic, whose default may be a set
            return [type(value), *value.__repr_args__()]
        wrapped = [getattr(value, name) for name in _WRAPPED if inspect.getattr_static(value, name, None) is not None]
        return [type(value), getattr(value, "__name__", None), *wrapped] if wrapped else [_ADDRESS.sub("", repr(value))]

    def _parts_of_function(self, function: FunctionType) -> list[object]:
        if not self._is_own(function.__globals__.get("__name__") or "__main__"):
            return [function.__qualname__, vars(function)]  # a decorator keeps the program's function there
        instructions = list(_instructions(function.__code__))
        attributes = {each.argval for each in instructions if each.opname in ("LOAD_ATTR", "LOAD_METHOD")}
        cells = []
        for cell in function.__closure__ or ():
            with suppress(ValueError):  # it is empty
                cells.append(cell.cell_contents)
        named = {each.argval for each in instructions if each.opname in ("LOAD_GLOBAL", "LOAD_NAME")}
        if "globals" in named:
            named.add(_ANY_FUNCTION)
        if named & {"getattr", "vars"} or "__dict__" in attributes:
            attributes.add(_ANY_FUNCTION)
        self._note_names(function.__globals__, named, attributes)
        return [function.__code__, function.__defaults__, function.__kwdefaults__, cells, vars(function)]

    def _note_names(self, scope: dict[str, Any], names: set[str], attributes: set[str], modules: tuple[str, ...] = ()) -> None:
        for name, value in list(scope.items()):
            if name not in names and not (_ANY_FUNCTION in names and isinstance(value, FunctionType)):
                continue
            self._note(name, value)
            if isinstance(value, ModuleType) and value.__name__ not in modules and self._is_own(value.__name__):
                self._note_names(vars(value), attributes, attributes, (*modules, value.__name__))

    def _note(self, name: str, value: object) -> None:
        if (name, id(value)) not in self._noted:
            self._noted.add((name, id(value)))
            self.waiting.append((name, value))

    def _is_own(self, module: str) -> bool:
        package = module.partition(".")[0]
        file = getattr(sys.modules.get(module), "__file__", None) or ""
        if package == "edri" or package in sys.builtin_module_names:
            return False
        if "site-packages" in file or "dist-packages" in file:
            return package in self._packages
        return not file.startswith(sysconfig.get_path("stdlib"))


def _instructions(code: CodeType) -> Iterator[dis.Instruction]:
    yield from dis.get_instructions(code)
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from _instructions(constant)
