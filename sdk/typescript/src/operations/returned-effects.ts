// Recognizes the effects that a step or a request's handler returns as if it were an event handler.

import type { Op } from "../types.js";

/** The members that each operation must have. A result with only a similar `op`, such as a JSON Patch, is no effect. */
const required: Record<Op["op"], string[]> = {
  append: ["stream", "event"],
  appendLater: ["stream", "event"],
  cancel: ["run"],
  cancelLater: ["id"],
  check: ["key", "expected"],
  checkStream: ["stream", "expected"],
  delete: ["key"],
  put: ["key", "value"],
  signal: ["run", "name"],
  start: ["workflow"],
  terminate: ["run"],
};

/** Reports whether a result is an effect, or a list with an effect. */
export function hasEffects(result: unknown): boolean {
  return Array.isArray(result) ? result.some(isEffect) : isEffect(result);
}

function isEffect(value: unknown): boolean {
  if (typeof value !== "object" || value === null) return false;
  const { op } = value as Op;
  return typeof op === "string" && Object.hasOwn(required, op) && required[op].every((member) => member in value);
}
