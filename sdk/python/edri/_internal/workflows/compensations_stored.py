"""Only runs with older rules need this module. They encode a compensation's arguments when it starts."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from ..values.loss_warnings import fingerprint
from ..warnings.warn import warn_here


def warn_if_arguments_change(name: str, start: Callable[[], Any], arguments: object) -> Callable[[], Any]:
    """Wraps the start of a compensation. Code may change the arguments on purpose, for example to add a payment's id."""
    registered = fingerprint(arguments)

    def warn_and_start() -> Any:
        if fingerprint(arguments) != registered:
            warn_here(
                "value-changed-later",
                f"an argument of compensation {name} changed after flow.compensate, and the step gets the latest value: "
                "to keep the registered value, pass copy.deepcopy(argument)"
            )
        return start()

    return warn_and_start
