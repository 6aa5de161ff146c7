// Notices when a client moves to another epoch. revisions.ts guards its expected revisions from then on.

import { EdriError } from "../errors.js";

/** The epochs to which a client or a worker of this process has moved. */
export const restoredEpochs = new Set<string>();

/** Epochs are in hex. */
export class Epochs {
  current = "";
  moves = 0;

  constructor(private readonly warn: (message: string, error: unknown) => void) {}

  /** Notes and returns the epoch of an answer. An answer of a proxy names none. */
  meet(epoch = this.current): string {
    const before = this.current;
    this.current = epoch;
    if (before && before !== epoch) {
      this.moves++;
      restoredEpochs.add(epoch);
      const why = "the cluster was restored or replaced, or the addresses are of separate clusters";
      this.warn(`edri: the client has moved from epoch ${before} to ${epoch}`, new EdriError("epoch_changed", why));
    }
    return epoch;
  }
}
