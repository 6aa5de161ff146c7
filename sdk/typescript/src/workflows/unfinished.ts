// Tells the host of compensations, of the children that the code awaits, and of the failures that it has read.
//
// A failure counts as read unless Node reports it as an unhandled rejection.

import { failureOf } from "../operations/failures.js";
import { onFirstUse } from "../runtime/awaited-promises.js";

const maxChanges = 5000;
const maxNameLength = 200;

interface Change {
  kind: string;
  name?: string;
  seq?: number;
  add: number;
}

/** The numbers of failed steps and children, by their errors and by the promises that were rejected with these. */
const failed = new WeakMap<object, number>();

export class Unfinished {
  readonly #changes = new Map<string | number, Change>();
  /** Describes the open waits for timers, signals and conditions that no code has awaited. */
  readonly unawaited = new Map<object, string>();

  count(kind: "compensation_owed" | "compensation_failed", name: string, add: number): void {
    const key = `${kind} ${name}`;
    const before = this.#changes.get(key)?.add ?? 0;
    this.#changes.set(key, { kind, name: name.slice(0, maxNameLength), add: before + add });
  }

  watchChild(seq: number, promise: object): void {
    onFirstUse(promise, () => this.#changes.set(`awaited ${seq}`, { kind: "child_not_awaited", seq, add: -1 }));
  }

  /** Returns the function to call when the wait ends. */
  watchWait(what: string, promise: object): () => void {
    const forget = () => void this.unawaited.delete(promise);
    this.unawaited.set(promise, what);
    onFirstUse(promise, forget);
    return forget;
  }

  callFailed(seq: number, error: object): void {
    failed.set(error, seq);
    this.#setRead(seq, true);
  }

  unhandled(reason: unknown, promise: object): void {
    const failure = failureOf(reason);
    const seq = failure && failed.get(failure);
    if (seq === undefined) return;
    failed.set(promise, seq);
    this.#setRead(seq, false);
  }

  handled(promise: object): void {
    const seq = failed.get(promise);
    if (seq !== undefined) this.#setRead(seq, true);
  }

  /** Returns the changes that the host does not know yet, as a further member of a JSON object. */
  take(): string {
    if (this.#changes.size === 0) return "";
    const taken = [...this.#changes].slice(0, maxChanges);
    for (const [key] of taken) this.#changes.delete(key);
    return `,"unfinished":${JSON.stringify(taken.map(([, change]) => change))}`;
  }

  #setRead(seq: number, read: boolean): void {
    this.#changes.set(seq, { kind: "child_failure_unread", seq, add: read ? -1 : 1 });
  }
}
