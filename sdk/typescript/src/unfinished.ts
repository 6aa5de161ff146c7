// Tells the host of compensations, and of the failures of children that the code has read.
//
// A child's failure counts as read unless Node reports it as an unhandled rejection.

import { failureOf } from "./failures.js";

const maxChanges = 5000;
const maxNameLength = 200;

interface Change {
  kind: string;
  name?: string;
  seq?: number;
  add: number;
}

/** The numbers of failed children, by their errors and by the promises that were rejected with these. */
const children = new WeakMap<object, number>();

export class Unfinished {
  readonly #changes = new Map<string | number, Change>();

  count(kind: "compensation_owed" | "compensation_failed", name: string, add: number): void {
    const key = `${kind} ${name}`;
    const before = this.#changes.get(key)?.add ?? 0;
    this.#changes.set(key, { kind, name: name.slice(0, maxNameLength), add: before + add });
  }

  childFailed(seq: number, error: object): void {
    children.set(error, seq);
    this.#setRead(seq, true);
  }

  unhandled(reason: unknown, promise: object): void {
    const failure = failureOf(reason);
    const seq = failure && children.get(failure);
    if (seq === undefined) return;
    children.set(promise, seq);
    this.#setRead(seq, false);
  }

  handled(promise: object): void {
    const seq = children.get(promise);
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
