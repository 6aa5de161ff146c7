"""The ids by which a decider's commands take effect once."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ._async_client import Calls
from ._errors import Error
from ._input_digest import input_digest
from ._json import to_json
from ._values import Message, Recorded

_ID, _DIGEST = "commandid", "commanddigest"
# How many ids a snapshot keeps.
_RECENT_IDS = 1000
_MAX_ID_BYTES = 255


def identify(id: str, commands: Sequence[Any]) -> dict[str, str]:
    """Returns the attributes for the events of these commands."""
    if not id:
        return {}
    if len(id.encode()) > _MAX_ID_BYTES:
        raise Error("invalid", f"the id of a command is longer than {_MAX_ID_BYTES} bytes")
    return {_ID: id, _DIGEST: digest_of(to_json([[type(command).__name__, command] for command in commands]))}


def digest_of(json: str) -> str:
    """Does not depend on the order of an object's members, or on the language that wrote the JSON."""
    return str(input_digest("decider", json)["hash"][:16])


@dataclass
class CommandIDs:
    """The ids that a load has found in the snapshot and in the events after it."""

    recent: list[Message]
    older: int
    """The position of the first id that recent lacks, or 0."""

    def note(self, event: Recorded) -> None:
        if _ID in event.attributes and not (self.recent and self.recent[-1]["id"] == event.attributes[_ID]):
            self.recent.append(_id_of(event))

    def encode(self) -> Message:
        """Returns the ids for a snapshot."""
        first_dropped = self.recent[0]["position"] if len(self.recent) > _RECENT_IDS else 0
        return {"ids": self.recent[-_RECENT_IDS:], "olderIds": self.older or first_dropped}

    async def has(self, calls: Calls, stream: str, wanted: Mapping[str, str]) -> bool:
        """Reports whether commands have taken effect. Raises if other commands have used their id."""
        found = await self._find(calls, stream, wanted[_ID]) if wanted else None
        if found and found["digest"] != wanted[_DIGEST]:
            error = Error("id_conflict", f"another command with the id {wanted[_ID]!r} has taken effect in stream {stream!r}")
            error.position = found["position"]
            raise error
        return found is not None

    async def _find(self, calls: Calls, stream: str, id: str) -> Message | None:
        """Lets the node search for an id that is older than the recent ones."""
        found = [each for each in self.recent if each["id"] == id]
        if not found and self.older:
            escaped = id.replace("\\", "\\\\").replace('"', '\\"')
            events = calls.read(stream, start=self.older, where=f'ext.{_ID} = "{escaped}"', limit=1)
            try:
                found = [_id_of(event) async for event in events]
            except Error as error:
                if error.code != "compacted":
                    raise
                doubt = f"stream {stream!r} has lost events with old ids, so command {id!r} may have taken effect already"
                raise Error("compacted", doubt) from None
        return found[0] if found else None


def _id_of(event: Recorded) -> Message:
    return {"id": str(event.attributes[_ID]), "digest": str(event.attributes.get(_DIGEST, "")), "position": event.position}
