"""Converts the arguments of public calls to their annotated types, or refuses them at the caller's line.

So the code behind a checked call may rely on its annotations. option_types.py has the rule of each annotation.
A checked method runs in the scope of its client or App.
"""

from __future__ import annotations

import functools
import inspect
import math
from collections.abc import Callable, Mapping
from types import FrameType, FunctionType
from typing import Any, TypeVar, cast

from ..runtime.interpreter import first_argument, frame_at, module_of
from ..values.corrections_stored import corrects, replays_refusals
from ..values.refusals import refuse
from ..warnings.scope import Within, current_scope
from .option_types import rule_of
from .rules import Refused, anything, doubt, is_matcher, is_mock, refusal

F = TypeVar("F", bound=Callable[..., Any])

_REQUIRED = inspect.Parameter.empty
# The type that needs no rule, by annotation.
_EXACT = {"str": str, "int": int, "bool": bool, "float": int, "Run | str": str, "str | Named": str, "Expected": int}
# Without one of these, a call selects or changes more.
_CONDITIONS = {
    *("stream", "stream_prefix", "types", "type_prefix", "subject", "correlation", "where", "filter"),
    *("match", "key", "prefix", "step", "idempotency_key"),
}
# These calls select nothing: their stream, subject, correlation and key describe what they send.
_SENDING = {"Start", "start", "request", "call", "open_tunnel", "execute", "prepare"}
# An empty condition does not widen these calls. A reset needs one of its three points, and a step's key only groups.
_NOT_WIDENED = {"reset", "preview_reset", "with_"}
# A subscription tells these values of edri.ANY from an option that is left out.
_REMOVALS: dict[str, Any] = {"filter": {}, "types": []}
# Either option selects types, so one of them may be empty.
_ALTERNATIVES = {"types": "type_prefix", "type_prefix": "types"}


class _Any:
    def __repr__(self) -> str:
        return "edri.ANY"

    def __reduce__(self) -> str:
        return "ANY"


ANY: Any = _Any()
"""Says that a condition is left out on purpose, as in `expected=edri.ANY` or `stream=name or edri.ANY`."""


def checked(target: F) -> F:
    """Checks the arguments of a function, or of a class's constructor and public methods."""
    if not isinstance(target, type):
        return cast(F, _checking(target, target.__name__))
    for name, member in list(vars(target).items()):
        is_public = name == "__init__" or not name.startswith("_")
        # A method with a borrowed signature passes its arguments on to a checked one.
        if is_public and isinstance(member, FunctionType) and not hasattr(member, "__signature__"):
            wrap = _constructing if name == "__init__" else _checking
            setattr(target, name, wrap(member, target.__name__ if name == "__init__" else name))
    return cast(F, target)


class _Option:
    def __init__(self, call: str, name: str, annotation: str, default: Any) -> None:
        annotation = annotation.replace("Seconds", "float")
        kind = annotation.removesuffix(" | None")
        self.rule, self.exact, self.default = rule_of(call, name, kind), _EXACT.get(kind), default
        self._name, self._title, self._kind = name, f"{name} of {call}", kind
        self._is_condition = name in _CONDITIONS and (call not in _SENDING or name == "idempotency_key" or default is _REQUIRED)
        self._takes_none = kind != annotation and (call, name) not in (("next_event", "match"), ("next_event", "filter"))
        selects = self._is_condition and name != "idempotency_key" and call not in _NOT_WIDENED
        self.narrows = default is not _REQUIRED and (selects or name == "expected")
        """Without a value, the call applies to more."""
        if self.narrows and selects:
            self.exact = None
        self.unrestricted = _REMOVALS[name] if call == "subscribe" and name in _REMOVALS else "" if kind == "str" else default
        """What ANY stands for. In a subscription, it also removes the stored condition."""

    def take(self, value: Any, others: dict[str, Any]) -> Any:
        if self.narrows and value is ANY:
            return self.unrestricted
        taken = self._convert(value)
        if self.narrows and self._widens(taken, others):
            remedy = "0 for a new key or stream" if self._name == "expected" else "a value"
            shown = "None" if value is None else "empty"
            doubt(Refused(f"{self._title} is {shown}: pass {remedy}, or edri.ANY for no condition"))
        return taken

    def _widens(self, value: Any, others: dict[str, Any]) -> bool:
        if self._name == "expected":
            return value is None
        alternative = others.get(_ALTERNATIVES.get(self._name, ""))
        return _is_empty(value) and (alternative is ANY or _is_empty(alternative))

    def _convert(self, value: Any) -> Any:
        if value is self.default and value is not None:
            return value
        try:
            return self._take_none() if value is None else self.rule(value, self._title)
        except Refused as error:
            if is_mock(error.value):
                return value
            if self._may_work(value) or is_matcher(error.value):
                doubt(error)
            elif replays_refusals():  # the run has an earlier SDK's mark, so its history cannot record this refusal
                refuse(str(error))
            elif corrects():  # a replay repeats what an earlier SDK has let pass
                raise error.with_traceback(None) from None
            return value

    def _may_work(self, value: Any) -> bool:
        """Reports whether a call may work with a value of the wrong type."""
        if self.default is _REQUIRED:
            return False
        if self._kind in ("int", "float") and (value is None or isinstance(value, (bool, float))):
            return value is None or not math.isnan(value)
        is_empty = type(value) in (bool, int, str, tuple, list, dict) and not value  # as from `urgent and policy`
        return is_empty or self._kind == "bool"

    def _take_none(self) -> Any:
        """None leaves an option out, unless it could also mean "no limit"."""
        if self._takes_none:
            return None
        is_required = self.default is _REQUIRED and self._name != "stream"
        if is_required or (self._kind in ("int", "float") and self.default):
            return self.rule(None, self._title)
        if self._is_condition:
            doubt(refusal(None, self._title, "that sets no condition, so pass a value or leave it out"))
        return None if self._kind in ("str", "int", "bool") else self.default  # a digest tells None from ""


