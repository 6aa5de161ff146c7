// Warnings for workflow code that is valid, but probably does not do what its author expects.

import type { Copy } from "./copy.js";
import { check, type Schema } from "../operations/event-types.js";
import { describe } from "../errors.js";
import { unguarded } from "../runtime/guards.js";
import type { Queue } from "../client/queues.js";
import type { Message } from "../wire.js";
import type { RetryPolicy } from "./definitions.js";

/** Warns if the retry policy of a call leaves out a limit of the step's own policy. */
export function checkRetry(copy: Copy, step: string, own?: RetryPolicy, given?: RetryPolicy): void {
  if (!own || !given) return;
  const dropped = [];
  if (own.attempts && own.attempts !== Infinity && given.attempts === undefined) dropped.push("attempts");
  if (own.nonRetryable?.length && !given.nonRetryable && given.attempts !== 1) dropped.push("nonRetryable");
  if (dropped.length > 0)
    copy.advise("dropped-step-option", `retry replaces the whole policy of step ${step}: set ${dropped.join(" and ")} in this call too`);
}

/** Warns if a call uses a queue whose limits the worker could not set at its start, because it did not know the queue. */
export function checkQueue(copy: Copy, { name, limits }: Queue): void {
  if (copy.host.queues.has(name) || Object.values(limits).every((limit) => limit === undefined)) return;
  copy.advise("unlisted-queue", `changed limits of queue ${name} will not apply: list the queue in the option queues of work`);
}

/** Warns if a value does not fit its schema. Returns the parsed value, or undefined. It does not wait for an async schema. */
export function tryParse(copy: Copy, schema: Schema | undefined, value: unknown, what: string): unknown {
  if (!schema || copy.turn.replay) return undefined;
  const advise = (error: unknown) => copy.advise("schema-mismatch", describe(error));
  let parsed: unknown;
  try {
    unguarded(() => (parsed = check(schema, value, what)));
  } catch (error) {
    advise(error);
  }
  return parsed instanceof Promise ? void parsed.catch(advise) : parsed;
}

/** Warns if continueAsNew passes on a part of the parsed input that the schema will transform again. */
export function checkNextInput(copy: Copy, schema: Schema | undefined, parsed: unknown, next: unknown): void {
  const path = transformedTwice(parsed, next, tryParse(copy, schema, next, "input to continue with"), "input");
  if (!path) return;
  copy.advise("transformed-twice", `the schema transforms ${path} a second time: pass continueAsNew the value before its transformation`);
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
