"""All that the SDK reads from the interpreter: frames, bytecode and reference counts. Other modules only pass frames on.

    interpreter.py            frames, coroutines and generators
    interpreter_bytecode.py   code objects
    interpreter_stored.py     the rule for runs with older rules
    interpreter_check.py      the self-test, without which no workflow runs

Histories depend on the answers, which must be the same on each version of CPython.
Any implementation of Python must be able to import these modules, because the client works everywhere.
"""

from __future__ import annotations

import gc
import sys
import threading
from collections.abc import Callable, Iterator
from operator import attrgetter
from types import AsyncGeneratorType, CodeType, FrameType
from typing import Any

from ..._location import is_own_package
from .interpreter_bytecode import cleanup_lines, has_handlers, loop_source

Lines = tuple[tuple[CodeType, int, dict[str, Any]], ...]
"""The code, line and globals of some frames."""

_EXITS = ("__exit__", "__aexit__")

# Frames. The guard slows each call of a Python function, so the frequent ones are built-in.

frame_at = sys._getframe
caller_of: Callable[[FrameType], FrameType | None] = attrgetter("f_back")
file_of: Callable[[FrameType], str] = attrgetter("f_code.co_filename")
function_of: Callable[[FrameType], str] = attrgetter("f_code.co_name")
locals_of: Callable[[FrameType], dict[str, Any]] = attrgetter("f_locals")


def module_of(frame: FrameType) -> str:
    return str(frame.f_globals.get("__name__"))


def first_argument(frame: FrameType) -> Any:
    return frame.f_locals[frame.f_code.co_varnames[0]]


def is_call_of(frame: FrameType | None, function: Callable[..., Any]) -> bool:
    return frame is not None and frame.f_code is function.__code__


def frame_of_thread(thread: int) -> FrameType | None:
    return sys._current_frames().get(thread)


def caller_of_sdk() -> FrameType:
    frame = sys._getframe(1)
    while frame.f_back and is_own_package(frame.f_globals.get("__package__")):
        frame = frame.f_back
    return frame


def asyncio_callers(through: Callable[..., Any]) -> dict[str, FrameType]:
    """Returns the functions of asyncio that have called the calling method of a loop, also through another method."""
    frames = {}
    frame: FrameType | None = sys._getframe(2)
    while frame and (frame.f_globals.get("__package__") == "asyncio" or frame.f_code is through.__code__):
        frames[frame.f_code.co_name] = frame
        frame = frame.f_back
    return frames


# Cleanup code


def cleanup_depth(coroutine: Any, blocks: int, any_raise: bool) -> int:
    """Adds to blocks how many blocks of cleanup code surround the place at which a task's coroutine is."""
    exits = 0
    of_group: int | None = None
    for frame in _frames(coroutine):
        package = frame.f_globals.get("__package__")
        if package == "asyncio":
            if frame.f_code.co_name in _EXITS:  # a TaskGroup works in its exit: that is cleanup only if its tasks are
                of_group = min((getattr(task, "_group_depth", 0) for task in _tasks_of(frame)), default=0)
        elif frame.f_code.co_name in _EXITS:
            exits += 1
        elif not is_own_package(package):
            blocks += cleanup_lines(frame.f_code, any_raise)[frame.f_lineno]
    return blocks + exits if of_group is None else max(blocks, of_group)


def calling_lines(coroutine: Any) -> Lines:
    """Returns the lines of a running coroutine. Each new task needs it, so it avoids calls, which the guard slows."""
    lines: Lines = ()
    last = getattr(coroutine, "cr_frame", None)
    frame: FrameType | None = sys._getframe(2)
    while frame:
        lines += ((frame.f_code, frame.f_lineno, frame.f_globals),)
        frame = None if frame is last else frame.f_back
    return lines


