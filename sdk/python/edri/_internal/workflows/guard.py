"""Notices when workflow code reads the clock, uses randomness, sleeps, connects or has another side effect.

A profile function sees each call of a built-in function, however the code has imported it. It is set only on the
threads of workflows. So nothing is patched, and steps and other code stay as they are.
"""

from __future__ import annotations

import contextvars
import datetime
import gc
import random
import socket
import sys
import traceback
from asyncio.events import _get_running_loop
from functools import partial
from types import FrameType
from typing import Any

from ..._location import PACKAGE
from ..runtime.interpreter import caller_of, collector, is_call_of, locals_of, module_of
from ..runtime.user_lines import is_in_debugger, is_in_library, is_in_observer, place_of_frame, with_place
from .interrupt import raise_if_stuck, stuck
from .loop import Loop
from .sync_code import call_on_thread
from .turns import Dropped

_CLOCK = "reads the clock, which differs in a replay: use flow.now()"
_RANDOM = "uses randomness, which differs in a replay: use flow.random() or flow.new_id()"
_SLEEP = "blocks all runs of this worker: use asyncio.sleep or flow.sleep"
_NETWORK = "uses the network, and would do so in each replay: use a step"

_CLOCKS = ("time", "monotonic", "perf_counter", "process_time", "clock_gettime")
_FUNCTIONS = {
    **{("time", name + unit): _CLOCK for name in _CLOCKS for unit in ("", "_ns")},
    **{(module, name): _RANDOM for module in ("posix", "nt") for name in ("urandom", "getrandom")},
    ("_uuid", "generate_time_safe"): _RANDOM,
    ("time", "sleep"): _SLEEP,
    ("_socket", "getaddrinfo"): _NETWORK,
}
_METHODS = {"now", "utcnow", "today", "random", "getrandbits", "seed", "connect", "connect_ex"}
# These calls pause only a run that makes progress, because recorded histories depend on them.
_EFFECTS = {
    **{("posix", name): "starts a process" for name in ("system", "fork", "posix_spawn", "posix_spawnp")},
    ("_posixsubprocess", "fork_exec"): "starts a process",
    **{("_thread", name): "starts a thread" for name in ("start_new_thread", "start_joinable_thread")},
    **{("sqlite3", name): "uses SQLite" for name in ("execute", "executemany", "executescript")},
}
_CLIENT_MODULES = tuple(f"{PACKAGE}.{name}" for name in ("_internal.client.", "_client", "_async_client"))
_NAMES = frozenset(_METHODS.union(name for _, name in (*_FUNCTIONS, *_EFFECTS)))
_SHARED_RANDOM = getattr(random.random, "__self__", None)

unchecked = contextvars.ContextVar("edri.unchecked", default=False)

# From Python 3.12 on, removing the last profile function discards the optimized bytecode of the whole process.
# So the guard makes way for a built-in that takes three arguments and has no effect.
_NO_GUARD = slice if sys.version_info >= (3, 12) else None


def guard_thread() -> None:
    """Guards the calling thread. Call it before any code of a workflow may run."""
    if collector.note not in gc.callbacks:
        gc.callbacks.append(collector.note)
    sys.setprofile(_profile)


unguard_thread = partial(sys.setprofile, _NO_GUARD)
"""Lets the SDK's own work between two turns run at full speed."""


def _profile(frame: FrameType, event: str, function: Any) -> None:
    if stuck:
        raise_if_stuck(frame, event, function)
    if event == "c_call" and function.__name__ in _NAMES:
        _check(frame, function)


def _check(frame: FrameType, function: Any) -> None:
    loop = _get_running_loop()
    if not isinstance(loop, Loop) or not loop.is_playing() or unchecked.get() or collector.runs:
        return
    _check_effect(loop, frame, function)
    violation = _violation(frame, function)
    if violation and not is_in_observer(frame) and not is_in_debugger(frame):
        message = with_place(place_of_frame(frame), f"the workflow calls {function.__name__}(). That {violation}")
        if any(module_of(f).startswith(_CLIENT_MODULES) for f, _ in traceback.walk_stack(frame)):
            message = with_place(place_of_frame(frame), f"the workflow calls an edri client. That {_NETWORK}")
        elif is_in_library(frame):
            message += ". A library makes this call, so call the library in a step"
        loop.crash(message, "".join(traceback.format_stack(frame)))
        raise Dropped


def _check_effect(loop: Loop, frame: FrameType, function: Any) -> None:
    module = getattr(function, "__module__", None) or type(getattr(function, "__self__", None)).__module__
    effect = _EFFECTS.get((module, function.__name__))
    if not effect or is_call_of(caller_of(frame), call_on_thread):
        return
    if not is_in_observer(frame) and not is_in_debugger(frame):
        loop.refuse(f"the workflow {effect}, and would do so in each replay: use a step, or flow.unchecked() if that is harmless")


def _violation(frame: FrameType, function: Any) -> str | None:
    owner, name = getattr(function, "__self__", None), function.__name__
    if isinstance(owner, type) and issubclass(owner, datetime.date):
        return _CLOCK
    if isinstance(owner, random.Random):
        unseeded = name == "seed" and locals_of(frame).get("a", 0) is None
        return _RANDOM if unseeded or owner is _SHARED_RANDOM else None
    if isinstance(owner, socket.socket):
        return _NETWORK
    return _FUNCTIONS.get((getattr(function, "__module__", ""), name))
