"""Decorators inside a class get a function without its instance."""

from __future__ import annotations

import inspect
from collections.abc import Callable
from typing import Any

from ..values.type_hints import signature
from .turns import TurnLoop


def is_unbound_method(function: Callable[..., Any]) -> bool:
    """A class may also be a mere namespace of functions, so the first parameter's name counts too."""
    if not inspect.isfunction(function):
        return False
    owner = function.__qualname__.rpartition(".")[0]
    is_in_class = bool(owner) and not owner.endswith("<locals>")
    return is_in_class and next(iter(signature(function).parameters), "") in ("self", "cls")


def refuse_unbound_method(function: Callable[..., Any], decorator: str) -> None:
    """Is for the declaration of a function that edri calls by itself."""
    if is_unbound_method(function):
        raise TypeError(
            f"{function.__qualname__} is a method, and edri has no instance to call it on: "
            f"remove the decorator, and write app.{decorator}(...)(instance.{function.__name__})"
        )


class Receiver:
    """The instance on which the attempts of a step's method run.

    It does not travel: an attempt always follows a call in this process. But an attempt does not name its call, so
    a step has only one instance.
    """

    def __init__(self) -> None:
        self.instance: object = None

    def set(self, instance: object, step: str, loop: TurnLoop) -> None:
        known = self.instance
        if known is None:
            self.instance = instance
        elif instance is not known and not _are_alike(instance, known):
            message = (
                f"step {step} is a method, and is called on a second instance: create one instance outside the "
                'workflow, or remove the decorator and declare a step for each: app.step("name")(instance.method)'
            )
            loop.crash_here(message)
            raise TypeError(message)


def _are_alike(a: object, b: object) -> bool:
    """Equal fields count only if they are frozen. Otherwise one run could change them under another's attempt."""
    state, other = _state(a), _state(b)
    if type(a) is not type(b) or state is None or other is None or state.keys() != other.keys():
        return False
    is_frozen = getattr(getattr(a, "__dataclass_params__", None), "frozen", False)
    return (is_frozen or not state) and all(_is_same_value(value, other[name]) for name, value in state.items())


def _is_same_value(a: object, b: object) -> bool:
    """Two empty lists are equal, and so are 1 and True, but a method can tell them apart."""
    try:
        return a is b or (hash(a) == hash(b) and a == b and repr(a) == repr(b))
    except TypeError:
        return False


def _state(instance: object) -> dict[str, object] | None:
    """Returns None for a subclass of dict, or of a class with slots, which has its state outside __dict__."""
    bases = type(instance).__mro__[:-1]
    has_more = any(vars(cls).get("__slots__") or cls.__module__ == "builtins" for cls in bases)
    return None if has_more else getattr(instance, "__dict__", None)