def is_cleanup(lines: Lines, any_raise: bool) -> bool:
    for code, line, names in lines:
        package = names.get("__package__")
        is_application = package != "asyncio" and not is_own_package(package)
        if is_application and (code.co_name in _EXITS or cleanup_lines(code, any_raise)[line]):
            return True
    return False


def joined_tasks(coroutine: Any) -> Iterator[object]:
    """Returns what a coroutine waits for in asyncio.wait, or in the exit of a TaskGroup."""
    for frame in _frames(coroutine):
        if frame.f_globals.get("__package__") == "asyncio":
            yield from _tasks_of(frame)


def _tasks_of(frame: FrameType) -> Any:
    if frame.f_code.co_name == "_wait":
        return frame.f_locals.get("fs", ())
    return getattr(frame.f_locals.get("self"), "_tasks", ()) if frame.f_code.co_name in _EXITS else ()


def _frames(coroutine: Any) -> Iterator[FrameType]:
    running = getattr(coroutine, "cr_running", False)
    for frame in _callers(sys._getframe(), coroutine.cr_frame) if running else _awaited(coroutine):
        yield frame
        if frame.f_code.co_name == "call_on_thread" and is_own_package(frame.f_globals.get("__package__")):
            yield from _callers(getattr(frame.f_locals.get("handoff"), "frame", None), None)  # see workflows/sync_code.py


def _callers(frame: FrameType | None, last: FrameType | None) -> Iterator[FrameType]:
    while frame:
        yield frame
        frame = None if frame is last else frame.f_back


def _awaited(link: Any) -> Iterator[FrameType]:
    while link is not None:
        for frame, inner in ("cr_frame", "cr_await"), ("ag_frame", "ag_await"), ("gi_frame", "gi_yieldfrom"):
            if getattr(link, frame, None):
                yield getattr(link, frame)
                link = getattr(link, inner)
                break
        else:  # the results of anext and __await__ have no attribute for what they wrap
            wrapped = gc.get_referents(link)[:1]
            link = next((w for w in wrapped if isinstance(w, AsyncGeneratorType) or hasattr(w, "cr_frame")), None)


# References and generators

COUNTS_REFERENCES = hasattr(sys, "getrefcount")  # PyPy does not


class _Collector(threading.local):
    runs = False
    """The collector is at work on this thread. It runs the finalizers of any object, on any thread."""

    def note(self, phase: str, _: object) -> None:
        self.runs = phase == "start"


collector = _Collector()


def is_only_in(holder: tuple[Any, ...], index: int) -> bool:
    """Reports whether nothing else refers to an item of a tuple."""
    return sys.getrefcount(holder[index]) <= 2  # the tuple and the argument


def first_iteration_hook(keep: Callable[[Any, bool], None], checks_owner: Callable[[], bool]) -> Callable[[Any], None]:
    """Returns a hook for sys.set_asyncgen_hooks. It tells keep whether a generator was made for an `async for`.

    With checks_owner, only that loop may refer to the generator. Then no garbage can ever delay its end.
    """

    def hook(generator: Any) -> None:
        caller = sys._getframe().f_back
        source = loop_source(caller.f_code, caller.f_lasti) if caller else ""
        is_looped = source.startswith("CALL") or generator.ag_code.co_name == "__aiter__"
        if is_looped and checks_owner():
            control = object()  # it has the same references as the generator, except that of the loop
            locals()  # an earlier copy of the variables, made for the guard or a debugger, lacks control
            if source and sys.getrefcount(generator) > sys.getrefcount(control) + 1:
                gc.collect()  # in another replay, the other references may have been collected already
            is_looped = bool(source) and sys.getrefcount(generator) == sys.getrefcount(control) + 1
        keep(generator, is_looped)

    return hook


def is_unfinished(generator: Any) -> bool:
    return generator.ag_frame is not None


def needs_closing(generator: Any) -> bool:
    return generator.ag_frame is not None and generator.ag_await is None and has_handlers(generator.ag_code)
