"""The default ids of a handler's effects."""

from __future__ import annotations

from typing import NamedTuple


class Keys(NamedTuple):
    """What a node says about a delivery beside its effect id. Both fields are empty for a request that is not recorded."""

    generation: str = ""
    event_key: str = ""
    """Begins the ids of events. If it is empty, the effect key does."""

    def of_start(self, effect_key: str, position: int, chosen_id: str, index: int) -> dict[str, str]:
        """Returns the id of a start, and its cause if the cluster takes one."""
        if not self.generation:
            return {"id": chosen_id or f"effect/{effect_key}/{index}"}
        if chosen_id:
            return {"id": chosen_id, "cause": f"{effect_key}/id/{chosen_id}"}
        return {"id": f"effect/{self.generation}/{position}/{index}", "cause": f"{effect_key}/{index}"}
