// Errors and values in the lines of the host protocol.

import { describe, Failure } from "../errors.js";
import { toJSON } from "../values/exact-json.js";
import type { Message } from "../wire.js";

export const canceled = "edri.canceled";
export const timedOut = "edri.timeout";

// Three bytes for each character still fit a line of 8 MiB. The host refuses values of over 1 MiB itself.
const maxLength = 2 << 20;
const maxMessageLength = 8 << 10;

/** The Failure of each declared error, whose own fields may have the same names. */
export const recorded = new WeakMap<Error, Failure>();

export function decodeFailure({ type, message = "", details }: Message): Failure {
  return new Failure(type, message, { details });
}

/** Returns the failure that an error stands for, or nothing for a bug. Promise.any throws several: a cancel counts, or else the first. */
export function failureOf(error: unknown): Failure | undefined {
  if (!(error instanceof AggregateError)) return error instanceof Failure ? error : undefined;
  const all = error.errors.map(failureOf);
  return all.includes(undefined) ? undefined : (all.find((each) => each?.type === canceled) ?? all[0]);
}

export function encodeFailure(error: unknown): Message {
  if (!(error instanceof Failure)) {
    const type = error instanceof Error ? String(error.name) : "Error";
    return { type, message: shorten(describe(error).replace(type + ": ", "")) };
  }
  const failure = recorded.get(error) ?? error;
  const { details } = failure;
  const message = describe(failure.message); // Object.assign may have put anything there
  const type = String(failure.type ?? ""); // such as the status 404
  const final = Boolean(failure.final);
  try {
    encodeValue(details ?? null);
  } catch (why) {
    return { type, message: shorten(`${message} (without its details: ${describe(why)})`), final };
  }
  return { type, message: shorten(message), details, final };
}

export function shorten(text: string): string {
  return text.slice(0, maxMessageLength).replace(/\p{Surrogate}/gu, "\uFFFD");
}

/** Returns JSON that fits a line. */
export function encodeValue(value: unknown): string {
  return checkLength(toJSON(value));
}

/** Throws unless the JSON fits a line. */
export function checkLength(text: string, advice = ""): string {
  if (text.length <= maxLength) return text;
  throw new Failure("edri.too_large", `the value has ${text.length} characters, and the limit is 1 MiB${advice}`, {
    final: true,
  });
}
