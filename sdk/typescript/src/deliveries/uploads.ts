// Reads the files of a request from the gateway that holds them.

import { createHash } from "node:crypto";
import { EdriError, Reject } from "../errors.js";
import { type Transport, Tries } from "../transport.js";
import type { Delivery } from "../types.js";
import { fromBase64, type Message } from "../wire.js";

const pieceBytes = 1 << 20;
const slowPieceBytes = 256 << 10; // after a piece has not come in time
const pieceMs = 15_000; // a working node answers in this time
const gatewayMs = 60_000; // for the client to send the file to another gateway

/** Describes a file that a client has sent to a gateway. It is a field of the request's data. */
export interface Upload {
  /** The client chooses it, so never use it as a path. */
  name: string;
  /** The media type that the client claims. */
  type: string;
  size: number;
  sha256: string;
}

/** The functions that start the time of a handler anew, by the signal of its delivery. */
export const onProgress = new WeakMap<AbortSignal, () => unknown>();

export async function* readUpload(
  transport: Transport,
  { event, subscription, signal }: Delivery,
  { size, sha256 }: Upload,
): AsyncGenerator<Uint8Array, void> {
  const key = event.attributes.httpfiles;
  if (!key || !(size > 0 || sha256 === createHash("sha256").digest("hex")))
    throw new Reject("the file was not uploaded with this request");
  const digest = createHash("sha256");
  for (let offset = 0; offset < size;) {
    const length = Math.min(size - offset, pieceBytes);
    const piece = await readPiece(transport, { subscription, key, sha256, offset, length }, signal);
    onProgress.get(signal)?.();
    digest.update(piece);
    offset += piece.length;
    if (offset >= size && digest.digest("hex") !== sha256)
      throw new EdriError("internal", "the uploaded file does not have its SHA-256");
    yield piece;
  }
}

async function readPiece(transport: Transport, request: Message, signal: AbortSignal): Promise<Uint8Array> {
  for (const tries = new Tries(gatewayMs); tries.leftMs > 0;) {
    const { data } = await transport.call("Files/Read", request, { tries, waitMs: pieceMs, signal });
    if (data) return fromBase64(data);
    request.length = Math.min(request.length, slowPieceBytes);
  }
  throw new EdriError("unavailable", "no gateway has offered the file for a minute; the client must send it again");
}
