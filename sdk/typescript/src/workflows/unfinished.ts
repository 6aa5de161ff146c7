// Tells the host of compensations, of the children that the code awaits, and of the failures that it has read.
//
// A failure counts as read unless Node reports it as an unhandled rejection.

import type { Failure } from "../errors.js";
import { canceled, failureOf } from "../operations/failures.js";
import { onFirstUse } from "../runtime/awaited-promises.js";

const maxChanges = 5000;
const maxNameLength = 200;

type Counted = "compensation_owed" | "compensation_failed" | "branch_failure_unread";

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
  /** The types of the unread failures that come from no step or child, by the promises that were rejected with them. */
  #branches?: WeakMap<object, string>;
  /** The errors with which an AbortSignal or withTimeout has canceled waits. They can have any type. */
  #cancellations?: WeakSet<Failure>;

  count(kind: Counted, name: string, add: number): void {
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

  waitCanceled(error: Failure): void {
    this.#cancellations ??= new WeakSet();
    this.#cancellations.add(error);
  }

  unhandled(reason: unknown, promise: object): void {
    const failure = failureOf(reason);
    if (!failure) return;
    const seq = failed.get(failure);
    if (seq === undefined) return this.#branchFailed(failure, promise);
    failed.set(promise, seq);
    this.#setRead(seq, false);
  }

  handled(promise: object): void {
    const seq = failed.get(promise);
    if (seq !== undefined) this.#setRead(seq, true);
    const type = this.#branches?.get(promise);
    if (type !== undefined) this.count("branch_failure_unread", type, -1);
    this.#branches?.delete(promise);
  }

  /** Returns the changes that the host does not know yet, as a further member of a JSON object. */
  take(): string {
    if (this.#changes.size === 0) return "";
    const taken = [...this.#changes].slice(0, maxChanges);
    for (const [key] of taken) this.#changes.delete(key);
    return `,"unfinished":${JSON.stringify(taken.map(([, change]) => change))}`;
  }

  /** The host ignores this count in a run with older rules. */
  #branchFailed(failure: Failure, promise: object): void {
    if (failure.type === canceled || this.#cancellations?.has(failure) || this.#branches?.has(promise)) return;
    const type = String(failure.type ?? "");
    this.#branches ??= new WeakMap();
    this.#branches.set(promise, type);
    this.count("branch_failure_unread", type, 1);
  }

  #setRead(seq: number, read: boolean): void {
    this.#changes.set(seq, { kind: "child_failure_unread", seq, add: read ? -1 : 1 });
  }
}
