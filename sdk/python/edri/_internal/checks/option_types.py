"""The rule of each annotation that a public call has. tests/flow/test_options.py fails if one is missing.

Annotations are looked up as text, since Python 3.9 cannot evaluate them.
"""

from __future__ import annotations

import os
import re
import ssl
from enum import Enum
from typing import Any

from .rules import (
    Refused,
    Rule,
    anything,
    choice,
    compared,
    doubt,
    flag,
    having,
    integer,
    is_record,
    list_of,
    mapping_of,
    moment,
    number,
    one_of,
    refusal,
    seconds,
    such_that,
    text,
    url_text,
)

_READS = {"read", "follow", "read_batches", "follow_batches"}


def rule_of(call: str, option: str, annotation: str) -> Rule:
    """The annotation comes without its "| None"."""
    if rule := _BY_OPTION.get(f"{call}: {option}") or _BY_OPTION.get(f"{option}: {annotation}"):
        return rule
    if annotation == "str" and call in _READS:
        return url_text
    if re.fullmatch(r"Literal\[[^]]*\]", annotation):
        return choice(*re.findall(r"'(\w+)'", annotation))
    return _function if annotation.startswith("Callable[") else _BY_ANNOTATION.get(annotation, anything)


def _workflow(value: Any, name: str) -> Any:
    if isinstance(value, Enum) and not isinstance(value, str):
        if value.name != value.value:
            doubt(refusal(value, name, "its name counts and not its value, so pass one of the two"))
        return value.name
    is_named = hasattr(value, "name") and not isinstance(value, os.PathLike)
    return value if is_named else one_of("pass a workflow or its name", text)(value, name)


def _delay(value: Any, name: str) -> Any:
    """Without a delay, the backoff applies."""
    try:
        return seconds(value, name)
    except Refused as error:
        doubt(error)
        return None


def _signal(value: Any, name: str) -> Any:
    if not isinstance(value, (tuple, list)) or len(value) != 2:
        raise refusal(value, name, "pass a pair of a name and an input")
    return text(value[0], "the name in " + name), value[1]


def _attribute(value: Any, name: str) -> Any:
    """An integer of CloudEvents has 32 bits."""
    if isinstance(value, (str, bool)):
        return value
    if value is None:
        return _text_attribute(value, name)
    digits = text(value, name)
    return int(digits) if isinstance(value, (int, float)) and -(2**31) <= value < 2**31 else digits


def _text_attribute(value: Any, name: str) -> Any:
    if value is None:
        doubt(refusal(value, name, "pass a value, or leave it out"))
        return None
    return text(value, name)


def _dialect(value: Any, name: str) -> Any:
    raise refusal(value, name, 'pass only exact, prefix, suffix, all, any or not, as in {"exact": {"subject": "a"}}')


def _filter(value: Any, name: str) -> Any:
    rules = {"exact": _match, "prefix": _match, "suffix": _match, "not": _filter}
    return mapping_of(_dialect, {**rules, "all": list_of(_filter), "any": list_of(_filter)})(value, name)


def _is_blob_data(value: Any) -> bool:
    """A str could be a text or a path."""
    is_source = any(hasattr(value, name) for name in ("__fspath__", "read", "__iter__", "__aiter__"))
    return isinstance(value, memoryview) or (is_source and not isinstance(value, str) and not hasattr(value, "keys"))


def _instance(*classes: type, remedy: str = "") -> Rule:
    return such_that(lambda value: isinstance(value, classes), remedy)


_match = mapping_of(compared)
_function = such_that(callable, "pass a function, without calling it")
_class = _instance(type, remedy="pass a class")
_type = one_of("pass a name or a class", text, _class)
_run = one_of("pass a Run or its id", having("number"), text)
_expected = one_of('pass a revision as an int, or "exists"', integer, choice("exists"))
_stop = having("is_set", "pass an Event of threading or asyncio")
_server = one_of("pass a URL as a str", _instance(str), having("address"))
# A decorator without parentheses gets the function, and explains that itself.
_decorator_name = one_of("pass a str", text, _function)

