"""A watch of keys that resumes at another node, without gaps or repeats."""

from __future__ import annotations

import math
from collections.abc import AsyncGenerator, Awaitable, Callable
from dataclasses import dataclass
from typing import Literal

from ..._errors import Error
from ..._transport import Attempt, Transport, Tries, encode
from ..._values import Entry, Message, decode_entry
from ..connection.envelopes import envelope, take_message
from ..connection.open_watches import Ended, Lifetime
from ..connection.revisions import current_seen, key_name

# A node tells a watch its position at least this often.
_PROGRESS_SECONDS = 5

_STREAM = {"Content-Type": "application/connect+json"}


@dataclass(frozen=True)
class Change(Entry):
    """A change of a key. Only a "put" has a value."""

    kind: Literal["put", "deleted", "expired", "bucket_deleted"]


class KeyWatch:
    def __init__(self, transport: Transport, keys: Message, start: int, check_bucket: Callable[[Tries], Awaitable[None]]) -> None:
        self._transport, self._keys, self._check_bucket = transport, keys, check_bucket
        self._watches = transport.watches
        self._life = Lifetime(self._watches)
        self._place: Message = {"from": start}
        self._failure: Error | None = None

    def begin_before_next_write(self) -> None:
        """Otherwise a watch without a start begins at its first iteration."""
        self._watches.beginners[self] = self.begin

    async def begin(self, tries: Tries) -> None:
        """Fixes the beginning at the cluster's current position. If that fails, the first iteration raises why.

        Calls may overlap. The first one that ends decides, because no write has waited for an earlier one.
        """
        try:
            outcome: Message | Error = await self._current_place(tries)
        except Error as error:
            outcome = error
        except Ended:
            return
        if self._watches.beginners.pop(self, None):
            if isinstance(outcome, Error):
                self._failure = outcome
            else:
                self._place = outcome

    def changes(self) -> AsyncGenerator[Change, None]:
        return self._life.iterate(self._changes())

    async def _changes(self) -> AsyncGenerator[Change, None]:
        tries = Tries(math.inf, self._life.has_ended)
        messages = self._messages(tries)
        try:
            if self in self._watches.beginners:
                await self.begin(tries)
            self._life.check()
            if self._failure:
                raise self._failure
            if "cursor" not in self._place:
                await self._check_bucket(tries)
            async for epoch, message in messages:
                for change in message.get("changes", []):
                    if seen := current_seen.get():
                        seen.saw(epoch, key_name(self._keys["bucket"], change.get("key", "")), int(change.get("revision", 0)))
                    yield _decode_change(change)
        finally:
            await messages.aclose()

    async def _current_place(self, tries: Tries) -> Message:
        """A node's first message has no changes, only the cursor at which the watch begins."""
        await self._check_bucket(tries)
        messages = self._messages(tries)
        try:
            _, message = await messages.__anext__()
            return {"cursor": message["cursor"]}
        finally:
            await messages.aclose()

    async def _messages(self, tries: Tries) -> AsyncGenerator[tuple[str, Message], None]:
        """Yields the node's messages with their epochs."""
        place = self._place
        await self._transport.check_version(tries)
        while True:
            try:
                with Attempt(self._transport, tries) as attempt, self._life.receiver() as receive:
                    body = envelope(encode({**self._keys, **place}))
                    response = await attempt.send("/edri.v1.Keys/Watch", body, _STREAM, _PROGRESS_SECONDS, receive)
                    unread = bytearray()
                    while piece := await response.read_some():
                        unread += piece
                        while (message := take_message(unread)) is not None:
                            yield attempt.epoch, message
                            place, tries = {"cursor": message["cursor"]}, Tries(math.inf, self._life.has_ended)
                    raise Error("unavailable", "the watch was cut")
            except Error as error:
                await self._transport.back_off(tries, error)


def _decode_change(message: Message) -> Change:
    kind = message.get("kind", "PUT").lower()
    value = decode_entry(message).value if kind == "put" else None
    return Change(message.get("key", ""), value, int(message["revision"]), kind)
