"""The ids by which a decider's commands take effect once."""

from __future__ import annotations

from collections.abc import AsyncGenerator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..._async_client import Calls
from ..._errors import Error
from ..._reader import events_of, read_batches
from ..._values import Message, Recorded
from ..values.encode import to_json
from ..values.input_digest import input_digest

_ID, _DIGEST = "commandid", "commanddigest"
# How many ids a snapshot keeps.
_RECENT_IDS = 1000
_MAX_ID_BYTES = 255


def identify(id: str, command: object) -> dict[str, str]:
    """Returns the attributes for the events of a command."""
    if not id:
        return {}
    if len(id.encode()) > _MAX_ID_BYTES:
        raise Error("invalid", f"the id of a command is longer than {_MAX_ID_BYTES} bytes")
    return {_ID: id, _DIGEST: digest_of(to_json([type(command).__name__, command])), "subject": id}


def digest_of(json: str) -> str:
    """Does not depend on the order of an object's members, or on the language that wrote the JSON."""
    return str(input_digest("decider", json)["hash"][:16])


@dataclass
class CommandIDs:
    """The ids that a load has found in the snapshot and in the events after it."""

    recent: list[Message]
    older: int
    """The position of the first id that recent lacks, or 0."""

    def note(self, attributes: Mapping[str, Any], position: int) -> None:
        if _ID in attributes and not (self.recent and self.recent[-1]["id"] == attributes[_ID]):
            self.recent.append(_id_of(attributes, position))

    def encode(self) -> Message:
        """Returns the ids for a snapshot."""
        first_dropped = self.recent[0]["position"] if len(self.recent) > _RECENT_IDS else 0
        return {"ids": self.recent[-_RECENT_IDS:], "olderIds": self.older or first_dropped}

    def has(self, stream: str, wanted: Mapping[str, str]) -> bool:
        """Reports whether a command has taken effect. Raises if another command has used its id. Call fetch first."""
        found = self._find(wanted[_ID]) if wanted else None
        if found and found["digest"] != wanted[_DIGEST]:
            error = Error("id_conflict", f"another command with the id {wanted[_ID]!r} has taken effect in stream {stream!r}")
            error.position = found["position"]
            raise error
        return found is not None

    async def fetch(self, calls: Calls, stream: str, types: Sequence[str], id: str) -> None:
        """Asks the node's index of subjects for an id that is older than the recent ones, and notes it."""
        if not id or not self.older or self._find(id):
            return
        for selected in ((), types):  # a retention rule for other types has deleted no id
            warnings: list[str] = []
            query = {"stream": stream, "subject": id, "from": self.older, "type": selected}
            try:
                for event in [event async for event in read_quietly(calls, query, warnings)]:
                    if event.attributes.get(_ID) == id:
                        return self.note(event.attributes, event.position)
                if not warnings:
                    return
            except Error as error:
                if error.code != "compacted":
                    raise
        doubt = f"stream {stream!r} may have lost events with old ids, so command {id!r} may have taken effect already"
        doubt += "; if you know that it has not, execute it without an id"
        raise Error("compacted", doubt)

    def _find(self, id: str) -> Message | None:
        return next((each for each in self.recent if each["id"] == id), None)


def read_quietly(calls: Calls, query: Message, warnings: list[str], limit: int | None = None) -> AsyncGenerator[Recorded, None]:
    """Collects the node's warnings about deleted events, instead of logging them."""

    def collect(_: str, mark: Message) -> None:
        if mark.get("warning"):
            warnings.append(mark["warning"])

    return events_of(read_batches(calls._transport, query, limit, "", on_mark=collect))


def _id_of(attributes: Mapping[str, Any], position: int) -> Message:
    return {"id": str(attributes[_ID]), "digest": str(attributes.get(_DIGEST, "")), "position": position}
