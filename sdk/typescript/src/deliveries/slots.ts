// Counts the deliveries that a consumer handles at a time, and notices handlers that hang.

import { EdriError } from "../errors.js";

// Node fires a timer at once if it is longer than this.
const maxTimerMs = 2 ** 31 - 1;

/** The place of one delivery. */
export interface Slot {
  /** Says that the handler hangs, unless it returns within this time. */
  expectReturn(withinMs: number): void;
  returned(): void;
}

export class Slots {
  #taken = 0;
  readonly #hung = new Set<Slot>();
  #onChange = () => {};

  constructor(private readonly count: number) {}

  get free(): number {
    return this.count - this.#taken;
  }

  get allHang(): boolean {
    return this.#hung.size >= this.count;
  }

  /** Takes a slot until the work has ended. */
  take(work: (slot: Slot) => Promise<void>): void {
    let timer: number | undefined;
    const hang = () => {
      this.#hung.add(slot);
      this.#onChange();
    };
    const slot: Slot = {
      expectReturn(withinMs) {
        if (withinMs <= maxTimerMs) timer = setTimeout(hang, withinMs);
      },
      returned: () => {
        clearTimeout(timer);
        this.#hung.delete(slot);
      },
    };
    this.#taken++;
    void work(slot).finally(() => {
      this.#taken--;
      this.#onChange();
    });
  }

  /** Waits until a slot becomes free, or a handler hangs. Only one caller may wait at a time. */
  change(): Promise<void> {
    return new Promise((resolve) => (this.#onChange = resolve));
  }

  /** Waits until only hung handlers have slots. */
  async drain(): Promise<void> {
    while (this.#taken > this.#hung.size) await this.change();
  }
}

/** Returns the error of a consumer whose handlers all hang. */
export function stalled(subscription: string, timeoutMs: number): EdriError {
  const problem = `every handler has run for more than twice its timeout of ${timeoutMs} ms`;
  return new EdriError("deadline_exceeded", `subscription ${subscription}: ${problem}: restart the program`);
}
