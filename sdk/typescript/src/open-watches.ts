// The watches of one client. They begin before its next write, and end when it is closed.

import { Tries } from "./tries.js";

// A watch makes these calls to find its beginning. None of them changes a key.
const reads = ["Cluster/Status", "Keys/Get", "Keys/List"];

export class OpenWatches {
  /** How often the client was closed. A watch has ended if this number has grown since its creation. */
  closings = 0;
  /** For each watch that still needs its beginning, a function that finds it or makes the watch fail. */
  readonly beginners = new Map<object, (tries: Tries) => Promise<void>>();
  /** Interrupts the calls that watches are making. */
  readonly calls = new Set<AbortController>();

  mustBeginBefore(procedure: string): boolean {
    return this.beginners.size > 0 && !reads.includes(procedure);
  }

  async begin(timeoutMs: number): Promise<void> {
    await Promise.all([...this.beginners.values()].map((begin) => begin(new Tries(timeoutMs))));
  }

  end(): void {
    this.closings++;
    this.beginners.clear();
    for (const call of this.calls) call.abort();
  }
}
