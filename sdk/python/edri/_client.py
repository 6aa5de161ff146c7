"""The blocking client. Its calls are those of the async client, run to their end on the caller's thread."""

from __future__ import annotations

import threading
from collections.abc import AsyncGenerator, Awaitable, Callable, Generator, Sequence
from typing import TYPE_CHECKING, Any, TypeVar, overload

from ._async_client import Calls, opening
from ._internal.client.blocking import Tunnel, consume
from ._internal.client.blocking_method import blocking_method
from ._internal.deliveries.effects import Handler
from ._internal.connection.io import Blocking, finish, iterate
from ._internal.checks.options import checked
from ._internal.deliveries.runners import Code, is_async, runner_for
from ._internal.values.duration import Seconds, in_seconds
from ._servers import TLS, Token, find_servers
from ._transport import Transport
from ._values import AnyEvent, Result, Run
from ._internal.checks.releases import check_defaults
from ._internal.warnings.scope import new_scope

T = TypeVar("T")
if TYPE_CHECKING:
    from typing_extensions import Concatenate, ParamSpec, Unpack

    from ._internal.workflows.definitions import In, Workflow
    from ._internal.client.start_types import StartOptions, TakesNone

    P = ParamSpec("P")


def _call(method: Callable[Concatenate[Calls, P], Awaitable[T]]) -> Callable[Concatenate[Client, P], T]:
    return blocking_method(method, finish)


def _iterator(
    method: Callable[Concatenate[Calls, P], AsyncGenerator[T, None]],
) -> Callable[Concatenate[Client, P], Generator[T, None, None]]:
    return blocking_method(method, iterate)


