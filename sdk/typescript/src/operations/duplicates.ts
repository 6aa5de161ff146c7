// Keeps a commit from repeating its other changes if the cluster drops one of its events as a duplicate.

import { hasDefaults, type Judge } from "../defaults/judge.js";
import type { Message } from "../wire.js";

/** Takes the encoded operations of a client's commit, and marks the appends that must be new. */
export function guardDuplicates(ops: Message[], judge: Judge): Message[] {
  if (!hasDefaults(judge, "0.7") || ops.every((op) => op.append ?? op.checkStream ?? op.compareKey)) return ops;
  return ops.map((op) => (op.append ? { append: { ...op.append, failIfDuplicate: true } } : op));
}
