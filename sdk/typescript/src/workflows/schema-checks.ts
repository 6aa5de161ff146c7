// Pauses a run whose code sends a value that the schema of its reader would refuse or transform again.

import { doubt } from "../checks/mistakes-stored.js";
import type { Copy } from "./copy.js";
import { check } from "../operations/event-types.js";
import type { Schema } from "../types/schema.js";
import { describe } from "../errors.js";
import { unguarded } from "../runtime/guards.js";
import type { Message } from "../wire.js";

/** Returns a value as its reader will parse it, or undefined. Only the reader can wait for an async schema. */
export function mustFit(copy: Copy, schema: Schema | undefined, value: unknown, what: string): unknown {
  if (!schema) return undefined;
  let parsed: unknown;
  try {
    unguarded(() => (parsed = check(schema, value, what)));
  } catch (error) {
    doubt(copy.judge, `${error instanceof Error ? error.message : describe(error)}: pass a value that fits the schema`);
  }
  return parsed instanceof Promise ? void parsed.catch(() => {}) : parsed;
}

/** Checks the input of continueAsNew. `parsed` is the input of this run, as its function got it. */
export function checkNextInput(copy: Copy, schema: Schema | undefined, parsed: unknown, next: unknown): void {
  const path = transformedTwice(parsed, next, mustFit(copy, schema, next, "input to continue with"), "input");
  if (!path) return;
  const remedy = "pass continueAsNew the value before its transformation, or add { version: ctx.info.version } if it already is that value";
  doubt(copy.judge, `the schema would transform ${path} a second time: ${remedy}`);
}

function transformedTwice(parsed: unknown, next: unknown, nextParsed: unknown, path: string): string {
  if (typeof next !== "object" || next === null) {
    return next === parsed && nextParsed !== undefined && nextParsed !== next ? path : "";
  }
  for (const [key, item] of Object.entries(next)) {
    const found = transformedTwice((parsed as Message)?.[key], item, (nextParsed as Message)?.[key], `${path}/${key}`);
    if (found) return found;
  }
  return "";
}
