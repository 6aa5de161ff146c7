"""Takes a read with where past the nodes that do not know it, as during an upgrade. These nodes refuse the read."""

from __future__ import annotations

from ..._errors import Error
from ..._transport import Transport, Tries

_REFUSAL = 'unknown parameter "where"'


def skip_older_node(transport: Transport, tries: Tries, error: Error) -> Error:
    """Returns a retryable error for an older node's refusal, unless all nodes have refused. Other errors stay."""
    if not error.message.startswith(_REFUSAL):
        return error
    older = [server for server in transport.servers if tries.reasons.get(server.url, "").startswith(_REFUSAL)]
    if len(older) == len(transport.servers):
        return Error("invalid", "where: no node knows this option; upgrade the nodes")
    if transport.current in older:
        transport.fail_over(transport.current)
    return Error("unavailable", "where: a node does not know this option; upgrade it")
