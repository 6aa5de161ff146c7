// Notices when a client moves to another epoch, and guards its expected revisions from then on.
//
// A restored cluster gives old revisions to new changes. So a client that has moved may expect a revision
// only of a stream or key that it has seen in the new epoch.

import { EdriError } from "./errors.js";
import type { Message } from "./wire.js";

// Bounds each half of the remembered names. A forgotten name must be read again.
const maxSeen = 50_000;
// Before a remembered name, it stands for the refusal of its revision.
const refused = "refused ";

/** Epochs are in hex. */
export class Epochs {
  current = "";
  moves = 0;
  #seen = new Set<string>();
  #older = new Set<string>();

  constructor(private readonly warn: (message: string, error: unknown) => void) {}

  /** Notes and returns the epoch of an answer. Older nodes name it only in their status. */
  meet(epoch = this.current): string {
    const before = this.current;
    this.current = epoch;
    if (before && before !== epoch) {
      this.moves++;
      this.#seen.clear();
      this.#older.clear();
      const why = "the cluster was restored or replaced, or the addresses are of separate clusters";
      this.warn(`edri: the client has moved from epoch ${before} to ${epoch}`, new EdriError("epoch_changed", why));
    }
    return epoch;
  }

  /** Notes that the program gets a stream's revision from an epoch. */
  sawStream(epoch: string, stream: string): void {
    if (this.moves) this.#saw(epoch, streamName(stream));
  }

  /**
   * Notes a read that may find nothing, as after a snapshot. That counts only after a refusal: the snapshot may be
   * from the old epoch, so the program must hear of it once.
   */
  sawRead(epoch: string, stream: string): void {
    if (this.#hasSeen(refused + streamName(stream))) this.sawStream(epoch, stream);
  }

  sawKey(epoch: string, bucket: string, key: string): void {
    if (this.moves) this.#saw(epoch, keyName(bucket, key));
  }

  sawAnswer(epoch: string, procedure: string, request: Message, answer: Message): void {
    if (!this.moves) return;
    if (procedure === "Keys/Get") {
      this.sawKey(epoch, request.bucket, request.key);
    } else if (procedure === "Keys/List") {
      for (const { key } of answer.keys ?? []) this.sawKey(epoch, request.bucket, key);
    } else if (procedure === "Subscriptions/Fetch") {
      for (const { event } of answer.deliveries ?? []) this.sawStream(epoch, event.stream);
    }
  }

  sawResult(epoch: string, ops: Message[], { results = [] }: Message): void {
    if (!this.moves) return;
    for (const [i, op] of ops.entries()) {
      if ((results[i]?.appended ?? results[i]?.keyChanged)?.revision) this.#saw(epoch, expectation(op).name);
    }
  }

  /** Returns an error if a commit expects a revision that may be from another epoch. */
  refusal(ops: Message[]): EdriError | undefined {
    if (!this.moves) return undefined;
    const stale = ops.map(expectation).filter(({ name, revision }) => revision > 0 && !this.#hasSeen(name));
    if (!stale.length) return undefined;
    for (const { name } of stale) this.#saw(this.current, refused + name);
    const doubt = `revision ${stale[0].revision} of ${stale[0].name} may mean another state`;
    return new EdriError(
      "epoch_changed",
      `the cluster was restored or replaced, so ${doubt}; read it again with this client`,
    );
  }

  #hasSeen(name: string): boolean {
    return this.#seen.has(name) || this.#older.has(name);
  }

  #saw(epoch: string, name: string): void {
    if (epoch !== this.current) return;
    if (this.#seen.size >= maxSeen) {
      this.#older = this.#seen;
      this.#seen = new Set();
    }
    this.#seen.add(name);
  }
}

const streamName = (stream: string) => `stream ${JSON.stringify(stream)}`;

const keyName = (bucket: string, key: string) => `key ${JSON.stringify(key)} of bucket "${bucket || "default"}"`;

/** Returns an operation's stream or key, and the revision that it expects; 0 for none. */
function expectation(op: Message): { name: string; revision: number } {
  if (op.append) {
    const { stream, event, revision = 0 } = op.append;
    const name = streamName(stream || event.attributes.subject?.ceString || event.source);
    return { name, revision: Number(revision) };
  }
  const { bucket, key, revision = 0 } = op.putKey ?? op.deleteKey ?? op.compareKey ?? {};
  return { name: keyName(bucket, key), revision: Number(revision) };
}
