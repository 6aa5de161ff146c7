import { inspect } from "node:util";
import { checked, integer, ms, optional } from "./checks/rules.js";
import { problemText } from "./checks/problem-text.js";

// Errors may be each other's causes.
const maxCauses = 10;

const failureMark = Symbol.for("edri.Failure");

/** A call failed. If it was a commit, it had no effect and never will. */
export class EdriError extends Error {
  override name = "EdriError";

  constructor(
    /** edri's error code, such as "revision_conflict". */
    readonly code: string,
    readonly detail: string,
    /** For "check_failed": the error of each failed operation, by its index in the commit. */
    readonly violations: ReadonlyMap<number, EdriError> = new Map(),
    /** For "exists" of an idempotency key, and for "id_conflict": the position of the earlier event. */
    readonly position?: number,
  ) {
    super(`${code}: ${detail}` + [...violations].map(([i, e]) => `; operation ${i}: ${e.message}`).join(""));
  }
}

/** The token function failed, so nothing was sent. Its issuer may be back soon. */
export class NoToken extends EdriError {}

/** A write may have taken effect, or may do so later. This is not an EdriError, because it is not a failure. */
export class OutcomeUnknown extends Error {
  override name = "OutcomeUnknown";
}

/** A negative answer to a request (RFC 9457). A handler throws it, and so does the caller's call. */
export class Problem extends Error {
  override name = "Problem";

  constructor(
    readonly status: number,
    readonly title: string,
    readonly detail = "",
    readonly type = "about:blank",
  ) {
    super(`${status} ${problemText(title)}` + (detail ? `: ${problemText(detail)}` : ""));
    this.status = checked(integer, status, "status of Problem");
    this.title = problemText(title);
    this.detail = problemText(detail);
    this.type = problemText(type) || "about:blank";
  }
}

/** A run ended without a result. */
export class RunFailed extends Error {
  override name = "RunFailed";

  constructor(
    readonly status: "failed" | "canceled" | "terminated" | "timed_out",
    readonly type: string,
    message: string,
    readonly details?: unknown,
  ) {
    super(message);
  }
}

/**
 * The error of a step, run, query or update. Its type, message and details reach every caller.
 * A workflow fails if it throws a Failure. Any other error pauses it.
 */
export class Failure extends Error {
  override name = "Failure";
  readonly details: unknown;
  /** A step that throws it is not retried. */
  readonly final: boolean;

  /** `details` is a JSON value with more information, and `cause` the error that led to this one. A `final` failure is not retried. */
  constructor(
    readonly type: string,
    message = type,
    options: { details?: unknown; final?: boolean; cause?: unknown } = {},
  ) {
    super(message, options);
    this.details = options.details;
    this.final = options.final ?? false;
    Object.defineProperty(this, failureMark, { value: true });
  }

  /** A library may have its own copy of this package. Its failures count too. */
  static [Symbol.hasInstance](value: unknown): boolean {
    if (this !== Failure) return Function.prototype[Symbol.hasInstance].call(this, value);
    return value instanceof Error && failureMark in value;
  }
}

/** A retry cannot help: a handler's event goes to the dead letters, and a step fails. */
export class Reject extends Error {
  override name = "Reject";
}

/** Try a handler or a step again after this delay instead of the backoff. */
export class Retry extends Error {
  override name = "Retry";

  constructor(
    reason: string,
    readonly delayMs: number,
  ) {
    super(reason);
    this.delayMs = checked(optional(ms), delayMs, "delayMs of Retry");
  }
}

/** The errors "not_found" that are about a bucket, and not about one of its keys. */
export const missingBuckets = new WeakSet<object>();

export function hasCode(error: unknown, ...codes: string[]): boolean {
  return error instanceof EdriError && codes.includes(error.code);
}

/** Returns the text of anything that was thrown, with its causes. */
export function describe(thrown: unknown): string {
  const texts: string[] = [];
  for (const errors = [thrown]; errors.length && texts.length < maxCauses;) {
    const error = errors.shift();
    try {
      if (error instanceof AggregateError) errors.push(...error.errors.slice(0, maxCauses));
      if (error instanceof Error && error.cause !== undefined) errors.push(error.cause);
      const plain = error instanceof Error || typeof error === "string";
      texts.push(plain ? String(error) : inspect(error, { breakLength: Infinity, depth: 3 }));
    } catch {
      texts.push("an error without a text"); // a getter or toString of it has thrown
    }
  }
  return texts.join("; caused by ");
}
