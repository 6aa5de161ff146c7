// Reads of the history that resume at another node, without gaps or repeats.
//
// Behind a proxy, an answer that was cut may end like a whole one. So a read ends only when a cursor
// says "end".

import { currentSeen } from "./connection/revisions.js";
import { EdriError } from "./errors.js";
import { fromJSON } from "./values/exact-json.js";
import { type Transport, Tries } from "./transport.js";
import { typeParameters } from "./client/read-types.js";
import type { Batch, ReadQuery, Recorded, Resume } from "./types.js";
import { warn } from "./warnings/warnings.js";
import { fromBase64, type Message } from "./wire.js";

// A node sends a cursor this often, even without events.
const progressMs = 5000;

export async function* readEvents<T>(
  transport: Transport,
  query: ReadQuery,
  follow: boolean,
): AsyncGenerator<Recorded<T>, void> {
  for await (const { events } of readBatches<T>(transport, query, follow)) {
    for (const event of events) {
      query.signal?.throwIfAborted();
      yield event;
    }
  }
}

export async function* readBatches<T>(
  transport: Transport,
  query: ReadQuery & Resume,
  follow: boolean,
  onWarning?: (warning: string) => void,
): AsyncGenerator<Batch<T>, void> {
  const { stream, streamPrefix, start, reverse, cursor, signal } = query;
  const parameters = typeParameters(transport, query);
  const { typePrefix, subject, source, correlation, where } = query;
  const selected = { stream, stream_prefix: streamPrefix, type_prefix: typePrefix, subject, source, correlation };
  const others = { ...selected, where, from: start, reverse, follow, cursor, cursors: true };
  for (const [name, value] of Object.entries(others)) if (value) parameters.set(name, String(value));

  const timeoutMs = follow ? Infinity : transport.timeoutMs;
  let tries = new Tries(timeoutMs);
  let left = query.limit ?? Infinity;
  let hasEnded = false;
  const unfinished = () => left !== 0 && !hasEnded;
  while (unfinished()) {
    if (left !== Infinity) parameters.set("limit", String(left));
    try {
      const options = { tries, waitMs: progressMs, signal, headers: { "Edri-Mark-End": "true" } };
      for await (const [events, mark] of batches(transport.attempt(`/v1/events?${parameters}`, undefined, options))) {
        const headline = `read of ${stream ?? "the history"}`;
        if (mark.warning && onWarning) onWarning(mark.warning);
        else if (mark.warning) warn(transport.judge, "deleted-events", mark.warning, { headline });
        for (const warning of mark.where_warnings ?? []) warn(transport.judge, "unmatched-field", warning, { headline });
        const seen = currentSeen();
        if (seen) for (const event of events) seen.sawStream(options.tries.epoch, event.edristream, Number(event.edrirevision));
        signal?.throwIfAborted();
        yield { events: events.map((event) => decode<T>(event)), cursor: mark.cursor };
        parameters.set("cursor", mark.cursor);
        if (mark.end) hasEnded = true;
        left -= events.length;
        tries = new Tries(timeoutMs);
      }
      if (unfinished()) throw new EdriError("unavailable", "the answer was cut");
    } catch (error) {
      if (unfinished()) await transport.backOff(tries, error);
    }
  }
}

/** Holds events back until the line of their cursor has come: a retry would bring them again. */
async function* batches(text: AsyncIterable<string>): AsyncGenerator<[Message[], Message]> {
  const events: Message[] = [];
  let rest = "";
  for await (const piece of text) {
    const lines = (rest + piece).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) {
      const message = fromJSON(line) as Message;
      if (message.specversion) events.push(message);
      else yield [events.splice(0), message];
    }
  }
}

/** Decodes a CloudEvent in JSON. */
export function decode<T>(event: Message): Recorded<T> {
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
