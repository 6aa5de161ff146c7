// Commits with an idempotency key.

import { createHash } from "node:crypto";
import { EdriError } from "../errors.js";
import { toJSON } from "../values/exact-json.js";
import type { Op } from "../types.js";
import type { Message } from "../wire.js";

/** Returns the commit's result. If the key was used before, the result has only the earlier position. */
export async function commitOnce(
  batcher: { addCommit(ops: Message[]): Promise<Message> },
  key: string,
  ops: readonly Op[],
  encoded: Message[],
): Promise<Message> {
  const stable = encoded.map((op, i) => stablePart(ops[i], Object.values(op)[0]));
  const digest = createHash("sha256").update(toJSON(stable)).digest("base64");
  try {
    return await batcher.addCommit([{ once: { key, digest } }, ...encoded]);
  } catch (error) {
    const own = error instanceof EdriError && (error.violations.size ? error.violations.get(0) : error);
    if (own && own.code === "exists") return { position: own.position };
    // The key is no operation of the caller's, so the errors count without it.
    const violations = error instanceof EdriError ? [...error.violations] : [];
    if (violations.length === 0 || own) throw own || error;
    if (ops.length === 1) throw violations[0][1];
    throw new EdriError(
      "check_failed",
      "operations of the commit failed",
      new Map(violations.map(([i, e]) => [i - 1, e])),
    );
  }
}

/**
 * Leaves out the parts of an operation that differ in a repeat: new ids, traces and times from the clock.
 * Stored digests lack the flags follow and missingOk.
 */
function stablePart(op: Op, body: Message): Message {
  if (op.op === "start") return { ...body, id: op.id, traceparent: undefined, tracestate: undefined };
  if (!("event" in op)) return { ...body, follow: undefined, missingOk: undefined };
  const { type, binaryData, attributes } = body.event;
  return { op: op.op, stream: op.stream, type, binaryData, subject: attributes.subject };
}
