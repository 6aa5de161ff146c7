"""The user's functions, and how their values are decoded."""

from __future__ import annotations

import functools
import inspect
from collections.abc import Callable
from types import FunctionType
from typing import Any

from ..._errors import Failure
from ..runtime.interpreter_bytecode import is_async_def
from ..values.constraints import check_constraints
from ..values.from_plain import from_plain, hints
from ..values.loss_warnings import fingerprint
from ..values.refusals import Unsendable, refuse
from ..values.type_hints import signature, variadic
from .replay_checks import report_undecoded

_SCALARS = (str, int, bool, type(None))
_VARIADIC = (inspect.Parameter.VAR_POSITIONAL, inspect.Parameter.VAR_KEYWORD)


def decode(value: Any, annotation: Any, what: str) -> Any:
    """Raises a final Failure if the value does not have the type."""
    if annotation is Any or (type(value) is annotation and annotation in _SCALARS):
        return value
    try:
        return check_constraints(from_plain(value, annotation), annotation, what)
    except Unsendable as error:  # in workflow code, the run is paused already
        raise Failure("edri.invalid", str(error), final=True) from None
    except ValueError as error:
        report_undecoded(f"{what}: {error}")
        raise Failure("edri.invalid", f"{what}: {error}", final=True) from None


def _is_async(function: Callable[..., Any]) -> bool:
    """Each run asks this about its handlers, and inspect makes 25 calls under the guard."""
    if type(function) is FunctionType and not function.__dict__:  # an attribute may mark it as async
        return is_async_def(function)
    return inspect.iscoroutinefunction(function) or inspect.iscoroutinefunction(type(function).__call__)


class Function:
    """A function of the user, whose annotations say how to decode its values."""

    def __init__(self, function: Callable[..., Any]) -> None:
        self.call = function
        self.is_async = _is_async(function)

    @functools.cached_property
    def signature(self) -> inspect.Signature:
        return signature(self.call)

    @functools.cached_property
    def types(self) -> dict[str, Any]:
        """Are resolved at their first use, since a module may define a class below the function."""
        return hints(self.call)

    @functools.cached_property
    def argument_types(self) -> dict[str, Any]:
        """The types of a step's bound arguments, in which *args is one array and **kwargs one object."""
        found = {}
        for name, parameter in self.signature.parameters.items():
            hint = self.types.get(name, Any)
            found[name] = variadic(hint, parameter.kind is parameter.VAR_KEYWORD) if parameter.kind in _VARIADIC else hint
        return found

    @functools.cached_property
    def positional(self) -> list[str] | None:
        """The names of the parameters, if none is variadic or only a keyword."""
        parameters = self.signature.parameters
        return list(parameters) if all(p.kind is p.POSITIONAL_OR_KEYWORD for p in parameters.values()) else None

    @functools.cached_property
    def input_type(self) -> Any:
        return self.types.get(next(iter(self.signature.parameters), ""), Any)

    @functools.cached_property
    def result_type(self) -> Any:
        return self.types.get("return", Any)

    @functools.cached_property
    def _input_parameter(self) -> inspect.Parameter | None:
        return next(iter(self.signature.parameters.values()), None)

    def arguments(self, value: Any, what: str) -> list[Any]:
        """Returns the arguments of a function that takes one input or none."""
        parameter = self._input_parameter
        if parameter is None:
            return []
        argument = decode(value, self.input_type, what)
        if value is None:
            self.check_missing_input(what)
        return [argument]

    def check_missing_input(self, what: str) -> None:
        """Refuses to pass None in place of the parameter's default. JSON does not tell a missing input from None."""
        parameter = self._input_parameter
        if parameter is None or parameter.default is parameter.empty or parameter.default is None:
            return
        try:
            argument = from_plain(None, self.input_type)
        except (TypeError, ValueError):  # decoding reports it
            return
        if fingerprint(argument) != fingerprint(parameter.default):
            refuse(
                f"{what} is missing or None, so {parameter.name} would be None and not its default: "
                "pass a value, or make None the default and choose the value inside the function"
            )
