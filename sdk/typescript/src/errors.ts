/** A call failed. If it was a commit, it had no effect and never will. */
export class EdriError extends Error {
  override name = "EdriError";

  constructor(
    /** edri's error code, such as "revision_conflict". */
    readonly code: string,
    readonly detail: string,
    /** For "check_failed": the error of each failed operation, by its index in the commit. */
    readonly violations: ReadonlyMap<number, EdriError> = new Map(),
  ) {
    super(`${code}: ${detail}` + [...violations].map(([i, e]) => `; operation ${i}: ${e.message}`).join(""));
  }
}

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
    super(`${status} ${title}` + (detail && `: ${detail}`));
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

/** Thrown by a handler: a retry cannot help, so the event goes to the dead letters. */
export class Reject extends Error {
  override name = "Reject";
}

/** Thrown by a handler: deliver the event again after this delay, instead of the backoff. */
export class Retry extends Error {
  override name = "Retry";

  constructor(
    reason: string,
    readonly delayMs: number,
  ) {
    super(reason);
  }
}

export function hasCode(error: unknown, ...codes: string[]): boolean {
  return error instanceof EdriError && codes.includes(error.code);
}
