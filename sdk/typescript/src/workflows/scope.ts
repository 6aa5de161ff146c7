// The waits of a workflow's code, and their cancellation.

import type { Failure } from "../errors.js";

/** A wait for a signal or a condition. */
export interface Waiter {
  signals?: readonly string[];
  /** Ends the wait if it can, and reports whether it did. */
  wake(): boolean;
}

/** The waits that are canceled together. */
export class Scope {
  error?: Failure;
  readonly listeners = new Set<(error: Failure) => void>();

  cancel(error: Failure): void {
    if (this.error) return;
    this.error = error;
    for (const listener of [...this.listeners]) if (this.listeners.delete(listener)) listener(error);
  }
}
