// The stack of a failed step, for the run's history.

import { shorten } from "../operations/failures.js";
import { isOwnFrame } from "../location.js";

const maxCauses = 4;

/** Returns the calls in the stacks of an error's causes and in its own, without those of this package and of Node.js. */
export function stackOf(error: unknown): string | undefined {
  let stack = "";
  let cause = error;
  for (let depth = 0; depth < maxCauses && cause instanceof Error; depth++) {
    if (typeof cause.stack === "string") stack = cause.stack + "\n" + stack;
    cause = cause.cause;
  }
  const calls = stack.split("\n").filter((line) => /^ +at /.test(line) && !/[ (]node:/.test(line));
  return shorten(calls.filter((line) => !isOwnFrame(line)).join("\n")) || undefined;
}
