// Waits for a batch of signals. Histories depend on the order of its timers.

import type { BatchOptions, Checking } from "./context.js";
import { badSignals, type Copy } from "./copy.js";
import { parse } from "../operations/event-types.js";
import { describe } from "../errors.js";
import type { Waiter } from "./scope.js";
import type { Settle, Waits } from "./waits.js";

const defaultMax = 1000;

/** Takes no signal until it returns them all, so that a cancel loses none. */
export class BatchWaiter implements Waiter {
  /** Its stack names the line of the call. */
  readonly #error = new TypeError();
  #counted = 0;
  #isDue = false;
  #stopQuiet?: () => void;
  #stopWithin?: () => void;

  constructor(
    private readonly copy: Copy,
    private readonly waits: Waits,
    private readonly name: string,
    private readonly options: BatchOptions & Checking<unknown>,
    private readonly settle: Settle,
    private readonly mayTake: () => boolean,
  ) {}

  get signals(): string[] {
    return this.mayTake() ? [this.name] : [];
  }

  wake(isDue = false): boolean {
    const { max = defaultMax, quiet, within } = this.options;
    const waiting = this.copy.mailbox.filter(({ name }) => name === this.name);
    if (waiting.length === 0) {
      this.#stopTimers(); // another branch may have taken the signals
      return false;
    }
    this.#isDue ||= isDue;
    if (!this.mayTake()) return false;
    this.copy.reads("peek");
    if (this.#isDue || waiting.length >= max || (quiet ?? within) === undefined) {
      this.stop();
      this.settle(() => this.#take(waiting.slice(0, max)));
      return true;
    }
    if (within !== undefined) this.#stopWithin ??= this.waits.timer(within, () => this.wake(true));
    if (quiet !== undefined && waiting.length !== this.#counted) {
      this.#stopQuiet?.();
      this.#stopQuiet = this.waits.timer(quiet, () => this.wake(true));
    }
    this.#counted = waiting.length;
    return false;
  }

  stop(): boolean {
    this.#stopTimers();
    return this.copy.waiters.delete(this);
  }

  #stopTimers(): void {
    this.#stopQuiet?.();
    this.#stopWithin?.();
    this.#stopQuiet = undefined;
    this.#stopWithin = undefined;
    this.#counted = 0;
    this.#isDue = false;
  }

  /** A signal that does not fit the schema ends the batch. If it is the first signal, it is taken alone and throws. */
  #take(waiting: { input?: unknown }[]): unknown[] {
    const values: unknown[] = [];
    for (const { input } of waiting) {
      let value: unknown;
      try {
        value = parse(this.options.schema, input, `signal ${this.name}`);
      } catch (why) {
        if (values.length > 0) break;
        this.waits.take([this.name]);
        throw undecodedSignal(this.copy, this.name, this.#error, why);
      }
      if (value instanceof Promise) throw this.copy.forbid("the schema of receiveBatch must not be async");
      this.waits.take([this.name]);
      values.push(value);
    }
    return values;
  }
}

/** Reports a signal that does not fit its schema, and returns the given error with the reason as its message. */
export function undecodedSignal(copy: Copy, name: string, error: TypeError, why: unknown): TypeError {
  badSignals.set(error, name);
  error.message = why instanceof Error ? why.message : describe(why);
  copy.reportUndecoded(error.message);
  return error;
}
