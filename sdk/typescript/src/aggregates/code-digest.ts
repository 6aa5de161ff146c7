// Identifies the code that computes a decider's state, so that a load can tell the snapshots of other code.
//
// JavaScript cannot show which functions and constants evolve uses. So the digest has the whole file that defines the decider.

import { createHash, randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { deepTypeError, placeOf } from "../runtime/guards.js";

// A file may be replaced while its code still runs, so it is read only once.
const fileHashes = new Map<string, string>();

/** Returns the digest of these texts, and of the program's file that has made the current call. */
export function codeDigest(texts: readonly string[]): string {
  const file = callingFile();
  if (!fileHashes.has(file)) fileHashes.set(file, hashOfFile(file));
  return hash(JSON.stringify([fileHashes.get(file), ...texts])).slice(0, 16);
}

/** Returns the file that runs. A usual stack has the names from source maps, and these files may be missing or outdated. */
function callingFile(): string {
  const errors = Error as { prepareStackTrace?: (error: Error, sites: { getFileName(): unknown }[]) => string };
  const usual = errors.prepareStackTrace;
  errors.prepareStackTrace = (_, sites) => sites.map((site) => `  at ${String(site.getFileName() ?? "<none>")}:1:1`).join("\n");
  try {
    return placeOf(deepTypeError(""), "").replace(/:\d+$/, "");
  } finally {
    errors.prepareStackTrace = usual;
  }
}

function hashOfFile(file: string): string {
  try {
    return hash(readFileSync(file));
  } catch {
    return randomUUID(); // the code comes from eval, so each process computes its own snapshots
  }
}

function hash(data: string | Uint8Array): string {
  return createHash("sha256").update(data).digest("hex");
}