_BY_ANNOTATION: dict[str, Rule] = {
    "str": text,
    "int": integer,
    "float": seconds,
    "bool": flag,
    "datetime": moment,
    "Sequence[str]": list_of(text),
    "str | Sequence[str]": list_of(text),
    "Sequence[float]": list_of(seconds),
    "Sequence[type]": list_of(_class),
    "Sequence[type[Exception]]": list_of(_class),
    "Sequence[str | type[Exception]]": list_of(_type),
    "Mapping[str, Any]": mapping_of(anything),
    "Mapping[str, str]": mapping_of(_text_attribute),
    "Mapping[str, Attribute]": mapping_of(_attribute, {"subject": _text_attribute}),
    "Mapping[str, _AttributeType]": mapping_of(
        one_of("pass str, int, float, bool or datetime", _class, choice("string", "number", "bool", "time"))
    ),
    "Mapping[Step[..., Any], Callable[..., Any]]": such_that(
        lambda steps: hasattr(steps, "items") and all(callable(a) and callable(b) for a, b in steps.items()),
        "pass a dict from steps to functions",
    ),
    "tuple[str, Any]": _signal,
    "Types": list_of(_type),
    "str | type[Any]": _type,
    "Expected": _expected,
    "int | Literal['exists']": _expected,
    "Literal['first', 'now'] | int | datetime": one_of(
        'pass "first", "now", a position, or a datetime with a time zone', choice("first", "now"), integer, moment
    ),
    "Reuse": choice("always", "if_failed", "never"),
    "Conflict": choice("fail", "use", "terminate"),
    "Run | str": _run,
    "Run[Result] | str": _run,
    "Run[Out]": having("id", "pass the Run that start has returned"),
    "Run[Any]": having("number", "pass an edri.Run"),
    "str | Named": _workflow,
    "Workflow[In, T] | str": _workflow,
    "AnyEvent": such_that(is_record, "that is no event type, so pass an edri.Event, a dataclass or a Pydantic model"),
    "App": having("workflow", "pass an edri.App"),
    "Delivery": having("event", "pass the handler's Delivery"),
    "Recorded": having("source", "pass an event that was read or delivered"),
    "Failure": having("details", "pass an edri.Failure"),
    "Handler": _function,
    "M": _function,
    "Queue": having("at_once", "pass the result of app.queue(name, ...)"),
    "RetryPolicy": having("attempts", "pass an edri.RetryPolicy"),
    "Target": having("push", "pass an edri.Target"),
    "Upload | Mapping[str, Any]": such_that(
        lambda file: hasattr(file, "sha256") or (hasattr(file, "keys") and "sha256" in file), "pass a file of the request"
    ),
    "Blob | str": one_of(
        "pass an edri.Blob or its id", such_that(lambda blob: hasattr(blob, "keys") and "id" in blob, ""), having("id"), text
    ),
    "BlobData": such_that(_is_blob_data, "pass bytes such as text.encode(), a pathlib.Path, a binary file, or an iterable of bytes"),
    "TLS": _instance(str, os.PathLike, ssl.SSLContext, remedy="pass a folder or an SSLContext"),
    "Token": one_of("pass a str, or a function that returns one", _instance(str), _function),
    "threading.Event": _stop,
    "asyncio.Event | threading.Event": _stop,
}

# By "CALL: OPTION" or "OPTION: ANNOTATION".
_BY_OPTION: dict[str, Rule] = {
    "next_event: match": _match,
    "filter: Mapping[str, Any]": _filter,
    "start: workflow": _workflow,
    "first: futures": having("done", "pass each future as an argument of its own"),
    "Retry: delay": _delay,
    "RetryPolicy: factor": number,
    "RetryPolicy: jitter": number,
    "servers: str | Sequence[str]": one_of("pass URLs as a str or a list", _server, list_of(_server)),
    "step: name": _decorator_name,
    "workflow: name": _decorator_name,
    "event: name": _decorator_name,
    "handler: subscription": _decorator_name,
    "tunnel: subscription": _decorator_name,
}
