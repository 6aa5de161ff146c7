// Stops the branches that a failed or canceled function leaves. docs/internals/host-commands.md has the rules.

import { Failure } from "../errors.js";
import { canceled } from "../operations/failures.js";
import type { Scope, Waiter } from "./scope.js";
import type { Message } from "../wire.js";

const graceMs = 60_000;
/** After so many refused waits, a loop that ignores failures is abandoned. */
const maxRefusals = 10_000;

/** An operation that the code waits for. */
export interface Awaited {
  op: string;
  onClose?: string;
  canceled?: boolean;
  promise?: object;
  /** The turn in which the workflow's own context has begun it. */
  begunIn?: Message;
  /** A compensation has used the promise. In a run with older rules, nothing shows whether it has lost a race. */
  isUsed?: boolean;
  /** Ends the wait for a child that is left to its close policy. */
  release?: () => void;
}

/** The members of a Copy that its branches use. */
interface BranchOwner {
  readonly root: Scope;
  readonly waiters: Set<Waiter>;
  readonly operations: Map<number, (news: Message) => void>;
  begin(command: Message): number;
  adopts(name: string): boolean;
}

export class Branches {
  /** By their numbers. */
  readonly awaited = new Map<number, Awaited>();
  /** The run was asked to end. */
  runCanceled = false;
  stopping = false;
  /** The compensations have begun. */
  compensates = false;

  #waits = 0;
  /** The code has had two waits at a time. A branch may be between two waits now. */
  #concurrent = false;
  #refusals = 0;
  /** The operations from before the first stop. */
  #earlier?: Set<Awaited>;
  #grace?: number;

  constructor(private readonly copy: BranchOwner) {}

  /** Counts a wait that begins or ends. */
  count(change: 1 | -1): void {
    this.#waits += change;
    this.#concurrent ||= this.#waits > 1;
  }

  /** Reports whether the end of the function has to call stop. */
  needStop(): boolean {
    return (this.#concurrent || this.#waits > 0) && this.copy.adopts("edri.cleanup");
  }

  /** Cancels the branches, and waits for their cleanup. */
  async stop(): Promise<void> {
    const { copy } = this;
    this.stopping = true;
    this.#earlier ??= new Set(this.awaited.values());
    copy.root.cancel(new Failure(canceled, "the workflow's function has failed"));
    await this.whenAllWait(() => this.#activity() !== "work");
    if (this.#activity() === "wait" && this.#grace === undefined) {
      const seq = copy.begin({ op: "timer", ms: graceMs });
      copy.operations.set(seq, () => copy.operations.delete(seq));
      this.#grace = seq;
    }
    await this.whenAllWait(() => this.#activity() === "done");
    this.stopping = false;
    if (!this.runCanceled) copy.root.error = undefined; // a compensation may use the function's context
  }

  /** Reports whether a failure leaves a child to its close policy. */
  spares(awaited: Awaited): boolean {
    const failing = this.stopping && !this.runCanceled;
    const isCanceled = awaited.onClose === "cancel" || awaited.onClose === "default";
    return failing && awaited.op === "child" && !isCanceled && !!this.#earlier?.has(awaited);
  }

  /** Ends the waits for spared children, and reports whether there were any. */
  release(): boolean {
    const spared = [...this.awaited.values()].filter(({ release }) => release);
    for (const { release } of spared) release?.();
    return spared.length > 0;
  }

  /** Counts a wait that a canceled context refuses, and reports whether it must never end. */
  abandons(): boolean {
    return this.stopping && ++this.#refusals > maxRefusals;
  }

  #activity(): "work" | "wait" | "done" {
    let waits = false;
    for (const each of this.awaited.values()) {
      if (each.canceled) return "work";
      if (each.release || each.onClose === "abandon") continue;
      if (each.op !== "timer" && each.op !== "event" && !(each.op === "child" && this.#earlier?.has(each))) return "work";
      waits = true;
    }
    return waits && (this.#grace === undefined || this.copy.operations.has(this.#grace)) ? "wait" : "done";
  }

  /** Waits until all other code waits, and a condition holds. */
  whenAllWait(holds: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      const waiter: Waiter = {
        wake: () => {
          if (!holds()) return false;
          resolve();
          return this.copy.waiters.delete(waiter);
        },
      };
      this.copy.waiters.add(waiter);
    });
  }
}
