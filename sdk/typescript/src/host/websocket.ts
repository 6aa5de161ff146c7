// The client's side of a WebSocket (RFC 6455) that carries lines.

import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import type { Socket } from "node:http";

const continuation = 0;
const text = 1;
const binary = 2;
const close = 8;
const ping = 9;
const pong = 10;
const final = 0x80;
const newline = 10;

let masks = randomBytes(0);
let nextMask = 0;

export function sendText(socket: Socket, message: string): void {
  socket.write(frame(text, Buffer.from(message, "utf8")));
}

function frame(opcode: number, payload: Uint8Array): Uint8Array {
  const { length } = payload;
  const start = (length < 126 ? 2 : length < 1 << 16 ? 4 : 10) + 4;
  const bytes = Buffer.allocUnsafe(start + length);
  bytes[0] = final | opcode;
  bytes[1] = final | (length < 126 ? length : length < 1 << 16 ? 126 : 127);
  if (length >= 1 << 16) bytes.fill(0, 2, 6).writeUInt32BE(length, 6);
  else if (length >= 126) {
    bytes[2] = length >> 8;
    bytes[3] = length;
  }
  if (nextMask === masks.length) {
    masks = randomBytes(4096);
    nextMask = 0;
  }
  const mask = start - 4;
  for (let i = mask; i < start; i++) bytes[i] = masks[nextMask++];
  for (let i = 0; i < length; i++) bytes[start + i] = payload[i] ^ bytes[mask + (i & 3)];
  return bytes;
}

/** Returns the length of the head if the bytes are one short text frame of whole lines, as most are. Otherwise 0. */
function startOfLines(bytes: Uint8Array): number {
  if (bytes[0] !== (final | text) || bytes[1] > 126 || bytes[bytes.length - 1] !== newline) return 0;
  const start = bytes[1] < 126 ? 2 : 4;
  const length = bytes[1] < 126 ? bytes[1] : (bytes[2] << 8) | bytes[3];
  return start + length === bytes.length ? start : 0;
}

/** Returns the function that takes the socket's bytes. It passes whole lines on. */
export function receiver(socket: Socket, onLines: (lines: string) => void): (bytes: Uint8Array) => void {
  let parts: Uint8Array[] = [];
  let size = 0;
  let need = 2;
  let unfinished: Uint8Array[] = [];
  return (bytes) => {
    const from = size === 0 && unfinished.length === 0 ? startOfLines(bytes) : 0;
    if (from > 0) return onLines((bytes as Buffer).toString("utf8", from));
    parts.push(bytes);
    size += bytes.length;
    if (size < need) return;
    let rest = Buffer.concat(parts);
    let lines = "";
    for (;;) {
      need = 2;
      if (rest.length < need) break;
      const short = rest[1] & 0x7f;
      const start = short < 126 ? 2 : short === 126 ? 4 : 10;
      need = start;
      if (rest.length < need) break;
      need += short < 126 ? short : short === 126 ? rest.readUInt16BE(2) : rest.readUInt32BE(6);
      if (rest.length < need) break;
      const opcode = rest[0] & 0x0f;
      const payload = rest.subarray(start, need);
      rest = rest.subarray(need);
      if (opcode === ping) socket.write(frame(pong, payload));
      if (opcode === close) socket.end(frame(close, payload.subarray(0, 2)));
      if (opcode !== continuation && opcode !== text && opcode !== binary) continue;
      const end = payload.lastIndexOf(newline) + 1;
      if (end > 0) {
        lines += Buffer.concat([...unfinished, payload.subarray(0, end)]).toString("utf8");
        unfinished = [];
      }
      if (end < payload.length) unfinished.push(payload.subarray(end));
    }
    parts = rest.length ? [rest] : [];
    size = rest.length;
    if (lines) onLines(lines);
  };
}
