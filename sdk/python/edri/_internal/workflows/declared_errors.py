"""The exceptions that workflow code gets for failed work: declared classes and timeouts. Each is a Failure too.

A step records a declared exception with its classes and fields in the failure's details. So the history decides
what a replay catches, and a later declaration does not change a recorded failure.
"""

from __future__ import annotations

import asyncio
import functools
from collections.abc import Iterator, Sequence
from contextlib import suppress
from types import MemberDescriptorType
from typing import Any, NamedTuple, cast, get_type_hints

from ..._errors import Failure
from ..._values import Message
from ..operations.failures import RECORDED, decode_failure, describe, encode_failure
from ..values.encode import from_json, to_json
from ..values.from_plain import from_plain, hints
from ..values.refusals import Unsendable, refuse
from .turns import TurnLoop

Classes = tuple[type[Exception], ...]

_MAX_FIELD_CHARACTERS = 64 << 10
_DECLARED = "edri.declared"
_REMEDY = "catch the exception in the step, and raise your own class with a unique name and JSON fields"

# By the host's message.
_OPTIONS = {
    "start_to_close": "timeout",
    "schedule_to_close": "total_timeout",
    "schedule_to_start": "slot_timeout",
    "heartbeat": "heartbeat",
    "request": "timeout",
    "the run took longer than it may": "timeout",
}


class Timeout(Failure, *dict.fromkeys([TimeoutError, asyncio.TimeoutError])):  # type: ignore[misc]
    """A step, a child or a request took too long. It is a TimeoutError.

    message describes the error, and details is a JSON value with more information. A final failure is not retried.
    """

    option = ""
    """The option that set the limit, such as "total_timeout"."""

    def __init__(self, type: str, message: str = "", details: Any = None, final: bool = False) -> None:
        super().__init__(type, message, details, final)
        self.args = type, message, details, final  # OSError drops some


class Origin(NamedTuple):
    """The work whose failure reaches the code."""

    name: str = "the work"
    raises: Classes = ()

    def exception(self, error: Message, loop: TurnLoop) -> Exception:
        details = error["details"] if isinstance(error.get("details"), dict) else {}
        if isinstance(declared := details.get(_DECLARED), dict):
            return _rebuild({**error, "details": declared.get("details")}, declared, self.raises)
        if error["type"] != "edri.timeout" or not loop.adopts("edri.timeouts"):  # older runs took another except
            return decode_failure(error)
        message = error.get("message", "")
        option = _OPTIONS.get(str(details.get("timeout", message)), "")
        if message in _OPTIONS:  # else it has happened inside a child
            message = f"{self.name} exceeded its option {option}"
        timeout = Timeout(error["type"], message, error.get("details"), error.get("final", False))
        timeout.option = option
        return timeout


UNNAMED = Origin()


def checked_classes(raises: Sequence[type[Exception]]) -> Classes:
    """Raises TypeError for classes that cannot travel."""
    if isinstance(raises, (str, type)):
        raise TypeError("raises must be a list of exception classes")
    for cls in raises:
        if not (isinstance(cls, type) and issubclass(cls, Exception)) or cls in (Exception, Failure):
            raise TypeError(f"raises has {cls!r}: list specific exception classes")
        _with_failure(cast(Any, cls), ())
    if len({cls.__name__ for cls in raises}) < len(set(raises)):
        raise TypeError("raises has two classes with one name, which a history cannot tell apart")
    return tuple(raises)


def as_failure(error: BaseException, raises: Classes) -> Failure:
    """Returns the final failure that records a declared exception. Raises Unsendable if it would arrive changed."""
    cls: Any = type(error)
    fields = {}
    lost = []
    for name, value in _fields(error):
        if _comes_back(value, _hints(cls).get(name, Any)):
            fields[name] = value
        else:
            lost.append(name)
    encoded = encode_failure(error)
    names = [base.__name__ for base in cls.__mro__[: cls.__mro__.index(Exception)]]
    arrives = _class_named(names, raises)
    if arrives not in (None, cls) and RECORDED not in vars(cls):
        raise Unsendable(f"the workflow would get {arrives.__qualname__}, because two classes share a name: {_REMEDY}")
    declared = {
        "classes": names,
        "args": list(error.args) if _comes_back(list(error.args), Any) else [describe(error)],
        "fields": fields,
        "details": encoded.get("details"),
    }
    if lost:
        declared["lost"] = lost
    return Failure(encoded["type"], encoded["message"], {_DECLARED: declared}, final=True)


