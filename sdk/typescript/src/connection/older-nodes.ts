// Takes a read with where past the nodes that do not know it, as during an upgrade. These nodes refuse the read.

import { EdriError } from "../errors.js";
import type { Server } from "../server.js";
import type { Transport, Tries } from "../transport.js";

const refusal = 'unknown parameter "where"';

/** Returns a retryable error for an older node's refusal, unless all nodes have refused. Other errors stay. */
export function skipOlderNode(transport: Transport, tries: Tries, error: unknown): unknown {
  if (!(error instanceof EdriError && error.detail.startsWith(refusal))) return error;
  const isOlder = (server: Server) => tries.reasons.get(server.url)?.startsWith(refusal);
  if (transport.servers.every(isOlder)) {
    return new EdriError("invalid", "where: no node knows this option; upgrade the nodes");
  }
  if (isOlder(transport.server)) transport.failOver();
  return new EdriError("unavailable", "where: a node does not know this option; upgrade it");
}
