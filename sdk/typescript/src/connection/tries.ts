// The state that the attempts of one call share.

import { refuseClient } from "../runtime/guards.js";

/** The attempts of one call. */
export class Tries {
  /** An attempt may have been executed, although no result came. */
  inDoubt = false;
  /** The epoch of the last answer. */
  epoch = "";
  failures = 0;
  /** Attempts whose token was refused. */
  refusals = 0;
  /** Why each node failed last. One may refuse connections, while another says that there is no leader. */
  readonly reasons = new Map<string, string>();
  /** The cause to name if a node has taken the last attempt, and its answer has not come in time. */
  ifUnanswered = "";
  readonly #deadline: number;

  /** After stop, no further attempt begins. */
  constructor(
    timeoutMs: number,
    readonly stop?: AbortSignal,
  ) {
    refuseClient();
    this.#deadline = performance.now() + timeoutMs;
  }

  get leftMs(): number {
    return Math.max(0, this.#deadline - performance.now());
  }
}