def _fields(error: BaseException) -> Iterator[tuple[str, Any]]:
    recorded = ("type", "message", "details", "final") if isinstance(error, Failure) else ()
    yield from ((name, value) for name, value in vars(error).items() if name not in recorded)
    for cls in type(error).__mro__:
        for name, member in vars(cls).items():  # slots, and such as errno
            if isinstance(member, MemberDescriptorType) and not name.startswith("__") and hasattr(error, name):
                yield name, getattr(error, name)


def _comes_back(value: Any, hint: Any) -> bool:
    try:
        text = to_json(value)
        back = from_plain(from_json(text), hint)
        return len(text) <= _MAX_FIELD_CHARACTERS and back == value and (hint is not Any or type(back) is type(value))
    except Exception:  # noqa: BLE001 (a field may be anything, such as a socket)
        return False


@functools.cache
def _hints(cls: Any) -> dict[str, Any]:
    found: dict[str, Any] = {}
    for base in reversed(cls.__mro__):
        found.update(hints(base.__init__))
    with suppress(NameError, TypeError):  # a library may import its annotations only for type checkers
        found.update(get_type_hints(cls))
    return found


def _rebuild(error: Message, declared: Message, raises: Classes) -> Exception:
    """Calls no code of the class, since its constructor may take anything."""
    failure = decode_failure(error)
    cls = _class_named(declared.get("classes", ()), raises)
    if cls is None:
        return failure
    lost = tuple(declared.get("lost", ()))
    builtin: Any = next(base for base in _layouts(cls) if base.__module__ == "builtins")
    try:
        rebuilt: Exception = builtin.__new__(_with_failure(cls, lost))
    except TypeError:
        refuse(f"the SDK cannot rebuild {cls.__qualname__}, so the workflow cannot catch it by class: {_REMEDY}")
        raise
    vars(rebuilt).update(vars(failure), **{RECORDED: failure})
    if "details" in lost:
        del vars(rebuilt)["details"]  # the Failure's details would pass for the field
    object.__setattr__(rebuilt, "args", tuple(declared.get("args", ())))
    for name, value in declared.get("fields", {}).items():
        # If the class has changed, ValueError pauses the run.
        object.__setattr__(rebuilt, name, from_plain(value, _hints(cls).get(name, Any)))
    return rebuilt


def _class_named(names: Sequence[str], raises: Classes) -> Any:
    """Returns the most specific declared class with one of these names, or None."""
    known = [found for cls in raises for found in _named(cls, names)]
    return min(known, key=lambda cls: names.index(cls.__name__), default=None)


def _named(cls: type[Exception], names: Sequence[str]) -> Iterator[type[Exception]]:
    """Yields a class and its subclasses, as far as they have these names and no sibling has the same."""
    if cls.__name__ in names:
        yield cls
        below = [sub for sub in cls.__subclasses__() if RECORDED not in vars(sub)]
        for sub in below:
            if sum(other.__name__ == sub.__name__ for other in below) == 1:
                yield from _named(sub, names)


def _layouts(cls: type | None) -> Iterator[type]:
    while cls:
        yield cls
        cls = cls.__base__


class _LostField:
    """Pauses the run if its code reads a field that the history could not store. Most code never reads such a field."""

    def __init__(self, name: str) -> None:
        self._name = name

    def __get__(self, error: object, cls: type) -> Any:
        if error is None:
            return self
        message = (
            f"the step's error {cls.__name__} has lost its field {self._name}: do not read the field; "
            "or annotate it, keep its JSON within 64 KiB, and reset the run"
        )
        refuse(message)
        raise Unsendable(message)  # also in a replay; getattr with a default would hide an AttributeError


@functools.cache
def _with_failure(cls: Any, lost: tuple[str, ...]) -> Any:
    members: dict[str, Any] = {"__module__": cls.__module__, RECORDED: None, **{name: _LostField(name) for name in lost}}
    if issubclass(cls, Failure):
        return type(cls)(cls.__name__, (cls,), members) if lost else cls
    members["__str__"] = lambda self: vars(self)[RECORDED].message
    return type(cls)(cls.__name__, (cls, Failure), members)
