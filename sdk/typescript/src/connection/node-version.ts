// Checks that a node is new enough. The SDK relies on rules that nodes apply from 0.8 on, such as linearizable reads.

import { isAtLeast } from "../checks/releases.js";
import { EdriError } from "../errors.js";

const oldestNode = "0.8";

export class NodeTooOld extends EdriError {}

/** Takes the JSON of a node's status, and throws if the node is too old. Only such a node hides its version from some callers. */
export function checkNodeVersion(url: string, status: string): void {
  let version: string;
  try {
    version = JSON.parse(status).version || "0.7.0 or earlier";
  } catch {
    throw new EdriError("unavailable", `${url}: the status is not JSON`);
  }
  if (!isAtLeast(version, oldestNode)) {
    const problem = `node ${url} runs edri ${version.replace(/^v/, "")}, but this SDK needs ${oldestNode} or later`;
    throw new NodeTooOld("invalid", `${problem}: upgrade the nodes first`);
  }
}
