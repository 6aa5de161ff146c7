// Watches of keys that resume at another node, without gaps or repeats.

import { checkBucket, listKeys } from "./buckets.js";
import { envelope, messages, streamType } from "./envelopes.js";
import { hasCode } from "./errors.js";
import { hasDefaults } from "./judge.js";
import { retryable, type Transport, Tries } from "./transport.js";
import type { Change, WatchOptions } from "./types.js";
import { decodeEntry, type Message } from "./wire.js";

// A node sends a cursor this often, even without changes.
const progressMs = 5000;

export async function* watch<T>(
  transport: Transport,
  prefix: string,
  { bucket = "default", key, start, initial = false, signal }: WatchOptions,
): AsyncGenerator<Change<T>, void> {
  if (!initial && hasDefaults(transport.judge, "0.7")) await checkBucket(transport, bucket, prefix, key, signal);
  // The watch begins where the first page was read. A later page may have seen changes that come again.
  for (let after = "", more = initial; more;) {
    const page = await listKeys(transport, { bucket, prefix: key ?? prefix, after }, signal);
    const { keys = [], position = 0 } = page;
    start ??= Number(position) + 1;
    yield* keys.filter((entry: Message) => entry.key === (key ?? entry.key)).map(decodeChange);
    after = keys.at(-1)?.key;
    more = page.more && key === undefined;
  }
  let place: Message = { from: start === undefined ? 0 : Math.max(1, start) };
  for (let tries = new Tries(Infinity); ;) {
    const { server } = transport;
    try {
      const options = { tries, waitMs: progressMs, signal, headers: { "Content-Type": streamType } };
      const pieces = transport.attempt("/edri.v1.Keys/Watch", envelope({ bucket, prefix, key, ...place }), options);
      for await (const { changes = [], cursor } of messages(pieces)) {
        for (const change of changes) {
          signal?.throwIfAborted();
          transport.epochs.sawKey(options.tries.epoch, bucket, change);
          yield decodeChange(change);
        }
        place = { cursor };
        tries = new Tries(Infinity);
      }
    } catch (error) {
      if (server === transport.server && hasCode(error, ...retryable)) transport.failOver();
      await transport.backOff(tries, error);
    }
  }
}

function decodeChange<T>(entry: Message): Change<T> {
  if (!entry.kind) return { kind: "put", ...decodeEntry<T>(entry) };
  return { kind: entry.kind.toLowerCase(), key: entry.key ?? "", revision: Number(entry.revision) };
}
