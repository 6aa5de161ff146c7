"""The client for asyncio."""

from __future__ import annotations

import asyncio
import base64
import os
import secrets
import threading
from collections.abc import Callable, Sequence
from dataclasses import replace

from ._consumer import Consumer
from ._errors import Error
from ._internal.checks.options import checked
from ._internal.checks.releases import check_defaults
from ._internal.client.blobs import BlobCalls
from ._internal.client.definitions import DefiningCalls
from ._internal.client.events import EventCalls
from ._internal.client.keys import KeyCalls
from ._internal.client.output import OutputCalls
from ._internal.client.owners import OwnerCalls
from ._internal.client.queues import QueueCalls
from ._internal.client.repairs import RepairCalls
from ._internal.client.runs import RunCalls
from ._internal.client.uploads import UploadCalls
from ._internal.connection.batcher import Batcher
from ._internal.connection.io_asyncio import OnLoop, PerLoop
from ._internal.connection.refusals import decode_error
from ._internal.connection.revisions import owned
from ._internal.deliveries.effects import Handler
from ._internal.deliveries.runners import Code, is_async, runner_for
from ._internal.tunnels.caller_end import AsyncTunnel
from ._internal.values.duration import Seconds, in_seconds
from ._internal.warnings.scope import new_scope
from ._servers import TLS, Token, find_servers
from ._transport import Transport, Tries
from ._values import AnyEvent, Message, as_event, encode_event, nanoseconds


class Calls(
    EventCalls, KeyCalls, DefiningCalls, RunCalls, OutputCalls, RepairCalls, QueueCalls, UploadCalls, BlobCalls, OwnerCalls
):
    """The calls that both clients share."""


@checked
class AsyncClient(Calls):
    """Client for asyncio, with the same options and calls. It may be created before a loop runs.

    Writes that tasks make at the same time share a commit, and succeed or fail one by one.
    A write that is canceled may still take effect.

    See Client for the options.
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
        scope = new_scope(silence)
        super().__init__(Transport(find_servers(servers, tls, token), in_seconds(timeout), OnLoop(), scope), source)
        self._batcher = PerLoop(self._new_batcher)

    async def __aenter__(self) -> AsyncClient:  # noqa: PYI034 (Python 3.9 lacks Self)
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def consume(
        self,
        subscription: str,
        handler: Handler,
        *,
        concurrency: int = 1,
        timeout: Seconds = 30,
        stop: asyncio.Event | threading.Event | None = None,
    ) -> None:
        """Calls the handler for up to concurrency events at a time, until stop is set or the call is canceled.

        Running handlers finish first, unless it is canceled again. See Client.consume.

        timeout: How long a handler may work on one event. The default is 30 seconds.
        """
        code = Code(subscription, handler, scope=self._scope)
        runner = runner_for(code, is_async(handler), concurrency)
        try:
            runner.start()
            await Consumer(self._transport, runner, concurrency, in_seconds(timeout), (stop or threading.Event()).is_set).run()
        finally:
            runner.close()

    async def open_tunnel(
        self,
        event: AnyEvent,
        *,
        stream: str = "",
        key: str = "",
        kept: bool = False,
        timeout: Seconds | None = 30,
        on_restart: Callable[[int], object] | None = None,
    ) -> AsyncTunnel:
        """Opens a tunnel with an event. It returns before a handler attaches, which must be within timeout.

        key is a secret of 16 to 256 bytes. If a tunnel has the key already, this caller takes that tunnel over.
        A registered type decides by itself whether its tunnels are kept.

        stream: The stream that stores the opening event.
        on_restart: Gets the number of the last messages to discard, if a retried handler answers differently.
        """
        request = opening(event, self._source, stream, kept, timeout)
        return await open_tunnel(self._transport, request, key, 0, on_restart)

    async def attach_tunnel(
        self, key: str, *, after: int = 0, on_restart: Callable[[int], object] | None = None
    ) -> AsyncTunnel:
        """Takes the place of a tunnel's caller, and leaves out the handler's messages up to the number after.

        on_restart: As for open_tunnel.
        """
        return await open_tunnel(self._transport, {}, key, after, on_restart)

    async def _write(self, op: bytes) -> Message:
        return await self._batcher.own().write(owned([op]))

    async def _write_all(self, ops: list[bytes]) -> Message:
        return await self._batcher.own().write(owned(ops), plain=False)

    def _new_batcher(self) -> Batcher:
        return Batcher(self._commit_each, self._sessions)

    async def _commit_each(self, writes: list[list[bytes]]) -> list[Message | Error]:
        done = await self._sessions.commit([op for [op] in writes], each=len(writes) > 1)
        return [decode_error(result["error"]) if "error" in result else result for result in done["results"]]


def opening(event: AnyEvent, source: str, stream: str, kept: bool, timeout: Seconds | None) -> Message:
    first = as_event(event)
    first = replace(first, attributes={**first.attributes, "edrikind": "tunnel"})
    return {"event": encode_event(first, source), "stream": stream, "kept": kept, "timeout": nanoseconds(timeout)}


async def open_tunnel(
    transport: Transport, request: Message, key: str, after: int, on_restart: Callable[[int], object] | None
) -> AsyncTunnel:
    key, ticket = key or secrets.token_hex(16), base64.b64encode(os.urandom(16)).decode()
    opened = await transport.ask("Tunnels/Open", {**request, "key": key, "ticket": ticket}, Tries(transport.timeout))
    return AsyncTunnel(transport, opened, key, ticket, after, on_restart)
