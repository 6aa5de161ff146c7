// The waits of a workflow's code. Each ends with a result, a timeout or a cancellation.

import { setMaxListeners } from "node:events";
import type { Awaited } from "./branches.js";
import type { Cancelable, WaitOptions } from "./context.js";
import type { Copy } from "./copy.js";
import { type Duration, milliseconds } from "../values/duration.js";
import { Failure } from "../errors.js";
import { canceled, timedOut } from "../operations/failures.js";
import { onFirstUse, track } from "../runtime/awaited-promises.js";
import type { Scope, Waiter } from "./scope.js";
import type { ErrorClass } from "../types/step-options.js";
import { errorOf } from "./declared-errors.js";
import type { Message } from "../wire.js";

/** Ends a wait with the result of a function, or with its error. */
export type Settle = (result: () => unknown) => void;

/** Begins a wait. It returns the function that cancels it, which reports whether the wait is over at once. */
type Begin = (settle: Settle) => (error: Failure) => boolean;

/** Makes the waits of one scope. */
export class Waits {
  readonly #copy: Copy;
  readonly #scope: Scope;

  constructor(copy: Copy, scope: Scope) {
    this.#copy = copy;
    this.#scope = scope;
  }

  operation(command: Message, { signal }: Cancelable, read = (value: unknown) => value, throws?: readonly ErrorClass[]) {
    const begun: { seq?: number } = {};
    const promise = this.wait(signal, undefined, command.op === "timer" ? "timer" : "", this.begins(command, read, throws, begun));
    const awaited = this.#copy.branches.awaited.get(begun.seq ?? 0);
    if (awaited) awaited.promise = promise;
    if (awaited && this.#scope === this.#copy.root) awaited.begunIn = this.#copy.turn;
    if (awaited && this.#copy.branches.compensates && !this.#copy.settles && !["child", "timer"].includes(awaited.op))
      onFirstUse(promise, () => (awaited.isUsed = true));
    if (command.op === "child" && begun.seq) this.#copy.unfinished.watchChild(begun.seq, promise);
    return promise;
  }

  begins(
    command: Message,
    read: (value: unknown) => unknown,
    throws?: readonly ErrorClass[],
    begun?: { seq?: number },
  ): Begin {
    const copy = this.#copy;
    const outcome = (seq: number, { value, error }: Message): unknown => {
      if (!error) return value;
      const failure = errorOf(copy, command, error, throws);
      if (command.op === "child" || command.op === "step") copy.unfinished.callFailed(seq, failure);
      throw failure;
    };
    return (settle) => {
      const seq = copy.begin(command);
      if (begun) begun.seq = seq;
      const awaited: Awaited = { op: command.op, onClose: command.onClose };
      if (command.op === "child") awaited.onClose ??= copy.settles ? "default" : "terminate";
      const forget = () => copy.branches.awaited.delete(seq) && copy.operations.delete(seq);
      copy.branches.awaited.set(seq, awaited);
      copy.operations.set(seq, (news) => {
        forget();
        settle(() => read(outcome(seq, news)));
      });
      return ({ type, message }) => {
        if (["spawn", "signal", "emit"].includes(command.op)) return false;
        if (copy.branches.spares(awaited)) {
          awaited.release = () => copy.operations.get(seq)?.({ error: { type, message } });
          return false;
        }
        awaited.canceled = true;
        copy.command({ op: "cancel", seq, message, timedOut: type === timedOut || undefined });
        // A step or child is only asked to end, and the code gets its outcome.
        return command.op !== "step" && command.op !== "child" && forget();
      };
    };
  }

  take(names: string[]): Message | undefined {
    const { mailbox } = this.#copy;
    const index = mailbox.findIndex(({ name }) => names.includes(name));
    if (index < 0) return undefined;
    this.#copy.command({ op: "take", name: mailbox[index].name });
    return mailbox.splice(index, 1)[0];
  }

  /** Waits until poll returns a function, which then gives the result. */
  waitFor(options: WaitOptions, what: string, signals: string[] | undefined, poll: () => (() => unknown) | undefined) {
    const copy = this.#copy;
    return this.wait(options.signal, options.timeout, what, (settle) => {
      const wake = () => {
        let result;
        try {
          result = poll();
        } catch (error) {
          result = () => Promise.reject(error);
        }
        if (!result) return false;
        copy.waiters.delete(waiter);
        settle(result);
        return true;
      };
      const waiter: Waiter = { signals, wake };
      if (signals) copy.reads("peek");
      if (!wake()) copy.waiters.add(waiter);
      return () => copy.waiters.delete(waiter);
    });
  }

  wait(signal: AbortSignal | undefined, timeout: Duration | undefined, what: string, begin: Begin): Promise<unknown> {
    this.#copy.refuseStep();
    if (!this.#copy.inTurn()) return new Promise(() => {});
    this.#copy.mayChange();
    const cleanups: (() => void)[] = [];
    const promise = new Promise((resolve, reject) => {
      const early = this.canceled(signal);
      if (early) return this.#copy.branches.abandons() || reject(early);
      let over = false;
      const settle: Settle = (result) => {
        over = true;
        for (const cleanup of cleanups) cleanup();
        try {
          resolve(result());
        } catch (error) {
          reject(error);
        }
      };
      const cancel = begin(settle);
      if (over) return;
      this.#copy.branches.count(1);
      cleanups.push(() => this.#copy.branches.count(-1));
      const stop = (error: Failure) => cancel(error) && settle(() => Promise.reject(error));
      cleanups.push(this.onCancel(signal, stop));
      if (timeout !== undefined)
        cleanups.push(this.timer(timeout, () => stop(new Failure(timedOut, `no ${what} within ${timeout}`))));
    });
    if (this.#copy.tracksInterest) track(promise);
    if (what && cleanups.length > 0) cleanups.push(this.#copy.unfinished.watchWait(what, promise));
    return promise;
  }

  /** Starts a timer that no scope cancels, and returns the function that stops it. */
  timer(time: Duration, onDue: () => void): () => void {
    const { operations } = this.#copy;
    const seq = this.#copy.begin({ op: "timer", ms: Math.max(0, milliseconds(time)) });
    operations.set(seq, () => {
      operations.delete(seq);
      onDue();
    });
    return () => operations.delete(seq) && this.#copy.command({ op: "cancel", seq });
  }

  canceled(signal?: AbortSignal): Failure | undefined {
    if (this.#scope.error || !signal?.aborted) return this.#scope.error;
    if (!(signal.reason instanceof Failure)) return new Failure(canceled, "the wait was canceled");
    this.#copy.unfinished.waitCanceled(signal.reason);
    return signal.reason;
  }

  /** Calls a listener once, when the scope or the signal cancels. Returns the function that removes it. */
  onCancel(signal: AbortSignal | undefined, listener: (error: Failure) => void): () => void {
    const remove = () => {
      this.#scope.listeners.delete(fire);
      signal?.removeEventListener("abort", fire);
    };
    const fire = () => {
      remove();
      const error = this.canceled(signal);
      if (error && this.#copy.inTurn() && !this.#copy.looking) listener(error);
    };
    this.#scope.listeners.add(fire);
    if (signal) setMaxListeners(0, signal);
    signal?.addEventListener("abort", fire);
    return remove;
  }
}
