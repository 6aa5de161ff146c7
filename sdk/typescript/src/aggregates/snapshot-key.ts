// The key with a stream's snapshots. The comment of Go's package decider has its form.

import { readQuietly, type SavedIds } from "./command-ids.js";
import type { Shared } from "./shared-parts.js";
import type { Client } from "../client.js";
import { describe, EdriError, hasCode } from "../errors.js";
import { settingsOf } from "../connection/client-settings.js";
import { warn } from "../warnings/warnings.js";

// A key also keeps this many snapshots of other code, until they are this many events old.
const maxOthers = 3;
const maxOthersAge = 1000;

export interface Snapshot extends SavedIds {
  code?: string;
  shape: string;
  revision: number;
  position: number;
  state: unknown;
  shared?: Shared;
  others?: Snapshot[];
}

/** Returns an error, or that of its first failed operation. */
export function causeOf(error: unknown): unknown {
  return (error instanceof EdriError && error.violations.get(Math.min(...error.violations.keys()))) || error;
}

/** Returns 0 also for a stream that the caller may not read. Only a read tells the difference. */
export async function lastRevision(client: Client, stream: string): Promise<number> {
  const request = { prefix: stream, limit: 1, consistency: "CONSISTENCY_LINEARIZABLE" };
  const head = (await settingsOf(client).transport.call("Events/ListStreams", request)).streams?.[0];
  return head?.name === stream ? Number(head.revision) : 0;
}

export class SnapshotKey {
  /** The decider has a bucket, and may read it. */
  isUsable = false;
  /** The newest first. */
  snapshots: Snapshot[] = [];
  #revision = 0;
  readonly #moves: number;

  constructor(
    private readonly client: Client,
    private readonly bucket: string | undefined,
    private readonly stream: string,
  ) {
    this.#moves = settingsOf(client).transport.epochs.moves;
  }

  /** The cluster was restored or replaced since the load began. */
  get isOutdated(): boolean {
    return settingsOf(this.client).transport.epochs.moves !== this.#moves;
  }

  async read(): Promise<void> {
    if (!this.bucket) return;
    try {
      const entry = await this.client.get<Snapshot | null>(this.stream, { bucket: this.bucket });
      this.#revision = entry?.revision ?? 0;
      const { others, ...newest } = entry?.value ?? ({} as Snapshot);
      this.snapshots = [newest, ...(Array.isArray(others) ? others : [])].filter((each) => each?.revision > 0);
    } catch (error) {
      if (hasCode(error, "denied", "invalid")) return this.warn(error);
      if (!hasCode(error, "not_found")) throw error;
    }
    this.isUsable = true;
  }

  /** Stores a snapshot if it can. An event must follow the snapshot in its stream. */
  async save(snapshot: Snapshot): Promise<void> {
    try {
      await this.#store(snapshot);
    } catch (error) {
      if (!hasCode(causeOf(error), "revision_conflict", "epoch_changed")) this.warn(error);
    }
  }

  warn(error: unknown): void {
    const cause = causeOf(error);
    const place = `the snapshot of stream "${this.stream}" in bucket "${this.bucket}"`;
    const message = `a decider cannot read or store ${place}, so its loads read more events: ${describe(cause)}`;
    const once = `snapshot ${this.bucket} ${cause instanceof EdriError ? cause.code : ""}`;
    warn(settingsOf(this.client).judge, "snapshot-skipped", message, { once });
  }

  async #store(snapshot: Snapshot): Promise<void> {
    const isWhole = await this.#hasFirstEvent();
    if (!isWhole && !this.#revision) return; // the stream was erased after the load
    const ofOtherCode = this.snapshots.filter(({ code }) => code !== snapshot.code);
    const isRecent = ({ revision }: Snapshot) => revision <= snapshot.revision && snapshot.revision - revision < maxOthersAge;
    const recent = ofOtherCode.filter(isRecent).slice(0, maxOthers);
    // The oldest snapshot of each shape stands for the deleted events.
    const bases = ofOtherCode.length && !isWhole ? [...new Map(this.snapshots.map((each) => [each.shape, each])).values()] : [];
    try {
      await this.#put(snapshot, this.snapshots.filter((each) => recent.includes(each) || bases.includes(each)));
    } catch (error) {
      if (hasCode(causeOf(error), "not_found")) await this.#createBucket();
      else if (!hasCode(causeOf(error), "too_large")) throw error;
      await this.#put(snapshot, bases.filter(({ shape }) => shape !== snapshot.shape));
    }
  }

  async #hasFirstEvent(): Promise<boolean> {
    try {
      for await (const { revision } of readQuietly(this.client, { stream: this.stream, limit: 1 })) return revision === 1;
    } catch (error) {
      if (!hasCode(error, "compacted")) throw error;
    }
    return false;
  }

  /** Has no effect if the key has changed since the load, or the cluster was restored. */
  async #put(snapshot: Snapshot, others: Snapshot[]): Promise<void> {
    const value = others.length ? { ...snapshot, others } : snapshot;
    const { bucket, stream } = this;
    const last = await lastRevision(this.client, stream);
    if (this.isOutdated) return;
    this.#revision = await this.client.commit([
      { op: "checkStream", stream, expected: last }, // the client refuses this after a later restore
      { op: "put", bucket, key: stream, value, expected: this.#revision },
    ]);
  }

  /** Client.createBucket would replace the limits of a bucket that somebody has just created. */
  async #createBucket(): Promise<void> {
    const ops = [{ createBucket: { name: this.bucket, config: {} } }];
    await settingsOf(this.client)
      .transport.call("Events/Commit", { ops })
      .catch((error: unknown) => {
        if (!hasCode(error, "exists")) throw error;
      });
  }
}