@checked
class Client:
    """A client of one cluster. Threads may share it, and forked processes may go on using it.

    servers: the nodes' URLs. Default: EDRI_URL, else 127.0.0.1:7420.
    tls:     a folder that `edri certs` made, or an SSLContext. Default: EDRI_TLS.
    token:   a token, or a function that returns it. Default: EDRI_TOKEN, else the file EDRI_TOKEN_FILE.
    source:  the source of events that have none.
    timeout: how long a call is retried.
    defaults: the oldest release whose behavior the program needs. It selects no behavior.
    silence: the codes of warnings that are not logged.

    Calls raise Error if they fail. Writes may also raise OutcomeUnknown.
    """

    def __init__(
        self,
        servers: str | Sequence[str] = (),
        *,
        tls: TLS | None = None,
        token: Token | None = None,
        source: str = "/python",
        timeout: Seconds = 30,
        defaults: str | None = None,
        silence: Sequence[str] = (),
    ) -> None:
        check_defaults(defaults)
        self._scope = new_scope(silence)
        self._transport = Transport(find_servers(servers, tls, token), in_seconds(timeout), Blocking(), self._scope)
        self._calls = Calls(self._transport, source)
        self._source = source

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    close = _call(Calls.close)
    commit = _call(Calls.commit)
    append = _call(Calls.append)
    append_later = _call(Calls.append_later)
    cancel_later = _call(Calls.cancel_later)
    read = _iterator(Calls.read)
    follow = _iterator(Calls.follow)
    read_batches = _iterator(Calls.read_batches)
    follow_batches = _iterator(Calls.follow_batches)
    call = _call(Calls.call)
    read_upload = _iterator(Calls.read_upload)
    apply_types = _call(Calls.apply_types)

    get = _call(Calls.get)
    entries = _iterator(Calls.entries)
    put = _call(Calls.put)
    delete = _call(Calls.delete)
    watch = _iterator(Calls.watch)
    create_bucket = _call(Calls.create_bucket)
    delete_bucket = _call(Calls.delete_bucket)

    put_blob = _call(Calls.put_blob)
    read_blob = _iterator(Calls.read_blob)
    delete_blob = _call(Calls.delete_blob)

    show_owner = _call(Calls.show_owner)
    erase_owner = _call(Calls.erase_owner)
    wait_erased = _call(Calls.wait_erased)

    subscribe = _call(Calls.subscribe)
    unsubscribe = _call(Calls.unsubscribe)
    wait_handled = _call(Calls.wait_handled)
    schedule = _call(Calls.schedule)
    pause_schedule = _call(Calls.pause_schedule)
    trigger_schedule = _call(Calls.trigger_schedule)
    delete_schedule = _call(Calls.delete_schedule)

    if TYPE_CHECKING:  # _call would lose the overloads

        @overload
        def start(
            self, workflow: Workflow[In, Result], input: In, **options: Unpack[StartOptions]
        ) -> Run[Result]: ...
        @overload
        def start(self, workflow: TakesNone[Result], **options: Unpack[StartOptions]) -> Run[Result]: ...
        @overload
        def start(self, workflow: str, input: Any = None, **options: Unpack[StartOptions]) -> Run[Any]: ...
        def start(self, workflow: Any, input: Any = None, **options: Any) -> Run[Any]: ...

    else:
        start = _call(Calls.start)
    signal = _call(Calls.signal)
    query = _call(Calls.query)
    update = _call(Calls.update)
    cancel = _call(Calls.cancel)
    terminate = _call(Calls.terminate)
    describe = _call(Calls.describe)
    runs = _iterator(Calls.runs)
    output = _iterator(Calls.output)
    history = _iterator(Calls.history)
    pause = _call(Calls.pause)
    resume = _call(Calls.resume)
    retry = _call(Calls.retry)
    retry_now = _call(Calls.retry_now)
    reset = _call(Calls.reset)
    preview_retry = _call(Calls.preview_retry)
    preview_reset = _call(Calls.preview_reset)

    set_queue = _call(Calls.set_queue)
    set_queue_key = _call(Calls.set_queue_key)
    pause_queue = _call(Calls.pause_queue)
    delete_queue = _call(Calls.delete_queue)
    describe_queue = _call(Calls.describe_queue)
    queues = _call(Calls.queues)

    def wait(self, run: Run[Result] | str, *, timeout: Seconds | None = None) -> Result:
        """Returns the result of a run, or raises RunFailed. After the timeout it raises TimeoutError, and the run goes on."""
        return finish(self._calls.wait(run, timeout=timeout))  # _call would lose the type of the result

    def consume(
        self,
        subscription: str,
        handler: Handler,
        *,
        concurrency: int = 1,
        timeout: Seconds = 30,
        stop: threading.Event | None = None,
    ) -> None:
        """Calls the handler for up to concurrency events at a time, until stop is set, Ctrl-C or SIGTERM.

        The effects that the handler returns are committed with the acknowledgement, exactly once.
        If it raises, the event is delivered again. Its lease is renewed for timeout seconds.
        A plain function runs on threads, and an async one on a loop that belongs to this call.
        It raises "deadline_exceeded" if all handlers have run for twice the timeout.
        """
        code = Code(subscription, handler, scope=self._scope)
        runner = runner_for(code, is_async(handler), concurrency)
        consume(self._transport, runner, concurrency, in_seconds(timeout), stop or threading.Event())

    def open_tunnel(
        self, event: AnyEvent, *, stream: str = "", key: str = "", kept: bool = False, timeout: Seconds | None = 30, on_restart: Callable[[int], object] | None = None
    ) -> Tunnel:
        """Opens a tunnel with an event. See AsyncClient.open_tunnel."""
        return Tunnel(self._transport, opening(event, self._source, stream, kept, timeout), key, 0, on_restart)

    def attach_tunnel(self, key: str, *, after: int = 0, on_restart: Callable[[int], object] | None = None) -> Tunnel:
        """Takes the place of a tunnel's caller, and leaves out the handler's messages up to the number after. See AsyncClient.attach_tunnel."""
        return Tunnel(self._transport, {}, key, after, on_restart)
