// Puts and reads blobs. api/edriv1/blobs.proto describes the protocol.

import { createHash } from "node:crypto";
import { EdriError } from "../errors.js";
import { uniqueId } from "../runtime/guards.js";
import { type Transport, Tries } from "../transport.js";
import type { Blob, BlobData, BlobOptions } from "../types/blob.js";
import { fromBase64, type Message, nanoseconds, toBase64 } from "../wire.js";

const chunkBytes = 256 << 10;
const readBytes = 1 << 20;
const abortMs = 2000; // the cluster deletes an idle upload anyway
// The hash of more bytes would block the event loop for too long.
const maxPrehashedBytes = 16 << 20;

export async function putBlob(transport: Transport, data: BlobData, options: BlobOptions): Promise<Blob> {
  const { name, type, ttlMs, withRun, signal } = options;
  const upload = { name, upload: uniqueId() };
  const call = (procedure: string, request: Message) => {
    signal?.throwIfAborted();
    return transport.call(procedure, { ...upload, ...request }, { signal });
  };
  const chunks = chunksOf(data);
  try {
    // A stream of Node that fails before its first read, as for a missing file, would end the process.
    let next = await chunks.next();
    const { blob } = await call("Blobs/Begin", { type, ttl: nanoseconds(ttlMs), withRun, ...knownOf(data) });
    if (blob) return decodeBlob(blob);
    const digest = createHash("sha256");
    let size = 0;
    for (; !next.done; next = await chunks.next()) {
      await call("Blobs/Write", { index: size / chunkBytes, data: toBase64(next.value) });
      digest.update(next.value);
      size += next.value.length;
    }
    return decodeBlob(await call("Blobs/Finish", { size, sha256: digest.digest("hex") }));
  } catch (error) {
    await transport.call("Blobs/Abort", upload, { tries: new Tries(abortMs) }).catch(() => undefined);
    throw error;
  } finally {
    await chunks.return();
  }
}

/** With the size, a node refuses at once what does not fit. With the hash, it finds a blob that exists. */
function knownOf(data: BlobData): Message {
  if (!isBytes(data)) return isFile(data) ? { size: data.size } : {};
  const sha256 = data.length <= maxPrehashedBytes ? createHash("sha256").update(data).digest("hex") : undefined;
  return { size: data.length, sha256 };
}

/** A request of node:http2 has a member "stream" too, which is no function. */
function isFile(data: BlobData): data is Extract<BlobData, { stream: unknown }> {
  return "stream" in data && typeof data.stream === "function";
}

/** Unlike instanceof, this also knows the arrays of another realm, such as Jest's. */
function isBytes(value: unknown): value is Uint8Array {
  return Object.prototype.toString.call(value) === "[object Uint8Array]";
}

/** Cuts pieces of any sizes into the chunks of the protocol. Each chunk overwrites the one before. */
async function* chunksOf(data: BlobData): AsyncGenerator<Uint8Array, void> {
  const chunk = new Uint8Array(chunkBytes);
  let filled = 0;
  for await (let rest of isBytes(data) ? [data] : isFile(data) ? data.stream() : data) {
    if (!isBytes(rest)) throw new TypeError(`data of putBlob has yielded a ${typeof rest}: pass a stream of Uint8Array, without an encoding`);
    while (rest.length > 0) {
      const part = rest.subarray(0, chunkBytes - filled);
      chunk.set(part, filled);
      filled += part.length;
      rest = rest.subarray(part.length);
      if (filled < chunkBytes) continue;
      yield chunk;
      filled = 0;
    }
  }
  if (filled > 0) yield chunk.subarray(0, filled);
}

export async function* readBlob(transport: Transport, blob: Pick<Blob, "id"> | string, signal?: AbortSignal): AsyncGenerator<Uint8Array, void> {
  const id = idOf(blob);
  const digest = createHash("sha256");
  for (let offset = 0, isLast = false; !isLast; ) {
    const answer = await transport.call("Blobs/Read", { id, offset, length: readBytes }, { signal });
    const piece = fromBase64(answer.data);
    digest.update(piece);
    offset += piece.length;
    isLast = piece.length === 0 || offset >= decodeBlob(answer.blob).size;
    if (isLast && !id.endsWith("/" + digest.digest("hex")))
      throw new EdriError("internal", `the bytes of blob ${id} do not have its SHA-256`);
    if (piece.length > 0) yield piece;
  }
}

export async function deleteBlob(transport: Transport, blob: Pick<Blob, "id"> | string): Promise<void> {
  await transport.call("Blobs/Delete", { id: idOf(blob) });
}

function idOf(blob: Pick<Blob, "id"> | string): string {
  return typeof blob === "string" ? blob : blob.id;
}

function decodeBlob({ id, size = 0, type }: Message): Blob {
  return { id, size, type };
}
