// The watches of one client. They begin before its next write, and end when it is closed.
// An iteration of follow ends in the same way.

import { Tries } from "./tries.js";

// A watch makes these calls to find its beginning. None of them changes a key.
const reads = ["Cluster/Status", "Keys/Get", "Keys/List"];

export class OpenWatches {
  /** How often the client was closed. A watch has ended if this number has grown since its creation. */
  #closings = 0;
  /** For each watch that still needs its beginning, a function that finds it or makes the watch fail. */
  readonly beginners = new Map<object, (tries: Tries) => Promise<void>>();
  /** Interrupts the calls that watches are making. */
  readonly #calls = new Set<AbortController>();

  mustBeginBefore(procedure: string): boolean {
    return this.beginners.size > 0 && !reads.includes(procedure);
  }

  async begin(timeoutMs: number): Promise<void> {
    await Promise.all([...this.beginners.values()].map((begin) => begin(new Tries(timeoutMs))));
  }

  /** Iterates until the client is closed. That is the program's own wish, so it is no error. */
  untilClosed<T>(own: AbortSignal | undefined, iterate: (signal: AbortSignal) => AsyncGenerator<T, void>): AsyncGenerator<T, void> {
    return this.#iterate(this.#closings, own, iterate);
  }

  async *#iterate<T>(
    closings: number,
    own: AbortSignal | undefined,
    iterate: (signal: AbortSignal) => AsyncGenerator<T, void>,
  ): AsyncGenerator<T, void> {
    if (this.#closings !== closings) return;
    const { signal, release } = this.interruptible(own);
    try {
      yield* iterate(signal);
    } catch (error) {
      if (this.#closings === closings || own?.aborted) throw error;
    } finally {
      release();
    }
  }

  /** Returns a signal that aborts with the caller's own signal, or when the client is closed. */
  interruptible(own: AbortSignal | undefined): { signal: AbortSignal; release: () => void } {
    const call = new AbortController();
    const abort = () => call.abort(own?.reason);
    if (own?.aborted) abort();
    own?.addEventListener("abort", abort);
    this.#calls.add(call);
    const release = () => {
      own?.removeEventListener("abort", abort);
      this.#calls.delete(call);
    };
    return { signal: call.signal, release };
  }

  end(): void {
    this.#closings++;
    this.beginners.clear();
    for (const call of this.#calls) call.abort();
  }
}
