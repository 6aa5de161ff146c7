// Reads of keys that tell a missing bucket from a missing key.

import { hasCode, missingBuckets } from "../errors.js";
import type { Transport } from "../transport.js";
import type { Entry } from "../types.js";
import { decodeEntry, type Message } from "../wire.js";

/** Returns undefined for a missing key. A missing bucket is an error. */
export function readKeys(transport: Transport, procedure: string, request: Message, signal?: AbortSignal): Promise<Message | undefined> {
  return transport.call(procedure, request, { signal }).catch((error: object) => {
    if (!hasCode(error, "not_found") || missingBuckets.has(error)) throw error;
    return undefined;
  });
}

/** Throws if a watch's bucket is missing. It reads only watched keys, since the caller may have no right to other keys. */
export async function checkBucket(transport: Transport, bucket: string, prefix: string, key?: string, signal?: AbortSignal): Promise<void> {
  if (bucket === "default") return;
  if (key) await readKeys(transport, "Keys/Get", { bucket, key }, signal);
  else await readKeys(transport, "Keys/List", { bucket, prefix, limit: 1, keysOnly: true }, signal);
}

/** Returns a page of keys with its position. The bucket "default" is empty until its first put creates it. */
export async function listKeys(transport: Transport, request: Message, signal?: AbortSignal): Promise<Message> {
  if (request.bucket !== "default") return transport.call("Keys/List", request, { signal });
  const list = () => readKeys(transport, "Keys/List", request, signal);
  const page = await list();
  if (page) return page;
  // The error has no position. If the bucket is still missing after the status, its first key comes after that position.
  const { lastPosition: position } = await transport.call("Cluster/Status", {}, { signal });
  return (await list()) ?? { position };
}

/** Yields the keys with a prefix, page by page. */
export async function* entries<T>(transport: Transport, bucket: string, prefix: string): AsyncGenerator<Entry<T>, void> {
  let after = "";
  for (;;) {
    const { keys = [], more } = (await readKeys(transport, "Keys/List", { bucket, prefix, after })) ?? {};
    yield* keys.map(decodeEntry);
    if (!more) return;
    after = keys.at(-1).key;
  }
}
