"""Takes annotations apart, for from_plain.py and json_schema.py."""

from __future__ import annotations

import dataclasses
import functools
import inspect
import sys
import types
import typing
from collections import abc
from typing import Annotated, Any, NamedTuple, TypeVar, Union, get_args, get_origin

from .late_imports import class_hints
from .loss_warnings import warn_of_reading_unset

if sys.version_info >= (3, 14):
    import annotationlib

UNIONS = (Union, getattr(types, "UnionType", Union))
MAPPINGS = (dict, abc.Mapping, abc.MutableMapping)
SETS = (set, frozenset, abc.Set, abc.MutableSet)
SEQUENCES = (list, tuple, abc.Sequence, abc.MutableSequence, abc.Collection, abc.Iterable)

Form = tuple[Any, tuple[Any, ...]]
"""The class or special form of an annotation, and its arguments."""


class Field(NamedTuple):
    """A field of a dataclass, a TypedDict or a NamedTuple."""

    name: str
    hint: Any
    required: bool


def split(hint: Any) -> Form:
    """Takes an annotation apart. Aliases are resolved."""
    while True:
        origin = get_origin(hint)
        if origin is Annotated or getattr(origin, "_name", "") in ("Final", "Required", "NotRequired", "ReadOnly"):
            hint = get_args(hint)[0]
        elif hasattr(hint, "__supertype__"):  # NewType
            hint = hint.__supertype__
        elif type(origin or hint).__name__ == "TypeAliasType":
            hint = _fill(hint.__value__, dict(zip((origin or hint).__type_params__, get_args(hint))))
        elif hint is object or hint is inspect.Parameter.empty or isinstance(hint, TypeVar):
            return Any, ()
        else:
            return origin or (type(None) if hint is None else hint), get_args(hint)


def alternatives(hint: Any) -> list[Form]:
    """Splits each member of a union, or else the annotation itself."""
    cls, args = split(hint)
    return [form for arg in args for form in alternatives(arg)] if cls in UNIONS else [(cls, args)]


def variadic(hint: Any, by_name: bool) -> Any:
    """Returns the annotation of all *args or **kwargs together."""
    if getattr(get_origin(hint), "_name", "") == "Unpack":
        whole = get_args(hint)[0]
        return Any if type(whole).__name__ == "TypeVarTuple" else whole
    item = Any if type(hint).__name__ in ("ParamSpecArgs", "ParamSpecKwargs") else hint
    return types.GenericAlias(dict, (str, item)) if by_name else types.GenericAlias(tuple, (item, ...))


def name_of(hint: Any) -> str:
    return hint.__name__ if isinstance(hint, type) and not get_origin(hint) else repr(hint).replace("typing.", "")


def scalar_base(cls: Any) -> type | None:
    """Returns str, int or float for a subclass of one, such as a class of ids."""
    return next((base for base in (str, int, float) if isinstance(cls, type) and issubclass(cls, base)), None)


def has_fields(cls: Any) -> bool:
    return isinstance(cls, type) and (dataclasses.is_dataclass(cls) or hasattr(cls, "__total__") or is_row(cls))


def is_row(cls: type) -> bool:
    """Recognizes a NamedTuple, whose JSON form is an array."""
    return issubclass(cls, tuple) and hasattr(cls, "_fields")


@functools.lru_cache(maxsize=1024)
def _annotations(cls: Any) -> dict[str, Any]:
    try:
        names = {**getattr(sys.modules.get(cls.__module__), "__dict__", {}), cls.__name__: cls}
        found = class_hints(cls)
        return {name: _evaluate(hint, names) for name, hint in found.items()}
    except (NameError, TypeError, ImportError) as error:
        raise TypeError(
            f"read the annotations of {cls.__qualname__}: {error}; define or import their classes at the top of a module"
        ) from error


def _filled_annotations(cls: Any, args: tuple[Any, ...]) -> dict[str, Any]:
    given = dict(zip(getattr(cls, "__parameters__", ()), args))
    written = _annotations(cls)
    found = {name: _fill(hint, given) for name, hint in written.items()}
    for base in reversed(vars(cls).get("__orig_bases__", cls.__bases__)):  # a base has its own type variables
        owner = get_origin(base) or base
        if has_fields(owner) and hasattr(owner, "__orig_bases__"):
            inherited = _filled_annotations(owner, tuple(_fill(arg, given) for arg in get_args(base)))
            found.update({name: hint for name, hint in inherited.items() if written[name] == _annotations(owner)[name]})
    return found


