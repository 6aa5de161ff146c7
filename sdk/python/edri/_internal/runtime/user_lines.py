"""Finds the line of the user's code in a stack."""

from __future__ import annotations

import os
import traceback
from collections.abc import Iterable
from types import FrameType

from ..._location import FOLDER
from .interpreter import file_of, function_of, module_of

_STANDARD = os.path.dirname(os.__file__) + os.sep
_MAX_CAUSES = 4
_MAX_FRAMES = 8
_MAX_STACK_LENGTH = 2000

_DEBUGGERS = ("bdb", "pdb", "debugpy", "pydevd")
# What these packages read does not reach the workflow.
_OBSERVERS = {"importlib", "logging", "loguru", "structlog", "opentelemetry", "sentry_sdk", "prometheus_client"}


def place(frames: Iterable[tuple[FrameType, int]]) -> str:
    """Returns FILE:LINE of the first frame of the application, else of an installed package, else nothing."""
    installed = ""
    for frame, line in frames:
        file = file_of(frame)
        if file.startswith(FOLDER) or (file.startswith("<") and function_of(frame) == "__init__"):
            continue  # dataclasses generate __init__
        if _is_installed(file):
            installed = installed or f"{file}:{line}"
        elif not file.startswith((_STANDARD, "<frozen")):
            return f"{file}:{line}"
    return installed


def place_of_frame(frame: FrameType) -> str:
    return place(traceback.walk_stack(frame))


def place_of_error(error: BaseException) -> str:
    return place(reversed(list(traceback.walk_tb(error.__traceback__))))


def stack_of_error(error: BaseException) -> str:
    """Returns the last frames of the application in a traceback, else those of installed packages."""
    frames = [pair for pair in _frames_with_causes(error) if place([pair])]
    own = [pair for pair in frames if not _is_installed(file_of(pair[0]))]
    lines = traceback.StackSummary.extract(pair for pair in (own or frames)[-_MAX_FRAMES:]).format()
    return "".join(lines)[-_MAX_STACK_LENGTH:]


def _frames_with_causes(error: BaseException) -> list[tuple[FrameType, int]]:
    """Returns the frames of an error, and then those of its cause, or of the first error in its group."""
    frames: list[tuple[FrameType, int]] = []
    for _ in range(_MAX_CAUSES):
        frames += traceback.walk_tb(error.__traceback__)
        group = getattr(error, "exceptions", None)
        cause = group[0] if isinstance(group, tuple) and group else error.__cause__
        if not isinstance(cause, BaseException):
            break
        error = cause
    return frames


def _is_installed(file: str) -> bool:
    return "site-packages" in file or "dist-packages" in file


def with_place(where: str, text: str) -> str:
    return f"{where}: {text}" if where else text


def modules_of(frame: FrameType) -> set[str]:
    """Returns the top-level packages whose code is in a stack."""
    return {module_of(f).partition(".")[0] for f, _ in traceback.walk_stack(frame)}


def is_in_runtime(frame: FrameType) -> bool:
    """Reports whether a frame belongs to the SDK or to the standard library."""
    return not place([(frame, 0)])


def is_in_library(frame: FrameType) -> bool:
    """Reports whether a frame belongs to an installed package that the application has called."""
    return _is_installed(file_of(frame)) and not _is_installed(place_of_frame(frame))


def is_in_observer(frame: FrameType) -> bool:
    return bool(modules_of(frame) & _OBSERVERS)


def is_in_debugger(frame: FrameType) -> bool:
    return any(module in _DEBUGGERS or module.startswith(("pydevd_", "_pydev")) for module in modules_of(frame))
