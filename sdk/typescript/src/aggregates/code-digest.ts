// Identifies the code that computes a decider's state, so that a load can tell the snapshots of other code.
//
// JavaScript cannot show which functions and constants evolve uses. So the digest has the whole file that defines the decider.

import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { deepTypeError, placeOf } from "../runtime/guards.js";

// A file may be replaced while its code still runs, so it is read only once.
const fileHashes = new Map<string, string>();

/** Returns the digest of these texts, and of the program's file that has made the current call. */
export function codeDigest(texts: readonly string[]): string {
  const file = placeOf(deepTypeError(""), "").replace(/:\d+$/, "");
  if (!fileHashes.has(file)) fileHashes.set(file, hashOfFile(file));
  return hash(JSON.stringify([fileHashes.get(file), ...texts])).slice(0, 16);
}

function hashOfFile(file: string): string {
  try {
    return hash(readFileSync(file));
  } catch {
    return ""; // the code comes from eval, or a source map names a file that is not there
  }
}

function hash(data: string | Uint8Array): string {
  return createHash("sha256").update(data).digest("hex");
}