def _is_empty(value: Any) -> bool:
    if isinstance(value, (list, tuple, set, frozenset)):
        return all(item == "" for item in value)
    return value is None or (isinstance(value, (str, bytes, Mapping)) and not value)


class _Signature:
    """The options of a call that have a rule."""

    def __init__(self, function: Callable[..., Any], call: str) -> None:
        self.positional: list[_Option | None] = []
        self.named: dict[str, _Option] = {}
        self.rest: _Option | None = None
        for name, parameter in inspect.signature(function).parameters.items():
            annotation = str(parameter.annotation)
            option = _Option(call, name, annotation, parameter.default)
            ruled = None if option.rule is anything else option
            if parameter.kind <= parameter.POSITIONAL_OR_KEYWORD:
                self.positional.append(ruled)
            if parameter.kind is parameter.VAR_POSITIONAL:
                self.rest = ruled
            elif annotation.startswith("Unpack["):
                for field, hint in function.__globals__[annotation[len("Unpack[") : -1]].__annotations__.items():
                    self.named[field] = _Option(call, field, hint.__forward_arg__, None)
                    self.named[field].unrestricted = ANY  # these options go on to another checked call
            elif ruled and parameter.kind is not parameter.POSITIONAL_ONLY:
                self.named[name] = ruled
        self._count = len(self.positional)

    def convert(self, args: tuple[Any, ...], kwargs: dict[str, Any]) -> list[Any]:
        """Returns the arguments, and changes kwargs. Usual values need no rule."""
        taken = [*args]
        for i, value in enumerate(args):
            option = self.positional[i] if i < self._count else self.rest
            if option and type(value) is not option.exact and (value is not option.default or option.narrows):
                taken[i] = option.take(value, kwargs)
        for name, value in kwargs.items():
            option = self.named.get(name)
            if option and type(value) is not option.exact:
                kwargs[name] = option.take(value, kwargs)
        return taken


def _checking(function: Callable[..., Any], call: str) -> Callable[..., Any]:
    signature = _Signature(function, call)
    if not (signature.named or signature.rest or any(signature.positional)):
        return function

    is_method = next(iter(inspect.signature(function).parameters)) == "self"

    def plain(*args: Any, **kwargs: Any) -> Any:
        taken = signature.convert(args, kwargs)
        return function(*taken, **kwargs)

    def method(self: Any, *args: Any, **kwargs: Any) -> Any:
        with Within(getattr(self, "_scope", None) or current_scope()):
            return plain(self, *args, **kwargs)

    async def awaiting(self: Any, *args: Any, **kwargs: Any) -> Any:
        with Within(getattr(self, "_scope", None) or current_scope()):
            return await plain(self, *args, **kwargs)

    return functools.wraps(function)(awaiting if inspect.iscoroutinefunction(function) else method if is_method else plain)


def _constructing(function: Callable[..., Any], call: str) -> Callable[..., Any]:
    signature = _Signature(function, call)

    def construct(*args: Any, **kwargs: Any) -> Any:
        if kwargs.get("expected", ANY) is None and _copies_unconditional(frame_at(1)):
            del kwargs["expected"]
        taken = signature.convert(args, kwargs)
        return function(*taken, **kwargs)

    return functools.wraps(function)(construct)


def _copies_unconditional(caller: FrameType) -> bool:
    """dataclasses.replace passes every field. So it passes expected=None for an operation that leaves expected out."""
    return module_of(caller) == "dataclasses" and first_argument(caller).expected is None


def or_any(expected: Any) -> Any:
    """Passes a checked revision on to another checked call."""
    return ANY if expected is None else expected
