// Reads of the history that resume at another node, without gaps or repeats.

import { EdriError } from "./errors.js";
import { type Transport, Tries } from "./transport.js";
import type { ReadQuery, Recorded } from "./types.js";
import { fromBase64, type Message } from "./wire.js";

// A node sends a cursor this often, even without events.
const progressMs = 5000;

export async function* readEvents<T>(
  transport: Transport,
  query: ReadQuery,
  follow: boolean,
): AsyncGenerator<Recorded<T>, void> {
  const { stream, streamPrefix, types = [], start, reverse, signal } = query;
  const parameters = new URLSearchParams(types.map((type) => ["type", type]));
  const others = { stream, stream_prefix: streamPrefix, from: start, reverse, follow, cursors: true };
  for (const [name, value] of Object.entries(others)) if (value) parameters.set(name, String(value));
  if (!follow) parameters.set("consistency", "linearizable");

  const timeoutMs = follow ? Infinity : transport.timeoutMs;
  let tries = new Tries(timeoutMs);
  for (let left = query.limit ?? Infinity; left !== 0;) {
    if (left !== Infinity) parameters.set("limit", String(left));
    try {
      const text = transport.attempt(`/v1/events?${parameters}`, undefined, { tries, waitMs: progressMs, signal });
      for await (const [events, cursor] of batches(text)) {
        for (const event of events) {
          signal?.throwIfAborted();
          yield decode<T>(event);
        }
        parameters.set("cursor", cursor);
        left -= events.length;
        tries = new Tries(timeoutMs);
      }
      if (follow) throw new EdriError("unavailable", "the stream of events ended"); // a proxy may end it cleanly
      return;
    } catch (error) {
      await transport.backOff(tries, error);
    }
  }
}

/** Holds events back until their cursor has come: a retry would bring them again. */
async function* batches(text: AsyncIterable<string>): AsyncGenerator<[Message[], string]> {
  const events: Message[] = [];
  let rest = "";
  for await (const piece of text) {
    const lines = (rest + piece).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) {
      const message = JSON.parse(line);
      if (message.specversion) events.push(message);
      else yield [events.splice(0), message.cursor];
    }
  }
  if (events.length || rest) throw new EdriError("unavailable", "the answer ended before its cursor");
}

function decode<T>(event: Message): Recorded<T> {
  const { specversion, type, id, source, data, data_base64, ...rest } = event;
  const { edristream, edrirevision, edriposition, edristamp, ...attributes } = rest;
  return {
    type,
    data: data_base64 === undefined ? data : fromBase64(data_base64),
    id,
    source,
    attributes,
    stream: edristream,
    revision: Number(edrirevision),
    position: Number(edriposition),
    stamp: new Date(edristamp),
  };
}
