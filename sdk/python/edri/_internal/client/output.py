"""Reads the output of a run."""

from __future__ import annotations

import math
import time
from collections.abc import AsyncGenerator
from typing import Any

from ..._errors import Error
from ..._reader import read_batches
from ..._transport import Transport, Tries
from ..._values import Message, Recorded, Run
from ..checks.options import checked
from ..connection.io import Connection
from ..operations.run_names import encode_run
from .events import Base
from .output_parts import Collector, OutputPart, is_output

# A reader asks whether the run has ended after this much silence, and then after twice as much each time.
_SILENCE_AFTER_RESULT_SECONDS = 0.01
_SILENCE_SECONDS = 0.2
_MAX_SILENCE_SECONDS = 1


@checked
class OutputCalls(Base):
    def output(self, run: Run | str, *, after: str | None = None) -> AsyncGenerator[OutputPart, None]:
        """Yields the output that a run's steps write, from its beginning and until the run ends. See docs/guides/workflows/output.md.

        It ends without an error even if the run has failed. Call wait for the run's result.

        after: The position of the last part that you have. If that part no longer exists, the call raises the Error
            `compacted`.
        """
        request = encode_run(run)
        if after:
            number, _, event_id = after.partition("/")
            if not (number.isascii() and number.isdecimal() and event_id):
                raise Error("invalid", f"after is {after!r}: pass the position of a part of the output")
            request["number"] = number
        return _Reader(self._transport, after or "").read(request)


class _RunEnded(Exception):
    """Ends the wait for further events."""


class _Reader:
    """Asks for the run's status between events, so that the blocking client needs no second thread."""

    def __init__(self, transport: Transport, after: str) -> None:
        self._transport = transport
        self._collector = Collector(after)
        self._cursor = ""
        self._run: Message = {}
        self._asked_at = 0.0
        self._checked_run = 0  # the highest unknown number of a run that has caused a question
        self._silence = _SILENCE_SECONDS

    async def read(self, request: Message) -> AsyncGenerator[OutputPart, None]:
        await self._get(request, None)
        first = self._run
        for follows in False, True, False:  # the stored events, the live events, and the events just before the end
            if follows and await self._has_ended():
                continue
            known = int(self._run["number"])
            parts = self._read_stream(first, follows)
            try:
                async for part in parts:
                    yield part
            except _RunEnded:
                pass
            finally:
                await parts.aclose()
            if missing := self._collector.skips_to:
                raise Error("compacted", f"the output of run {first['id']} has no part {missing}: read it again without after")
            if not follows:
                for part in self._collector.reach(known, _ranges(self._run, "undone")):
                    yield part
        if self._run["status"] == "COMPLETED":
            for part in self._collector.withdraw_unfinished():
                yield part

    async def _read_stream(self, first: Message, follows: bool) -> AsyncGenerator[OutputPart, None]:
        query = {"stream": "output/" + first["id"], "follow": follows}
        batches = read_batches(self._transport, query, None, self._cursor, receiver=self._receive if follows else None)
        try:
            async for batch in batches:
                for event in filter(is_output, batch.events):
                    if await self._belongs(event.data["origin"], first):
                        for part in self._collector.take(event, _ranges(self._run, "undone")):
                            self._silence = _SILENCE_AFTER_RESULT_SECONDS if part.done else _SILENCE_SECONDS
                            if part.replaces and part.done and event.data.get("index"):
                                part.items[:0] = await self._items_before(event, part.call)
                            yield part
                self._cursor = batch.cursor
                # The step of a terminated run may go on writing, and leave no silence.
                if follows and time.monotonic() - self._asked_at > _MAX_SILENCE_SECONDS and await self._has_ended():
                    return
        finally:
            await batches.aclose()

    async def _items_before(self, last: Recorded, call: str) -> list[Any]:
        """Reads the items of an attempt again. That is rare: the attempt has won although a later one had begun."""
        items: list[Any] = []
        start = self._collector.first_position(call, last.data["try"])
        batches = read_batches(self._transport, {"stream": last.stream, "from": start}, None, "")
        try:
            async for batch in batches:
                for event in filter(is_output, batch.events):
                    if event.data["try"] == last.data["try"] and event.data.get("index", 0) == len(items):
                        items += event.data.get("items") or []
                    if len(items) >= last.data["index"]:
                        return items
        finally:
            await batches.aclose()
        raise Error("compacted", f"the stream {last.stream} has lost items of step {last.data.get('step', '')}")

    async def _receive(self, connection: Connection, timeout: float) -> bytes | None:
        data = await connection.receive(min(timeout, self._silence))
        if data is None:
            self._silence = min(2 * self._silence, _MAX_SILENCE_SECONDS)
            if await self._has_ended():
                raise _RunEnded
        return data

    async def _belongs(self, origin: Message, first: Message) -> bool:
        """Runs that reuse an id share a stream. Only the first run and the runs that continue or repair it count."""
        number = int(origin["run"])
        if number < int(first.get("original") or first.get("first") or first["number"]):
            return any(origin["history"][0][0] == low for low, _ in _ranges(first, "history")[:1])
        if number > int(self._run["number"]) and number > self._checked_run:
            self._checked_run = number
            await self._has_ended()
        return number <= int(self._run["number"])

    async def _has_ended(self) -> bool:
        """Moves on to the last run that continues, retries or resets the run."""
        number = self._run["number"]
        while number:
            await self._get({"id": self._run["id"], "number": number}, Tries(math.inf))
            number = self._run.get("next")
        return bool(self._run["status"] != "RUNNING")

    async def _get(self, request: Message, tries: Tries | None) -> None:
        self._run = await self._transport.call("Workflows/Get", request, tries)
        self._asked_at = time.monotonic()


def _ranges(run: Message, name: str) -> list[tuple[int, int]]:
    return [(int(part["from"]), int(part["to"])) for part in run.get(name, [])]
