"""Writes a value as JSON. The sender decodes it as its reader will, and compares.

Each function raises Unsendable for a value that JSON cannot hold, or that would arrive changed.
A run with older rules only gets a warning, unless the value would arrive as the wrong member of a union.
Each message has the path and the remedy.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from contextlib import suppress
from functools import partial
from typing import Any

from ..runtime.outside_workflow import outside_workflow
from .constraints import check_sent
from .corrections_stored import corrects, has_earlier_rules, replays_refusals, with_rules
from .encode_fast import SCALARS, write_simple
from .exact_json import ExactFloat, Written, from_json, write
from .from_plain import from_plain
from .loss_warnings import check_repeated_keys, report, warn_about
from .pydantic_unset import keeping_unset, keeps_unset, keeps_unset_by_default, with_all_fields
from .refusals import Ambiguous, Unsendable
from .round_trip import LOSES, Lenience, find_change, find_secret, find_uncompared, parts
from .time_zones import describe_lost_zone, find_lost_zone, has_zone
from .to_plain import is_model, to_plain
from .type_hints import alternatives, name_of

__all__ = ["ExactFloat", "encode_as", "encode_input", "encode_message", "encode_public", "from_json", "to_json"]

_MAX_PATH_PARTS = 20
_TIME = re.compile(r":\d\d:\d\d")


def to_json(value: Any) -> str:
    """Is for an unknown reader, as of an event, a key or a signal. Each instance must come back as its own class."""
    try:
        return write(value, _write_other)
    except (TypeError, ValueError) as error:
        raise _located(error, value, "", _write_checked) from None


def encode_as(value: Any, hint: Any, what: str, *, is_public: bool = False, must_fit: bool = True) -> Written:
    """Is for a reader with this annotation.

    is_public: any program may read the value, so its JSON form needs no warning.
    must_fit:  if false, a value that the reader will refuse is sent.
    """
    if keeps_unset() is None and keeps_unset_by_default():  # a workflow's guard slows the second call
        return keeping_unset(partial(encode_as, is_public=is_public, must_fit=must_fit), value, hint, what)
    is_exact = False
    try:
        if type(value) in SCALARS and (hint is Any or hint is type(value)):
            return Written(write(value))
        if text := write_simple(value, hint):
            return Written(text)
        try:
            text = write(value)
        except TypeError:
            if hint is Any:
                raise
            # Only the annotation brings bytes and keys of other types back.
            text = write(to_plain(value, True))
            is_exact = True
    except (TypeError, ValueError, RecursionError) as error:
        raise _located(error, value, what, write if hint is Any else _write_annotated) from None
    trial = partial(_try_reading, value, text, hint, must_fit or is_exact)
    lenience = _PUBLIC if is_public and not is_exact else None
    if change := outside_workflow(with_rules, False, trial, lenience):
        if is_exact:
            refusal = outside_workflow(trial, None)
        else:
            refusal = outside_workflow(_refusal_of, trial, is_public, has_earlier_rules(), replays_refusals())
        if refusal and corrects():
            raise Unsendable(f"{what}: {refusal.partition(LOSES)[0]}")  # a history may have this text
        report(what, change)
        report(what, outside_workflow(trial, _HIDING if is_public else _JSON_FORM))  # an older run may lose more
    if _TIME.search(text) and (change := outside_workflow(_try_zones, value, text, hint)):
        report(what, change)
    return Written(text)


def encode_public(value: Any, hint: Any, what: str) -> Written:
    """Is for a value that any program may read, with this annotation or with none."""
    return encode_as(value, hint, what, is_public=True, must_fit=False)


def _refusal_of(trial: Callable[[Lenience | None], str], is_public: bool, is_earlier: bool, as_recorded: bool) -> str:
    """Returns why a changed value is refused, or "". as_recorded: lost data is refused too, as earlier in the run."""
    if as_recorded:
        lenience = _HIDING if is_public else _JSON_FORM
    else:
        lenience = _PUBLIC_MEMBERS if is_public else _MEMBERS
    refusal = with_rules(False, trial, lenience)
    if refusal and is_earlier and with_rules(True, trial, lenience) in ("", refusal):
        return ""  # such a run goes on as it began, unless its reader would guess a wrong member
    return refusal


def encode_input(workflow: Any, value: Any) -> Written:
    """Is for a run's input. The annotation is unknown if the workflow is given by its name."""
    code = getattr(workflow, "_code", None)
    if code is None or not code.signature.parameters:
        return encode_message(value)
    what = "input of workflow " + workflow.name
    text = keeping_unset(encode_as, value, code.input_type, what)
    if value is None:
        code.check_missing_input(what)
    check_sent(text, code.input_type, what)
    return text


