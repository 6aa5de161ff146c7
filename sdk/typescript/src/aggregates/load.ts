// Reads the snapshot of a stream, and the events after it.

import type { AggregateEvent, Loaded, Snapshot } from "./aggregate.js";
import { readQuietly } from "./command-ids.js";
import type { Client } from "../client.js";
import { EdriError, hasCode } from "../errors.js";
import { settingsOf } from "../connection/client-settings.js";
import type { Transport } from "../transport.js";

/** Brings an aggregate without events up to date. */
export async function load<State, Command, Event extends AggregateEvent>(
  client: Client,
  aggregate: Loaded<State, Command, Event>,
): Promise<Loaded<State, Command, Event>> {
  const { stream } = aggregate;
  if (!stream) throw new EdriError("invalid", "the stream of an aggregate is empty: pass its name");
  const { transport } = settingsOf(client);
  const { moves } = transport.epochs;
  const bucket = aggregate.options.snapshots;
  const snapshot = bucket ? await client.get<Snapshot>(stream, { bucket }) : undefined;
  const last = await lastRevision(transport, stream); // a read alone would not show that the last events were deleted

  /** Applies the events that follow the aggregate's revision, up to the first gap. */
  const read = async (start: number) => {
    for await (const event of readQuietly(client, { stream, start })) {
      if (event.revision > aggregate.revision + 1) return;
      if (event.revision <= aggregate.revision) continue;
      await aggregate.apply(event.type, event.data);
      aggregate.position = event.position;
      aggregate.ids.note(event.attributes, event.position);
    }
  };

  if (snapshot) aggregate.restore(snapshot.value, last);
  await read(aggregate.saved ? aggregate.position + 1 : 0).catch((error: unknown) => {
    if (!hasCode(error, "compacted")) throw error;
    return read(0); // retention may have passed the snapshot, and yet spared the later events
  });
  if (transport.epochs.moves !== moves)
    throw new EdriError("epoch_changed", `the cluster was restored or replaced while stream "${stream}" was loaded`);
  if (aggregate.revision < last)
    throw new EdriError("compacted", `stream "${stream}" cannot be loaded: its revision ${aggregate.revision + 1} was deleted`);
  return aggregate;
}

/** Returns 0 also for a stream that the caller may not read. Only a read tells the difference. */
async function lastRevision(transport: Transport, stream: string): Promise<number> {
  const request = { prefix: stream, limit: 1, consistency: "CONSISTENCY_LINEARIZABLE" };
  const head = (await transport.call("Events/ListStreams", request)).streams?.[0];
  return head?.name === stream ? Number(head.revision) : 0;
}
