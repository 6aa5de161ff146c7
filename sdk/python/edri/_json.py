"""Writes a value as JSON only if it comes back: the sender decodes it as its reader will, and compares.

Each function raises Unsendable, with the path and the remedy.
"""

from __future__ import annotations

import logging
import os
from collections.abc import Callable, Mapping
from functools import partial
from typing import Any

from ._changes import Lenience, find_change, find_secret, parts
from ._corrections import corrects, has_earlier_rules, outside_workflow, with_rules
from ._hints import alternatives, name_of
from ._mismatch import Ambiguous, Unsendable
from ._plain import is_model, to_plain
from ._simple import SCALARS, write_simple
from ._text import ExactFloat, Written, from_json, write
from ._typed import from_plain

__all__ = ["ExactFloat", "encode_as", "encode_input", "encode_public", "from_json", "to_json"]

_MAX_PATH_PARTS = 20

_warned: set[str] = set()  # names of steps, parameters and classes, so the program bounds it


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
    if is_exact:
        change = outside_workflow(trial, None)
    else:
        change = outside_workflow(_refusal_of, trial, what, is_public, has_earlier_rules())
    if change and corrects():
        raise Unsendable(f"{what}: {change}")
    return Written(text)


def encode_public(value: Any, hint: Any, what: str) -> Written:
    """Is for a value that any program may read, with this annotation or with none."""
    return encode_as(value, hint, what, is_public=True, must_fit=False)


def _refusal_of(trial: Callable[[Lenience | None], str], what: str, is_public: bool, is_earlier: bool) -> str:
    """Returns why a value is refused, or "". It warns of a change that it lets pass."""
    lenience = _HIDING if is_public else _JSON_FORM
    change = with_rules(False, trial, _PUBLIC if is_public else None)
    if not change or os.environ.get("EDRI_STRICT_VALUES") == "1":
        return change
    refusal = with_rules(False, trial, lenience)
    if refusal and is_earlier and with_rules(True, trial, lenience) in ("", refusal):
        refusal = ""  # such a run goes on as it began, unless its reader would guess a wrong member
    if not refusal and what not in _warned:
        _warned.add(what)
        logging.getLogger("edri").warning("%s: %s", what, change)
    return refusal


def encode_input(workflow: Any, value: Any) -> Written:
    """Is for a run's input. The annotation is unknown if the workflow is given by its name."""
    code = getattr(workflow, "_code", None)
    if code is None or not code.signature.parameters:
        return Written(to_json(value))
    return encode_as(value, code.input_type, "input of workflow " + workflow.name)


def _write_checked(value: Any) -> str:
    return write(value, _write_other)


def _write_other(value: Any) -> str:
    cls = type(value)
    if hasattr(cls, "__dataclass_fields__") or is_model(cls):
        return write_simple(value, cls) or encode_public(value, cls, cls.__name__)
    return write(dict(value), _write_other) if isinstance(value, Mapping) else write(to_plain(value))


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
        if lenience in (_PUBLIC, _HIDING) and isinstance(error, TypeError):  # such as a Protocol: readers can only take the JSON
            return ""
        return f"{error}; change the value or its annotation {name_of(hint)}" if must_fit else ""
    except Exception:  # noqa: BLE001 - a constructor that works only at its reader, as with flow.now()
        return ""
    return find_change(value, got, alternatives(hint), lenience, path)


def _change_of_classes(value: Any, path: str, hides: bool = False) -> str:
    """Tries the instances in a part that has no annotation."""
    cls = type(value)
    if hasattr(cls, "__dataclass_fields__") or is_model(cls):
        lenience = _HIDING if hides else _PUBLIC
        return "" if write_simple(value, cls) else _try_reading(value, write(value), cls, False, lenience, path)
    changes = (_change_of_classes(item, f"{path}/{key}", hides) for key, item in (parts(value) or {}).items())
    return next(filter(None, changes), "")


_PUBLIC = Lenience(_change_of_classes)
_HIDING = Lenience(partial(_change_of_classes, hides=True), hides_fields=True)
_JSON_FORM = Lenience(find_secret)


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
