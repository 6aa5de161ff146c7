// Effects in the form of the worker protocol.

import { checkOps } from "./definitions.js";
import { describe } from "./errors.js";
import { copyAttributes, encodeData, encodeOp, type Message } from "./wire.js";
import type { Write } from "./workflow.js";

export class Writes {
  readonly #fields: Record<string, Message[]> = {};
  readonly #checks: Promise<unknown>[] = [];

  /** Encodes at once, since the caller may change the values afterwards. */
  add(writes: readonly Write[]): void {
    const checking = checkOps(writes);
    checking?.catch(() => {}); // fields reports it
    if (checking) this.#checks.push(checking);
    for (const [op, encoded] of writes.map((write) => [write.op, encode(write)] as const))
      (this.#fields[op] ??= []).push(encoded);
  }

  async fields(): Promise<Message> {
    for (const checking of this.#checks) await checking;
    return this.#fields;
  }
}

function encode(write: Write): Message {
  const { expected } = write;
  if (write.op === "append") {
    const { type, id, source, data } = write.event;
    const event: Message = { ...copyAttributes(write.event), type, id, source };
    if (data !== undefined) [event.data_base64, event.datacontenttype] = encodeData(data, event.datacontenttype ?? "");
    return { stream: write.stream, expected, event };
  }
  if (write.op === "delete") return { bucket: write.bucket, key: write.key, expected };
  if (write.op !== "put") throw new TypeError(`${describe(write)} is not an effect: op is append, put or delete`);
  const { bucket, key, value, contentType } = encodeOp(write, "").putKey;
  return { bucket, key, expected, valueBase64: value, contentType, ttlMs: write.ttlMs };
}