def encode_message(value: Any) -> Written:
    """Is for the input of a signal, a query or an update."""
    return Written(keeping_unset(to_json, value))


def _write_checked(value: Any) -> str:
    return write(value, _write_other)


def _write_other(value: Any) -> str:
    if keeps_unset_by_default():
        return keeping_unset(_write_other, value)
    cls = type(value)
    if hasattr(cls, "__dataclass_fields__") or is_model(cls):
        return write_simple(value, cls) or encode_public(value, cls, cls.__name__)
    if has_zone(value):  # its reader may want only the instant, so it is no error
        warn_about("changed-value", "a value without an annotation", describe_lost_zone(value))
    if isinstance(value, Mapping):
        check_repeated_keys(value)
        return write(dict(value), _write_other)
    return write(to_plain(value))


def _write_annotated(value: Any) -> str:
    return write(to_plain(value, True))


def _try_reading(value: Any, text: str, hint: Any, must_fit: bool, lenience: Lenience | None, path: str = "") -> str:
    """Returns why the value does not come back, or ""."""
    try:
        got = from_plain(from_json(text), hint)
    except Ambiguous as error:
        error.path = path + error.path
        return str(error)
    except (TypeError, ValueError) as error:
        if lenience in (_PUBLIC, _HIDING, _PUBLIC_MEMBERS) and isinstance(error, TypeError):
            return ""  # such as a Protocol: readers can only take the JSON
        return f"{error}; change the value or its annotation {name_of(hint)}" if must_fit else ""
    except Exception:  # noqa: BLE001 - a constructor that works only at its reader, as with flow.now()
        return ""
    change = find_change(value, got, alternatives(hint), lenience, path)
    if not change:  # the class itself calls the values equal, so it is no error
        with suppress(Exception):  # an annotation that only Pydantic understands
            warn_about("changed-value", type(value).__name__, find_uncompared(value, got, path))
    return change


def _try_zones(value: Any, text: str, hint: Any) -> str:
    try:
        return find_lost_zone(value, from_plain(from_json(text), type(value) if hint is Any else hint))
    except Exception:  # noqa: BLE001 - _try_reading has judged it
        return ""


def _public(hides_fields: bool = False, only_members: bool = False) -> Lenience:
    """Returns a lenience that tries each instance in a part without an annotation as its own class."""

    def find(value: Any, path: str) -> str:
        cls = type(value)
        if hasattr(cls, "__dataclass_fields__") or is_model(cls):
            if write_simple(value, cls):
                return ""
            return _try_reading(value, with_all_fields(write, value), cls, False, lenience, path)
        return next(filter(None, (find(item, f"{path}/{key}") for key, item in (parts(value) or {}).items())), "")

    lenience = Lenience(find, hides_fields, only_members)
    return lenience


_PUBLIC = _public()
_HIDING = _public(hides_fields=True)
_PUBLIC_MEMBERS = _public(hides_fields=True, only_members=True)
_JSON_FORM = Lenience(find_secret)
_MEMBERS = Lenience(lambda value, path: "", hides_fields=True, only_members=True)


def _located(error: Exception, value: Any, what: str, attempt: Callable[[Any], object]) -> Unsendable:
    """Adds the path of the innermost part that cannot be written."""
    path = ""
    for _ in range(_MAX_PATH_PARTS):
        if not isinstance(value, (Mapping, list, tuple)):
            if isinstance(error, Unsendable):  # it has the path inside its class
                break
            attempt = _write_annotated
        for key, item in (parts(value) or {}).items():
            try:
                attempt(item)
            except (TypeError, ValueError, RecursionError) as inner:
                error = inner
                path += f"/{key}"
                value = item
                break
        else:
            break
    return Unsendable(": ".join(filter(None, (what, path, str(error)))))
