// Notices when a client moves to another epoch, and guards its expected revisions from then on.
//
// A restored cluster gives old revisions to new changes. So a client that has moved may expect no higher revision
// of a stream or key than it has seen in the new epoch. The cluster itself refuses a lower one.

import { EdriError } from "../errors.js";
import type { Message } from "../wire.js";

// Bounds each half of the remembered names. A forgotten name must be read again.
const maxSeen = 50_000;
// Before a remembered name, it stands for the refusal of its revision.
const refused = "refused ";

/** Epochs are in hex. */
export class Epochs {
  current = "";
  moves = 0;
  #seen = new Map<string, number>();
  #older = new Map<string, number>();

  constructor(private readonly warn: (message: string, error: unknown) => void) {}

  /** Notes and returns the epoch of an answer. An answer of a proxy names none. */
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
  sawStream(epoch: string, stream: string, revision: number): void {
    if (this.moves) this.#saw(epoch, streamName(stream), revision);
  }

  /**
   * Notes a read that finds nothing, as after a snapshot. That allows only a revision which was refused before:
   * the snapshot may be from the old epoch, so the program must hear of it once.
   */
  sawEmptyRead(epoch: string, stream: string): void {
    this.sawStream(epoch, stream, this.#highest(refused + streamName(stream)));
  }

  sawKey(epoch: string, bucket: string, { key, revision = 0 }: Message): void {
    if (this.moves) this.#saw(epoch, keyName(bucket, key), Number(revision));
  }

  sawAnswer(epoch: string, procedure: string, request: Message, answer: Message): void {
    if (!this.moves) return;
    if (procedure === "Keys/Get") {
      this.sawKey(epoch, request.bucket, answer);
    } else if (procedure === "Keys/List") {
      for (const key of answer.keys ?? []) this.sawKey(epoch, request.bucket, key);
    } else if (procedure === "Subscriptions/Fetch") {
      for (const { event } of answer.deliveries ?? []) this.sawStream(epoch, event.stream, Number(event.revision ?? 0));
    }
  }

  sawResult(epoch: string, ops: Message[], { results = [] }: Message): void {
    if (!this.moves) return;
    for (const [i, op] of ops.entries()) {
      const revision = (results[i]?.appended ?? results[i]?.keyChanged)?.revision;
      if (revision) this.#saw(epoch, expectation(op).name, Number(revision));
    }
  }

  /** Returns an error if a commit expects a revision that may be from another epoch. */
  refusal(ops: Message[]): EdriError | undefined {
    if (!this.moves) return undefined;
    const appends = new Map<string, number>(); // of this commit
    const stale = ops.map(expectation).filter(({ name, revision }, i) => {
      const earlier = appends.get(name) ?? 0;
      if (ops[i].append) appends.set(name, earlier + 1);
      return revision > this.#highest(name) + earlier;
    });
    if (!stale.length) return undefined;
    for (const { name, revision } of stale) this.#saw(this.current, refused + name, revision);
    const doubt = `revision ${stale[0].revision} of ${stale[0].name} may mean another state`;
    return new EdriError(
      "epoch_changed",
      `the cluster was restored or replaced, so ${doubt}; read it again with this client`,
    );
  }

  #highest(name: string): number {
    return this.#seen.get(name) ?? this.#older.get(name) ?? 0;
  }

  #saw(epoch: string, name: string, revision: number): void {
    if (epoch !== this.current) return;
    if (this.#seen.size >= maxSeen) {
      this.#older = this.#seen;
      this.#seen = new Map();
    }
    this.#seen.set(name, Math.max(revision, this.#highest(name)));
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
  if (op.checkStream) {
    const { stream, revision = 0 } = op.checkStream;
    return { name: streamName(stream), revision: Number(revision) };
  }
  const { bucket, key, revision = 0 } = op.putKey ?? op.deleteKey ?? op.compareKey ?? {};
  return { name: keyName(bucket, key), revision: Number(revision) };
}
