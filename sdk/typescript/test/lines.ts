// The way of the host's lines through frames and JSON. These tests need no cluster.
import { deepEqual } from "node:assert/strict";
import { Buffer } from "node:buffer";
import type { Socket } from "node:http";
import { test } from "node:test";
import { ExactNumber, fromJSON } from "../src/values/exact-json.js";
import { receiver, sendText } from "../src/host/websocket.js";

function frame(first: number, text: string): Uint8Array {
  const payload = Buffer.from(text, "utf8");
  const length = payload.length < 126 ? [payload.length] : [126, payload.length >> 8, payload.length & 0xff];
  return Buffer.concat([Uint8Array.of(first, ...length), payload]);
}

test("lines arrive whole and in order, wherever the stream is cut", async () => {
  // The bytes 81 02 78 0a inside the fourth text look like a frame.
  const texts = ["a\n", "half ", "a line\n", "Á\x02x\n", "é".repeat(65) + "\n"];
  const stream = Buffer.concat(texts.map((text) => frame(0x81, text)));
  for (let first = 0; first < 40; first++) {
    for (let second = first; second <= stream.length; second++) {
      const got: string[] = [];
      const receive = receiver({} as Socket, (lines) => got.push(lines));
      for (const piece of [stream.subarray(0, first), stream.subarray(first, second), stream.subarray(second)]) receive(piece);
      const areWhole = got.every((lines) => lines.endsWith("\n"));
      deepEqual([got.join(""), areWhole], [texts.join(""), true], `cut at ${first} and ${second}`);
    }
  }
});

test("a sent frame has its length and its mask", async () => {
  for (const [length, ...head] of [[125, 253], [126, 254, 0, 126], [65_536, 255, 0, 0, 0, 0, 0, 1, 0, 0]]) {
    let sent: Uint8Array = new Uint8Array();
    sendText({ write: (bytes) => void (sent = bytes) } as Socket, "x".repeat(length));
    const mask = 1 + head.length;
    deepEqual([...sent.subarray(0, mask)], [0x81, ...head]);
    const payload = sent.subarray(mask + 4).map((byte, i) => byte ^ sent[mask + (i % 4)]);
    deepEqual(Buffer.from(payload).toString(), "x".repeat(length));
  }
});

test("a long number keeps its digits wherever JSON allows a number", async () => {
  const long = ["9007199254740993", "0.10000000000000000001", "12345678.123456789012", "1e400", "12.5E-400"];
  for (const digits of [...long, ...long.map((each) => "-" + each)]) {
    const want = /^-?\d+$/.test(digits) ? BigInt(digits) : new ExactNumber(digits);
    for (const space of ["", " ", "\t", "\r", "\n"]) {
      const number = space + digits;
      const texts = [number, `[${number}]`, `[0,${number}]`, `{"a":${number}}`, `"a:${digits}"`];
      deepEqual(texts.map(fromJSON), [want, [want], [0, want], { a: want }, "a:" + digits]);
    }
  }
});
