"""The self-test of interpreter.py. A new Python may change its bytecode, and a wrong answer would skip a refund."""

from __future__ import annotations

import asyncio
import sys
import types
from collections.abc import AsyncIterator, Generator
from contextlib import asynccontextmanager, suppress
from typing import Any

from .interpreter import cleanup_depth, first_iteration_hook, is_only_in, needs_closing


def check_interpreter() -> None:
    """Raises unless workflows can run on this interpreter."""
    if sys.implementation.name != "cpython":
        raise RuntimeError(f"workflows do not run on {sys.implementation.name}: run this App with CPython")
    hooks = sys.get_asyncgen_hooks()
    try:
        _check_samples()
        _check_asyncio()
    except Exception as error:
        raise RuntimeError(
            f"workflows do not run on Python {sys.version.split()[0]}, which fails the SDK's self-test ({error}): "
            "upgrade edri, or use an earlier Python"
        ) from error
    finally:
        sys.set_asyncgen_hooks(*hooks)


def _expect(what: str, got: object, want: object) -> None:
    if got != want:
        raise ValueError(f"{what}: got {got}, want {want}")


def _check_samples() -> None:
    kept: list[tuple[Any, bool]] = []
    sys.set_asyncgen_hooks(first_iteration_hook(lambda *pair: kept.append(pair), lambda: True), None)
    # The SDK's own code is never cleanup code, so the sample gets the globals of another package.
    sample = types.FunctionType(_sample.__code__, {**globals(), "__package__": ""})()
    stops = [((cleanup_depth(sample, 0, False), cleanup_depth(sample, 0, True)), want) for want in sample.__await__()]
    for got, want in stops:
        _expect("depths of cleanup code", got, want)
    _expect("generators of loops", [is_looped for _, is_looped in kept], [False, True])
    _expect("generators to close", [needs_closing(pair[0]) for pair in kept], [False, True])
    _expect("unused objects", [is_only_in(kept[1], 0), is_only_in((kept,), 0)], [True, False])


def _check_asyncio() -> None:
    """The SDK reads these variables in the frames of asyncio."""
    variables = [(vars(asyncio.tasks)["_wait"], "fs")]
    if sys.version_info >= (3, 11):
        variables.append((asyncio.taskgroups.TaskGroup._on_task_done, "task"))
    for function, name in variables:
        _expect(f"{function.__name__} has the variable {name}", name in function.__code__.co_varnames, True)


@types.coroutine
def _wait(older_depth: int, depth: int) -> Generator[tuple[int, int], None, None]:
    """Stops the sample at a place with these depths of cleanup code, in an older run and in a current run."""
    yield older_depth, depth


@asynccontextmanager
async def _lock() -> AsyncIterator[None]:
    yield
    await _wait(1, 1)


async def _items() -> AsyncIterator[None]:
    with suppress(KeyError):
        yield


async def _sample() -> None:
    async with _lock():
        await _wait(0, 0)
    try:
        try:
            try:
                raise KeyError
            except KeyError:
                await _wait(1, 1)
                raise
        except KeyError as error:
            await _wait(0, 1)
            raise IndexError from error
    except IndexError:
        await _wait(0, 0)
    finally:
        await _wait(1, 1)
    async for _ in _items():
        break
