// Notices when a client moves to another epoch, and guards its expected revisions from then on.
//
// A restored cluster gives old revisions to new changes. So a client that has moved may expect no higher revision
// of a stream or key than it has seen in the new epoch. The cluster itself refuses a lower one.
//
// A worker's code may read with any client. So its effects are checked against the revisions that the whole process has seen.

import { EdriError } from "../errors.js";
import type { Message } from "../wire.js";

// Bounds each half of the remembered names. A forgotten name must be read again.
const maxSeen = 50_000;
// Before a remembered name, it stands for the refusal of its revision.
const refused = "refused ";

interface Expectation {
  name: string;
  /** 0 for none. */
  revision: number;
  appends: boolean;
}

/** The highest revision of each stream and key that was seen in one epoch. */
export class Revisions {
  #seen = new Map<string, number>();
  #older = new Map<string, number>();

  constructor(private readonly remedy: string) {}

  saw(name: string, revision: number): void {
    if (this.#seen.size >= maxSeen) {
      this.#older = this.#seen;
      this.#seen = new Map();
    }
    this.#seen.set(name, Math.max(revision, this.#highest(name)));
  }

  /**
   * Notes a read that finds nothing, as after a snapshot. That allows only a revision which was refused before:
   * the snapshot may be from the old epoch, so the program must hear of it once.
   */
  sawEmptyRead(stream: string): void {
    this.saw(streamName(stream), this.#highest(refused + streamName(stream)));
  }

  /** Returns an error if a commit expects a revision that may be from another epoch. */
  refusal(expectations: Expectation[]): EdriError | undefined {
    const counts = new Map<string, number>(); // the appends of this commit
    const stale = expectations.filter(({ name, revision, appends }) => {
      const earlier = counts.get(name) ?? 0;
      if (appends) counts.set(name, earlier + 1);
      return revision > this.#highest(name) + earlier;
    });
    if (!stale.length) return undefined;
    for (const { name, revision } of stale) this.saw(refused + name, revision);
    const doubt = `revision ${stale[0].revision} of ${stale[0].name} may mean another state`;
    return new EdriError("epoch_changed", `the cluster was restored or replaced, so ${doubt}; ${this.remedy}`);
  }

  /** Throws the refusal of a handler's effects. */
  checkOps(ops: Message[]): void {
    this.#check(ops.map(expectation));
  }

  /** Throws the refusal of effects in the form of the worker protocol. */
  checkEffects({ append = [], put = [], delete: deletes = [] }: Record<string, Message[] | undefined>): void {
    const ofStreams = append.filter(({ at, cancel }) => !at && !cancel).map(({ stream, event, expected = 0, checkOnly }) => {
      return { name: streamName(stream || event?.subject || event?.source), revision: Number(expected), appends: !checkOnly };
    });
    const ofKeys = [...put, ...deletes].map(({ bucket, key, expected = 0 }) => {
      return { name: keyName(bucket, key), revision: Number(expected), appends: false };
    });
    this.#check([...ofStreams, ...ofKeys]);
  }

  /** Also notes the revisions that the appends make. The code can count them, and no host reports them. */
  #check(expectations: Expectation[]): void {
    const refusal = this.refusal(expectations);
    if (refusal) throw refusal;
    const heads = new Map<string, number>();
    for (const { name, revision, appends } of expectations) {
      if (appends) heads.set(name, Math.max(heads.get(name) ?? 0, revision) + 1);
    }
    for (const [name, revision] of heads) this.saw(name, revision);
  }

  #highest(name: string): number {
    return this.#seen.get(name) ?? this.#older.get(name) ?? 0;
  }
}

/** Has an entry for each epoch to which a client or a worker of this process has moved. */
export const seenInProcess = new Map<string, Revisions>();

export function noteMove(epoch: string): void {
  if (!seenInProcess.has(epoch)) seenInProcess.set(epoch, new Revisions("read it again in this process, or restart the worker"));
}

/** Epochs are in hex. */
export class Epochs {
  current = "";
  moves = 0;
  /** The client belongs to a worker, whose handlers cannot read with it. */
  isOfWorker = false;
  /** Since the last move. */
  #seen?: Revisions;

  constructor(private readonly warn: (message: string, error: unknown) => void) {}

  /** Notes and returns the epoch of an answer. An answer of a proxy names none. */
  meet(epoch = this.current): string {
    const before = this.current;
    this.current = epoch;
    if (before && before !== epoch) {
      this.moves++;
      noteMove(epoch);
      this.#seen = this.isOfWorker ? seenInProcess.get(epoch) : new Revisions("read it again with this client");
      const why = "the cluster was restored or replaced, or the addresses are of separate clusters";
      this.warn(`edri: the client has moved from epoch ${before} to ${epoch}`, new EdriError("epoch_changed", why));
    }
    return epoch;
  }

  /** Notes that the program gets a stream's revision from an epoch. */
  sawStream(epoch: string, stream: string, revision: number): void {
    if (seenInProcess.has(epoch)) this.#saw(epoch, streamName(stream), revision);
  }

  sawEmptyRead(epoch: string, stream: string): void {
    seenInProcess.get(epoch)?.sawEmptyRead(stream);
    if (epoch === this.current) this.#seen?.sawEmptyRead(stream);
  }

  sawKey(epoch: string, bucket: string, { key, revision = 0 }: Message): void {
    if (seenInProcess.has(epoch)) this.#saw(epoch, keyName(bucket, key), Number(revision));
  }

  sawAnswer(epoch: string, procedure: string, request: Message, answer: Message): void {
    if (!seenInProcess.has(epoch)) return;
    if (procedure === "Keys/Get") {
      this.sawKey(epoch, request.bucket, answer);
    } else if (procedure === "Keys/List") {
      for (const key of answer.keys ?? []) this.sawKey(epoch, request.bucket, key);
    } else if (procedure === "Subscriptions/Fetch") {
      for (const { event } of answer.deliveries ?? []) this.sawStream(epoch, event.stream, Number(event.revision ?? 0));
    }
  }

  sawResult(epoch: string, ops: Message[], { results = [] }: Message): void {
    if (!seenInProcess.has(epoch)) return;
    for (const [i, op] of ops.entries()) {
      const revision = (results[i]?.appended ?? results[i]?.keyChanged)?.revision;
      if (revision) this.#saw(epoch, expectation(op).name, Number(revision));
    }
  }

  /** Returns an error if a commit expects a revision that may be from another epoch. */
  refusal(ops: Message[]): EdriError | undefined {
    return this.#seen?.refusal(ops.map(expectation));
  }

  #saw(epoch: string, name: string, revision: number): void {
    seenInProcess.get(epoch)?.saw(name, revision);
    if (epoch === this.current) this.#seen?.saw(name, revision);
  }
}

export const streamName = (stream: string) => `stream ${JSON.stringify(stream)}`;

const keyName = (bucket: string, key: string) => `key ${JSON.stringify(key)} of bucket "${bucket || "default"}"`;

function expectation(op: Message): Expectation {
  if (op.append) {
    const { stream, event, revision = 0 } = op.append;
    const name = streamName(stream || event.attributes.subject?.ceString || event.source);
    return { name, revision: Number(revision), appends: true };
  }
  if (op.checkStream) {
    const { stream, revision = 0 } = op.checkStream;
    return { name: streamName(stream), revision: Number(revision), appends: false };
  }
  const { bucket, key, revision = 0 } = op.putKey ?? op.deleteKey ?? op.compareKey ?? {};
  return { name: keyName(bucket, key), revision: Number(revision), appends: false };
}
