"""Runs an App's middleware around its steps and handlers."""

from __future__ import annotations

import inspect
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from typing import Any, TypeVar, Union

from ..._transport import logger
from ..._values import Recorded

T = TypeVar("T")


class Work:
    """Describes the step or handler that a middleware wraps. See App.around.

    name: The name of the step, or of the handler's subscription.
    run: The id of the step's run. It is None for a handler.
    memo: The memo of the step's run. It is None for a handler.
    event: The handler's event. It is None for a step.
    """

    def __init__(self, name: str, run: str | None = None, memo: Any = None, event: Recorded | None = None) -> None:
        self.name = name
        self.run = run
        self.event = event
        self.memo = memo


Middleware = Callable[[Work], Union[Iterator[None], AsyncIterator[None]]]


def call_within(middleware: Sequence[Middleware], work: Work, function: Callable[[], T]) -> T:
    """Calls a plain function inside each middleware that is not async. The first middleware is the outermost."""
    if not middleware:
        return function()
    if inspect.isasyncgenfunction(middleware[0]):
        return call_within(middleware[1:], work, function)
    with _Scope(middleware[0](work)):
        return call_within(middleware[1:], work, function)


async def await_within(middleware: Sequence[Middleware], work: Work, function: Callable[[], Awaitable[T]]) -> T:
    """Calls an async function inside each middleware."""
    if not middleware:
        return await function()
    if inspect.isasyncgenfunction(middleware[0]):
        async with _Scope(middleware[0](work)):
            return await await_within(middleware[1:], work, function)
    with _Scope(middleware[0](work)):
        return await await_within(middleware[1:], work, function)


class _Scope:
    """Is like contextlib.contextmanager, but the generator can neither suppress nor replace an exception."""

    def __init__(self, generator: Any) -> None:
        self._generator = generator

    def __enter__(self) -> None:
        try:
            next(self._generator)
        except StopIteration:
            raise self._misuse() from None

    def __exit__(self, _kind: object, error: BaseException | None, _traceback: object) -> None:
        with self._keeping(error), suppress(StopIteration):
            if error is None:
                next(self._generator)
            else:
                self._generator.throw(error)
            self._generator.close()
            raise self._misuse()

    async def __aenter__(self) -> None:
        try:
            await self._generator.asend(None)
        except StopAsyncIteration:
            raise self._misuse() from None

    async def __aexit__(self, _kind: object, error: BaseException | None, _traceback: object) -> None:
        with self._keeping(error), suppress(StopAsyncIteration):
            await (self._generator.asend(None) if error is None else self._generator.athrow(error))
            await self._generator.aclose()
            raise self._misuse()

    def _misuse(self) -> RuntimeError:
        return RuntimeError(f"the middleware {self._generator.__name__} must yield exactly once")

    @contextmanager
    def _keeping(self, error: BaseException | None) -> Iterator[None]:
        """If the function has failed, its error decides about a retry. The middleware's own error is then only logged."""
        try:
            yield
        except BaseException as raised:
            if error is None:
                raise
            if raised is not error:
                logger.warning("the middleware %s raised while it handled an error", self._generator.__name__, exc_info=True)
