"""The calls about keys and buckets."""

from __future__ import annotations

from collections.abc import AsyncGenerator
from typing import Any

from ..._errors import Error
from ..._ops import Delete, Put
from ..._transport import Tries
from ..._values import Entry, Message, decode_entry, nanoseconds
from ..checks.options import checked, or_any
from ..connection.io import Blocking, finish
from ..values.duration import Seconds, in_seconds
from ..warnings.warn import warn
from .events import Base
from .key_watch import Change, KeyWatch


@checked
class KeyCalls(Base):
    async def get(self, key: str, *, bucket: str = "default") -> Entry | None:
        """Returns a key, or None if it does not exist. A missing bucket raises "not_found"."""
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

    def watch(self, prefix: str = "", *, key: str = "", bucket: str = "default", start: int = 0) -> AsyncGenerator[Change, None]:
        """Yields the changes of a key or of the keys with a prefix, from revision start on, until the client is closed.

        A watch without start reports every later write of this client. It reconnects without gaps or repeats.

        bucket: The name of the bucket. The default is `"default"`.
        """
        if str(key or prefix).endswith("*"):
            warn("literal-star", f"the * in {key or prefix!r} is not a wildcard: use prefix, without the *")

        async def check_bucket(tries: Tries) -> None:
            if bucket != "default":  # a node also watches a deleted bucket
                watched: Message = {"key": key} if key else {"prefix": prefix, "limit": 1}
                await self._find("Keys/Get" if key else "Keys/List", {"bucket": bucket, **watched}, tries)

        watch = KeyWatch(self._transport, {"bucket": bucket, "key": key, "prefix": prefix}, start, check_bucket)
        if not start:
            watch.begin_before_next_write()
            if isinstance(self._transport.io, Blocking):  # it can wait here, and so sees other clients' writes too
                finish(watch.begin(Tries(self._transport.timeout)))
        return watch.changes()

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

    async def _find(self, procedure: str, request: Message, tries: Tries | None = None) -> Message:
        """Returns an empty message for a missing key. The error of a missing bucket names the bucket's stream."""
        try:
            return await self._transport.call(procedure, request, tries)
        except Error as error:
            lacks_bucket = error._stream not in ("", "kv/default")
            if error.code != "not_found" or lacks_bucket:
                raise
            return {}
