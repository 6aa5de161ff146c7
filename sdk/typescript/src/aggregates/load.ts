// Reads a snapshot of a stream, and the events after it.

import { type AggregateEvent, type Definition, Loaded } from "./aggregate.js";
import { readQuietly } from "./command-ids.js";
import { lastRevision, SnapshotKey } from "./snapshot-key.js";
import type { Client } from "../client.js";
import { EdriError, hasCode } from "../errors.js";

interface LoadOptions {
  /** The last revision to apply. */
  until?: number;
  /** Stores any snapshot that is due, and not only a rebuilt one. */
  savesAny?: boolean;
}

export async function load<State, Command, Event extends AggregateEvent>(
  client: Client,
  definition: Definition<State, Command, Event>,
  stream: string,
  { until = Infinity, savesAny = false }: LoadOptions = {},
): Promise<Loaded<State, Command, Event>> {
  if (!stream) throw new EdriError("invalid", "the stream of an aggregate is empty: pass its name");
  let [key, last] = await begin(client, definition.snapshots, stream);
  if (key.isOutdated) [key, last] = await begin(client, definition.snapshots, stream); // the client's first calls after a restore
  const snapshots = key.snapshots.filter(({ revision }) => revision < last && revision <= until);
  const own = snapshots.filter(({ code }) => code === definition.code);
  let missing = 0;
  // A snapshot of other code is used only if events before it were deleted, and then the oldest that works.
  for (const start of [...own, undefined, ...snapshots.filter((each) => !own.includes(each)).reverse()]) {
    const aggregate = new Loaded(definition, stream, key.isUsable && until === Infinity ? key : undefined);
    if (start && !aggregate.restore(start)) continue;
    const saveBefore = savesAny || (!start && key.snapshots.length) ? last : 0;
    // Retention may have passed the snapshot, and yet spared the later events.
    for (const position of start ? [start.position + 1, 0] : [0]) if (await read(client, aggregate, position, until, saveBefore)) break;
    if (key.isOutdated) throw new EdriError("epoch_changed", `the cluster was restored or replaced while stream "${stream}" was loaded`);
    if (aggregate.revision >= Math.min(last, until)) {
      await aggregate.saveDueSnapshot();
      return aggregate;
    }
    missing ||= aggregate.revision + 1;
  }
  throw new EdriError("compacted", `stream "${stream}" cannot be loaded: its revision ${missing} was deleted`);
}

/** Reads the snapshots, and the stream's last revision. Its events alone would not show that the last ones were deleted. */
async function begin(client: Client, bucket: string | undefined, stream: string): Promise<[SnapshotKey, number]> {
  const key = new SnapshotKey(client, bucket, stream);
  await key.read();
  return [key, await lastRevision(client, stream)];
}

/**
 * Applies the events that follow the aggregate's revision, up to the first gap. Returns false if start is compacted.
 * It takes a due snapshot before the event with the revision saveBefore.
 */
async function read<State, Command, Event extends AggregateEvent>(
  client: Client,
  aggregate: Loaded<State, Command, Event>,
  start: number,
  until: number,
  saveBefore: number,
): Promise<boolean> {
  try {
    await aggregate.definition.guard.watch(async () => {
      for await (const event of readQuietly(client, { stream: aggregate.stream, start })) {
        if (event.revision > Math.min(aggregate.revision + 1, until)) return;
        if (event.revision <= aggregate.revision) continue;
        if (event.revision === saveBefore) aggregate.takeDueSnapshot(saveBefore);
        await aggregate.apply(event.type, event.data);
        aggregate.position = event.position;
        aggregate.ids.note(event.attributes, event.position);
      }
    });
    return true;
  } catch (error) {
    if (hasCode(error, "compacted")) return false;
    throw error;
  }
}
