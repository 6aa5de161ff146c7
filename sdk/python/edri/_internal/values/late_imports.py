"""A field's annotation may have a name that its module imports only under TYPE_CHECKING.

Without its class, a Decimal would arrive as a str. So that one import is made when the annotation is first needed.
"""

from __future__ import annotations

import ast
import inspect
import re
import sys
import typing
from types import ModuleType
from typing import Any


def class_hints(cls: type) -> dict[str, Any]:
    """Is typing.get_type_hints. It leaves the names of the modules as they are."""
    names: dict[str, Any] = {cls.__name__: cls}
    modules = [sys.modules[base.__module__] for base in cls.__mro__ if base.__module__ in sys.modules]
    while True:
        try:
            return _hints_with(cls, names)
        except NameError as error:
            missing = re.match(r"name '(\w+)'", str(error))
            if not missing or missing[1] in names:
                raise
            meanings = [value for module in dict.fromkeys(modules) for value in _meanings(module, missing[1])]
            if not meanings or any(value is not meanings[0] for value in meanings):
                raise
            names[missing[1]] = meanings[0]


def _hints_with(cls: type, names: dict[str, Any]) -> dict[str, Any]:
    if sys.version_info >= (3, 14) and len(names) > 1:  # an annotation without quotes ignores localns
        import annotationlib

        found = {}
        for base in reversed(cls.__mro__):
            written = annotationlib.get_annotations(base, format=annotationlib.Format.STRING)
            quoted = type(base.__name__, (), {"__annotations__": written, "__module__": base.__module__})
            found.update(typing.get_type_hints(quoted, localns=names, include_extras=True))
        return found
    return typing.get_type_hints(cls, localns=names, include_extras=True)


def _meanings(module: ModuleType, name: str) -> list[object]:
    """Returns the value of a name in a module, as a type checker sees it."""
    if name in vars(module):
        return [vars(module)[name]]
    try:
        statements = ast.parse(inspect.getsource(module)).body
    except (OSError, TypeError):  # it has no source
        return []
    blocks = [s.body for s in statements if isinstance(s, ast.If) and ast.unparse(s.test).endswith("TYPE_CHECKING")]
    scope: dict[str, object] = {"__name__": module.__name__, "__package__": module.__package__}
    for line in (s for block in blocks for s in block if isinstance(s, (ast.Import, ast.ImportFrom))):
        line.names = [alias for alias in line.names if (alias.asname or alias.name.partition(".")[0]) == name]
        if line.names:
            exec(ast.unparse(line), scope)  # noqa: S102 (the program's own import)
    return [scope[name]] if name in scope else []
