// Checks that a node is new enough. The SDK relies on rules that nodes apply from 0.8 on, such as linearizable reads.

import { isAtLeast } from "../checks/releases.js";
import { EdriError } from "../errors.js";

const oldestNode = "0.8";

export class NodeTooOld extends EdriError {}

/** Takes the JSON of a node's status, and throws unless the node is new enough. */
export function checkNodeVersion(url: string, status: string): void {
  let version;
  try {
    version = JSON.parse(status).version;
  } catch {
    throw new EdriError("unavailable", `${url}: the status is not JSON`);
  }
  if (!isAtLeast(version, oldestNode)) {
    throw new NodeTooOld("invalid", `node ${url} runs edri ${version}, but this SDK needs ${oldestNode} or later: upgrade the nodes first`);
  }
}