def late_fields(cls: Any, args: tuple[Any, ...]) -> list[Field]:
    """Returns the fields of a dataclass that have init=False."""
    late = [f.name for f in dataclasses.fields(cls) if not f.init] if dataclasses.is_dataclass(cls) else []
    return [Field(name, _filled_annotations(cls, args)[name], False) for name in late]


def fields(cls: Any, args: tuple[Any, ...]) -> list[Field]:
    """Returns the fields that make an instance. args fill the type variables of a generic class."""
    found = _filled_annotations(cls, args)
    if dataclasses.is_dataclass(cls):
        none = dataclasses.MISSING
        made = [f for f in dataclasses.fields(cls) if f.init]
        return [Field(f.name, found[f.name], f.default is none and f.default_factory is none) for f in made]
    if is_row(cls):
        return [Field(name, found.get(name, Any), name not in cls._field_defaults) for name in cls._fields]
    return [Field(name, hint, _is_required(cls, name, hint)) for name, hint in found.items()]


def is_constrained(hint: Any) -> bool:
    """Recognizes an Annotated type with a constraint of Pydantic, such as PositiveInt."""
    for item in getattr(hint, "__metadata__", ()):
        is_known = any(cls.__module__.partition(".")[0] in ("pydantic", "annotated_types") for cls in type(item).__mro__)
        if is_known and getattr(item, "metadata", True):  # a Field may have only a description
            return True
    return False


def hints(function: Any) -> dict[str, Any]:
    """Returns the annotations of a function's parameters, and of "return". An unknown name gives Any."""
    validates = hasattr(function, "raw_function")  # pydantic.validate_call wraps it
    function = inspect.unwrap(function)
    while isinstance(function, functools.partial):
        function = inspect.unwrap(function.func)
    if not inspect.isroutine(function):
        function = type(function).__call__
    names = getattr(function, "__globals__", {})
    found = {}
    for name, hint in _written_annotations(function).items():
        single = types.SimpleNamespace(__annotations__={name: hint})
        try:
            found[name] = typing.get_type_hints(single, names)[name]
        except (NameError, TypeError):
            found[name] = Any
            continue
        if name != "return":
            warn_of_reading_unset(function, _parts(found[name]))
        if found[name] is not hint and not validates:
            whole = typing.get_type_hints(single, names, include_extras=True)[name]
            if any(map(is_constrained, _parts(whole))):
                found[name] = whole
    return found


def signature(function: Any) -> inspect.Signature:
    """Is inspect.signature. From Python 3.14 on, that raises for a name that only type checkers import."""
    if sys.version_info >= (3, 14):
        return inspect.signature(function, annotation_format=annotationlib.Format.FORWARDREF)
    return inspect.signature(function)


def _parts(hint: Any) -> list[Any]:
    return [hint, *(part for arg in get_args(hint) for part in _parts(arg))]


def _written_annotations(function: Any) -> dict[str, Any]:
    if sys.version_info >= (3, 14):
        return annotationlib.get_annotations(function, format=annotationlib.Format.FORWARDREF)
    return getattr(function, "__annotations__", {})


def _evaluate(hint: Any, names: dict[str, Any]) -> Any:
    """Before Python 3.11, get_type_hints leaves the string in list["Tree"]."""
    if isinstance(hint, str):
        return typing.get_type_hints(types.SimpleNamespace(__annotations__={"": hint}), names)[""]
    origin, args = get_origin(hint), get_args(hint)
    if sys.version_info >= (3, 11) or origin not in (*UNIONS, *MAPPINGS, *SETS, *SEQUENCES) or not args:
        return hint
    generic: Any = Union if origin in UNIONS else origin
    return generic[tuple(_evaluate(arg, names) for arg in args)]


def _fill(hint: Any, given: dict[Any, Any]) -> Any:
    if isinstance(hint, TypeVar):
        return given.get(hint, Any)
    variables = getattr(hint, "__parameters__", ()) if given and get_origin(hint) else ()
    return hint[tuple(given.get(v, Any) for v in variables)] if variables else hint


def _is_required(cls: Any, name: str, hint: Any) -> bool:
    # __required_keys__ overlooks these marks in annotations that are strings.
    mark = getattr(get_origin(hint), "_name", "")
    return mark == "Required" or (mark != "NotRequired" and name in cls.__required_keys__)
