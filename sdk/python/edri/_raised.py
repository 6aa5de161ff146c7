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

from ._errors import Failure
from ._failure import RECORDED, decode_failure, describe, encode_failure
from ._json import from_json, to_json
from ._transport import logger
from ._turns import TurnLoop
from ._typed import from_plain, hints
from ._values import Message

Classes = tuple[type[Exception], ...]

_MAX_FIELD_CHARACTERS = 64 << 10
_DECLARED = "edri.declared"
_NAMESAKES = "edri.namesakes"
"""The version mark of a run that tells exception classes with one name apart."""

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
            return _rebuild({**error, "details": declared.get("details")}, declared, self.raises, loop)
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
        _with_failure(cast(Any, cls))
    if len({cls.__qualname__ for cls in raises}) < len(set(raises)):
        raise TypeError("raises has two classes with one name, which a history cannot tell apart")
    return tuple(raises)


def as_failure(error: BaseException, raises: Classes) -> Failure:
    """Returns the final failure that records a declared exception."""
    cls: Any = type(error)
    fields = {}
    for name, value in _fields(error):
        if _comes_back(value, _hints(cls).get(name, Any)):
            fields[name] = value
        else:
            remedy = "annotate it, or catch the exception in the step and raise your own class with JSON fields"
            logger.warning("the workflow gets %s without its field %s: %s", cls.__name__, name, remedy)
    encoded = encode_failure(error)
    bases = cls.__mro__[: cls.__mro__.index(Exception)]
    declared = {
        "classes": [base.__name__ for base in bases],
        "paths": [_path(base) for base in bases],
        "listed": [listed.__qualname__ for listed in raises if isinstance(error, listed)],
        "args": list(error.args) if _comes_back(list(error.args), Any) else [describe(error)],
        "fields": fields,
        "details": encoded.get("details"),
    }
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


def _rebuild(error: Message, declared: Message, raises: Classes, loop: TurnLoop) -> Exception:
    """Calls no code of the class, since its constructor may take anything."""
    failure = decode_failure(error)
    cls = _recorded_class(declared, raises, loop)
    if cls is None:
        return failure
    rebuilt = _allocate(cls)
    vars(rebuilt).update(vars(failure), **{RECORDED: failure})
    object.__setattr__(rebuilt, "args", tuple(declared.get("args", ())))
    for name, value in declared.get("fields", {}).items():
        # If the class has changed, ValueError pauses the run.
        object.__setattr__(rebuilt, name, from_plain(value, _hints(cls).get(name, Any)))
    return rebuilt


def _recorded_class(declared: Message, raises: Classes, loop: TurnLoop) -> Any:
    """Returns the most specific class of a failure, or None. A deploy may move a class, so a path only breaks a tie."""
    names = declared.get("classes", ())
    paths = declared.get("paths", ())
    qualified = [path.partition(":")[2] for path in paths]
    listed = [cls for cls in raises if cls.__qualname__ in declared.get("listed", ())]
    named = [found for cls in raises for found in _named(cls, names)]
    by_name = min(named, key=lambda cls: (names.index(cls.__name__), cls.__qualname__ not in qualified), default=None)
    below = [found for cls in listed for found in _qualified(cls, qualified, paths) if _can_be_failure(found)]
    exact = min(below, key=lambda cls: qualified.index(cls.__qualname__), default=None)
    return exact if exact not in (None, by_name) and loop.adopts(_NAMESAKES) else by_name


def _path(cls: type) -> str:
    return f"{cls.__module__}:{cls.__qualname__}"


def _qualified(cls: type, names: Sequence[str], paths: Sequence[str]) -> Iterator[type]:
    """Is like _named for qualified names. Among siblings with one name, it follows the class with a recorded path."""
    if cls.__qualname__ in names:
        yield cls
        below: list[type] = [sub for sub in cls.__subclasses__() if RECORDED not in vars(sub)]
        for sub in below:
            if _path(sub) in paths or sum(other.__qualname__ == sub.__qualname__ for other in below) == 1:
                yield from _qualified(sub, names, paths)


def _can_be_failure(cls: Any) -> bool:
    """An extension's class, such as Pydantic's ValidationError, may allow no subclass or need its own constructor."""
    try:
        _allocate(cls)
    except TypeError:
        return False
    return True


def _allocate(cls: Any) -> Exception:
    builtin: Any = next(base for base in _layouts(cls) if base.__module__ == "builtins")
    return cast(Exception, builtin.__new__(_with_failure(cls)))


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


@functools.cache
def _with_failure(cls: Any) -> Any:
    if issubclass(cls, Failure):
        return cls
    members = {"__module__": cls.__module__, "__str__": lambda self: vars(self)[RECORDED].message, RECORDED: None}
    return type(cls)(cls.__name__, (cls, Failure), members)
