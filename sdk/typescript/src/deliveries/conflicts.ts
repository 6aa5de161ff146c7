// What a consumer does when the cluster refuses a handler's effects. Go's package consumer has the same rules.

import { EdriError } from "../errors.js";
import type { Message } from "../wire.js";

const firstPauseMs = 10;
const longestPauseMs = 4000;

/** Returns the time until the next call, or undefined if the refusal of the effects fails the attempt. */
export function pauseAfterConflict(effects: readonly Message[], refusal: unknown, elapsedMs: number, timeoutMs: number): number | undefined {
  if (!(refusal instanceof EdriError) || elapsedMs >= timeoutMs) return undefined;
  const first = Math.min(...refusal.violations.keys()); // the settlement comes before the effects
  if (refusal.violations.get(first)?.code !== "revision_conflict") return undefined;
  if (!effects[first - 1]?.append?.event.attributes.edridecided) return undefined;
  return Math.random() * Math.min(Math.max(elapsedMs, firstPauseMs), longestPauseMs, timeoutMs - elapsedMs);
}

/** Reports whether a retry could outlast the refusal, and then do the work twice, such as start a second run. */
export function isFinal(refusal: unknown): boolean {
  if (!(refusal instanceof EdriError)) return false;
  const codes = [refusal, ...refusal.violations.values()].map((error) => error.code);
  return (codes.includes("exists") || codes.includes("id_conflict")) && !codes.includes("revision_conflict");
}
