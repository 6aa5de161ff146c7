"""The calls about keys and buckets."""

from __future__ import annotations

import json
import math
from collections.abc import AsyncGenerator
from dataclasses import dataclass
from typing import Any, Literal

from ._calls import Base
from ._defaults import Following
from ._epochs import key_name
from ._errors import Error
from ._http import envelope, take_envelope
from ._ops import Delete, Put
from ._options import checked, or_any
from ._seconds import Seconds, in_seconds
from ._transport import Attempt, Tries, encode, error_in
from ._values import Entry, Message, decode_entry, nanoseconds
from ._warnings import warn

# A node tells a watch its position at least this often.
_PROGRESS_SECONDS = 5

_STREAM = {"Content-Type": "application/connect+json"}


@dataclass(frozen=True)
class Change(Entry):
    """A change of a key. Only a "put" has a value."""

    kind: Literal["put", "deleted", "expired", "bucket_deleted"]


@checked
class KeyCalls(Base):
    async def get(self, key: str, *, bucket: str = "default") -> Entry | None:
        """Returns a key, or None if it does not exist. With the defaults of 0.7, a missing bucket raises "not_found"."""
        message = await self._find("Keys/Get", {"bucket": bucket, "key": key})
        return decode_entry(message) if message else None

    async def entries(self, prefix: str = "", *, bucket: str = "default") -> AsyncGenerator[Entry, None]:
        """Yields the keys with a prefix, in order. It reads them in pages, so they are not one snapshot.

        bucket: The name of the bucket. The default is `"default"`.
        """
        request = {"bucket": bucket, "prefix": prefix}
        while True:
            page = await self._find("Keys/List", request)
            for message in page.get("keys", []):
                yield decode_entry(message)
            if not page.get("more"):
                return
            request["after"] = page["keys"][-1]["key"]

    async def put(
        self, key: str, value: Any, *, bucket: str = "default", expected: int | None = None, ttl: Seconds | None = None
    ) -> int:
        """Sets a key and returns its new revision.

        bucket: The name of the bucket. The default is `"default"`.
        expected: The revision that the key must have (compare-and-swap). Use 0 for a key that must not exist.
        ttl: The time to live, or 0 for no expiry. The default is the bucket's time to live.
        """
        op = Put(key, value, bucket, or_any(expected), in_seconds(ttl))
        return int((await self._execute(op))["keyChanged"]["revision"])

    async def delete(self, key: str, *, bucket: str = "default", expected: int | None = None) -> bool:
        """Deletes a key and reports whether it existed.

        bucket: The name of the bucket. The default is `"default"`.
        expected: The revision that the key must have.
        """
        return "revision" in (await self._execute(Delete(key, bucket, or_any(expected))))["keyChanged"]

    async def watch(
        self, prefix: str = "", *, key: str = "", bucket: str = "default", start: int = 0
    ) -> AsyncGenerator[Change, None]:
        """Yields the changes of a key or of the keys with a prefix, from revision start on.

        Without start, it begins when you first ask for a change. It reconnects without gaps or repeats.

        bucket: The name of the bucket. The default is `"default"`.
        """
        if str(key or prefix).endswith("*"):
            with Following(self._declaration):  # a generator runs after its call has returned
                warn("literal-star", f"the * in {key or prefix!r} is not a wildcard: use prefix, without the *")
        keys = {"bucket": bucket, "key": key, "prefix": prefix}
        place: Message = {"from": start}
        tries = Tries(math.inf)
        await self._transport.require_level(tries)
        if bucket != "default" and self._declaration.has("0.7"):  # a node also watches a deleted bucket
            watched: Message = {"key": key} if key else {"prefix": prefix, "limit": 1}
            await self._find("Keys/Get" if key else "Keys/List", {"bucket": bucket, **watched})
        while True:
            try:
                with Attempt(self._transport, tries) as attempt:
                    body = envelope(encode({**keys, **place}))
                    response = await attempt.send("/edri.v1.Keys/Watch", body, _STREAM, _PROGRESS_SECONDS)
                    unread = bytearray()
                    while piece := await response.read_some():
                        unread += piece
                        while (message := take_message(unread)) is not None:
                            for change in message.get("changes", []):
                                name = key_name(bucket, change.get("key", ""))
                                self._transport.epochs.saw(attempt.epoch, name, int(change.get("revision", 0)))
                                yield _decode_change(change)
                            place, tries = {"cursor": message["cursor"]}, Tries(math.inf)
                    raise Error("unavailable", "the watch was cut")
            except Error as error:
                await self._transport.back_off(tries, error)

    async def create_bucket(
        self,
        name: str,
        *,
        history: int | None = None,
        ttl: Seconds | None = None,
        max_value_bytes: int | None = None,
        max_keys: int | None = None,
        keep_deleted: Seconds | None = None,
    ) -> None:
        """Creates a bucket, or changes these settings of it. A setting that is left out stays.

        history: How many revisions of each key to keep, including the current revision. The default is 1.
        ttl: The default time to live of the bucket's keys, or 0 for no expiry.
        max_value_bytes: The maximum size of a value. The default is 1 MiB.
        max_keys: The maximum number of keys, or 0 for no limit.
        keep_deleted: How long to keep the history of a deleted or expired key. The default is one day.
        """
        named = {
            "history": history,
            "ttl": nanoseconds(ttl),
            "maxValueBytes": max_value_bytes,
            "maxKeys": max_keys,
            "keepDeleted": nanoseconds(keep_deleted),
        }
        found = await self._transport.find("Keys/GetBucket", {"name": name})
        was = found.get("config", {})
        changed = {k: v for k, v in named.items() if v is not None and str(v) != str(was.get(k, 0))}
        if changed or not found:
            await self._execute({"createBucket": {"name": name, "config": {**was, **changed}, "ensure": True}})

    async def delete_bucket(self, name: str) -> bool:
        """Deletes a bucket with all its keys, and reports whether it existed."""
        return await self._remove({"deleteBucket": {"name": name}})

    async def _find(self, procedure: str, request: Message) -> Message:
        """Returns an empty message for a missing key. The error of a missing bucket names the bucket's stream."""
        try:
            return await self._transport.call(procedure, request)
        except Error as error:
            lacks_bucket = error._stream not in ("", "kv/default")
            if error.code != "not_found" or (lacks_bucket and self._declaration.has("0.7")):
                raise
            return {}


def take_message(unread: bytearray) -> Message | None:
    """Removes the next whole message of a stream that is not meant to end. Its end raises Error."""
    if (taken := take_envelope(unread)) is None:
        return None
    last, text = taken
    message: Message = json.loads(text)
    if last:
        error = message.get("error", {"message": "the node ended the stream"})
        raise error_in(error, "invalid" if error.get("code") == "invalid_argument" else "unavailable")
    return message


def _decode_change(message: Message) -> Change:
    kind = message.get("kind", "PUT").lower()
    value = decode_entry(message).value if kind == "put" else None
    return Change(message.get("key", ""), value, int(message["revision"]), kind)
