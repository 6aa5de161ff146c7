// The messages of a streaming procedure. Each has a byte of flags and its length in four bytes, and then JSON.

import { Buffer } from "node:buffer";
import { EdriError } from "../errors.js";
import { connectError } from "../server.js";
import type { Message } from "../wire.js";

export const streamType = "application/connect+json";

const headBytes = 5;
const lastFlag = 2;

export function envelope(message: Message): Uint8Array {
  const bytes = Buffer.from("\0".repeat(headBytes) + JSON.stringify(message), "utf8");
  bytes.writeUInt32BE(bytes.length - headBytes, 1);
  return bytes;
}

/** Yields the messages of a stream that is meant to last. So its end is an error too. */
export async function* messages(pieces: AsyncIterable<Uint8Array | string>): AsyncGenerator<Message, never> {
  let parts: Uint8Array[] = [];
  let size = 0;
  let need = headBytes;
  for await (const piece of pieces) {
    parts.push(typeof piece === "string" ? Buffer.from(piece, "latin1") : piece);
    size += piece.length;
    if (size < need) continue;
    let rest = Buffer.concat(parts);
    for (;;) {
      need = headBytes + (rest.length < headBytes ? 0 : rest.readUInt32BE(1));
      if (rest.length < need) break;
      const message: Message = JSON.parse(rest.toString("utf8", headBytes, need));
      if (rest[0] & lastFlag && message.error) throw connectError(message.error);
      if (!(rest[0] & lastFlag)) yield message;
      rest = rest.subarray(need);
    }
    parts = [rest];
    size = rest.length;
  }
  throw new EdriError("unavailable", "the stream has ended");
}
