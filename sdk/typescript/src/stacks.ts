// The stack of a failed step, for the run's history.

import { shorten } from "./failures.js";

const ownFile = new URL(import.meta.url);
// In a bundle, this code shares its file with the program.
const ownFolder = /\/stacks\.[jt]s$/.test(ownFile.pathname) ? new URL(".", ownFile).href : undefined;

/** Returns the calls in an error's stack, without those of this package and of Node.js. */
export function stackOf(error: unknown): string | undefined {
  if (!(error instanceof Error) || typeof error.stack !== "string") return undefined;
  const calls = error.stack.split("\n").filter((line) => /^ +at /.test(line) && !/[ (]node:/.test(line));
  return shorten(calls.filter((line) => !ownFolder || !line.includes(ownFolder)).join("\n")) || undefined;
}
