"""Makes a method of the blocking client from a call that both clients share."""

from __future__ import annotations

import inspect
from collections.abc import Callable
from typing import Any


def blocking_method(method: Callable[..., Any], run: Callable[[Any], Any]) -> Callable[..., Any]:
    def call(self: Any, /, *args: Any, **options: Any) -> Any:
        return run(method(self._calls, *args, **options))

    # Not functools.wraps: Mock(spec=Client) would follow __wrapped__, and make the call async.
    call.__name__ = method.__name__
    call.__qualname__ = "Client." + method.__name__
    call.__doc__ = method.__doc__
    vars(call)["__signature__"] = inspect.signature(method)
    return call
