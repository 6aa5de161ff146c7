"""Where this package is. Replays depend on telling its frames from the application's frames."""

import os
from functools import cache

PACKAGE = __name__.rpartition(".")[0]
FOLDER = os.path.dirname(__file__) + os.sep


@cache  # the guard slows each call of a Python function, but not a hit of the cache
def is_own_package(package: object) -> bool:
    """Reports whether a module's __package__ is the SDK, or a folder of the SDK."""
    return f"{package}.".startswith(f"{PACKAGE}.")
