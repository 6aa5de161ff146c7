// Keeps a write from expecting a revision that was read before a restore.
//
// A restored cluster gives old revisions to new changes. So a write may then expect no higher revision than its own piece of work
// has seen: an attempt of a handler, tunnel or step, or a decider's call. The cluster itself refuses a lower one.
// A read by other code says nothing about the origin of a revision.

import hooks from "node:async_hooks";
import { type Epochs, restoredEpochs } from "./epochs.js";
import { EdriError } from "../errors.js";
import type { Message } from "../wire.js";

// Bounds each half of the remembered names. A forgotten name must be read again.
const maxNames = 50_000;

interface Expectation {
  name: string;
  /** 0 for none. */
  revision: number;
  appends: boolean;
}

/** The highest revision of each stream and key that one piece of work has seen in a restored epoch. */
export class Seen {
  #newer = new Map<string, number>();
  #older = new Map<string, number>();
  #hasEnded = false;

  constructor(
    readonly epoch: string,
    private readonly outer?: Seen,
  ) {}

  saw(epoch: string, name: string, revision: number): void {
    this.outer?.saw(epoch, name, revision);
    if (epoch !== this.epoch || this.#hasEnded) return;
    if (this.#newer.size >= maxNames) {
      this.#older = this.#newer;
      this.#newer = new Map();
    }
    this.#newer.set(name, Math.max(revision, this.highest(name)));
  }

  sawStream(epoch: string, stream: string, revision: number): void {
    this.saw(epoch, streamName(stream), revision);
  }

  sawKey(epoch: string, bucket: string, { key, revision = 0 }: Message): void {
    this.saw(epoch, keyName(bucket, key), Number(revision));
  }

  sawAnswer(epoch: string, procedure: string, request: Message, answer: Message): void {
    if (procedure === "Keys/Get") this.sawKey(epoch, request.bucket, answer);
    else if (procedure === "Keys/List") for (const key of answer.keys ?? []) this.sawKey(epoch, request.bucket, key);
  }

  highest(name: string): number {
    return this.#newer.get(name) ?? this.#older.get(name) ?? 0;
  }

  /** Forgets all revisions and notes no more, because a timer or a server may keep the work's context. */
  end(): void {
    this.#hasEnded = true;
    this.#newer.clear();
    this.#older.clear();
  }

  /** Throws the refusal of a handler's effects. */
  checkOps(ops: Message[]): void {
    const error = refusalOf(this, ops.map(expectation));
    if (error) throw error;
  }

  /**
   * Throws the refusal of effects in the form of the worker protocol.
   * Also notes the revisions that the appends make. A tunnel's handler can count them for its next commit.
   */
  checkEffects({ append = [], put = [], delete: deletes = [] }: Record<string, Message[] | undefined>): void {
    const ofStreams = append.filter(({ at, cancel }) => !at && !cancel).map(({ stream, event, expected = 0, checkOnly }) => {
      return { name: streamName(stream || event?.subject || event?.source), revision: Number(expected), appends: !checkOnly };
    });
    const ofKeys = [...put, ...deletes].map(({ bucket, key, expected = 0 }) => {
      return { name: keyName(bucket, key), revision: Number(expected), appends: false };
    });
    const error = refusalOf(this, [...ofStreams, ...ofKeys]);
    if (error) throw error;
    const heads = new Map<string, number>();
    for (const { name, revision, appends } of ofStreams) {
      if (appends) heads.set(name, Math.max(heads.get(name) ?? 0, revision) + 1);
    }
    for (const [name, revision] of heads) this.saw(this.epoch, name, revision);
  }
}

// It is used only after a restore, so it costs nothing until then.
const current = new hooks.AsyncLocalStorage<Seen | undefined>();
// The piece of work of each operation. An operation is sent later, perhaps beside the operations of other work.
const owners = new WeakMap<Message, Seen>();

/** Returns undefined if no restore is known, so that nothing is noted. The reads also count for the outer work. */
export function newSeen(epoch: string, outer?: Seen): Seen | undefined {
  return restoredEpochs.has(epoch) ? new Seen(epoch, outer) : outer;
}

export const currentSeen = (): Seen | undefined => current.getStore();

/** Makes the reads and writes of a call part of a piece of work. */
export function within<T>(seen: Seen | undefined, call: () => T): T {
  return seen === currentSeen() ? call() : current.run(seen, call);
}

/** Ties operations to the caller's piece of work. */
export function own(ops: Message[]): void {
  const seen = currentSeen();
  if (seen) for (const op of ops) owners.set(op, seen);
}

/**
 * Returns an error if a commit for an epoch expects a revision that may be from another.
 * Only a commit of plain writes can have operations of several pieces of work.
 */
export function refusal(epochs: Epochs, epoch: string, ops: Message[]): EdriError | undefined {
  if (restoredEpochs.size === 0) return undefined;
  const ownerOf = (op: Message) => (owners.get(op)?.epoch === epoch ? owners.get(op) : undefined);
  for (const [seen, own] of Map.groupBy(ops, ownerOf)) {
    const error = seen || epochs.moves ? refusalOf(seen, own.map(expectation)) : undefined;
    if (error) return error;
  }
  return undefined;
}

/** Calls a consumer's handler with an event of an epoch. Throws if its effects may expect a revision from before a restore. */
export async function checkedAttempt(
  epochs: Epochs,
  epoch: string,
  event: { stream: string; revision: number },
  call: () => Promise<Message[]>,
): Promise<Message[]> {
  const seen = newSeen(epoch);
  seen?.sawStream(epoch, event.stream, event.revision);
  try {
    const effects = await within(seen, call);
    within(seen, () => own(effects));
    const refused = refusal(epochs, epochs.current, effects);
    if (refused) throw refused;
    return effects;
  } finally {
    seen?.end();
  }
}

export function sawResult(epoch: string, ops: Message[], { results = [] }: Message): void {
  if (restoredEpochs.size === 0) return;
  for (const [i, op] of ops.entries()) {
    const revision = (results[i]?.appended ?? results[i]?.keyChanged)?.revision;
    if (revision) owners.get(op)?.saw(epoch, expectation(op).name, Number(revision));
  }
}

function refusalOf(seen: Seen | undefined, expectations: Expectation[]): EdriError | undefined {
  const counts = new Map<string, number>(); // the appends of this commit
  const stale = expectations.find(({ name, revision, appends }) => {
    const earlier = counts.get(name) ?? 0;
    if (appends) counts.set(name, earlier + 1);
    return revision > (seen?.highest(name) ?? 0) + earlier;
  });
  if (!stale) return undefined;
  const doubt = `revision ${stale.revision} of ${stale.name} may mean another state`;
  const remedy = seen
    ? "read it in the same attempt, or restart the worker"
    : "drop all cached revisions and make a new client, or restart the program";
  return new EdriError("epoch_changed", `the cluster was restored or replaced, so ${doubt}; ${remedy}`);
}

const streamName = (stream: string) => `stream ${JSON.stringify(stream)}`;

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
