// Effects in the form of the worker protocol.

import { checkOps } from "../operations/event-types.js";
import { delayForCluster, dueTime } from "../operations/delayed.js";
import { describe } from "../errors.js";
import { fromJSON, toJSON } from "../values/exact-json.js";
import { type Judge, throwing } from "../warnings/judge.js";
import * as rules from "../checks/options.js";
import { checked } from "../checks/rules.js";
import type { NewEvent, StartOptions } from "../types.js";
import { checkSent, checkStart } from "../values/round-trip.js";
import { refusing } from "../warnings/refusals.js";
import { copyAttributes, encodeData, encodeOp, type Message } from "../wire.js";
import type { Write } from "../types/write.js";

export class Writes {
  readonly #fields: Record<string, Message[]> = {};
  readonly #checks: Promise<unknown>[] = [];

  constructor(private readonly judge: Judge = throwing) {}

  /** Encodes at once, since the caller may change the values afterwards. */
  add(writes: readonly Write[]): void {
    writes = checked(rules.writes, writes, "effects", this.judge);
    const checking = checkOps(writes);
    checking?.catch(() => {}); // fields reports it
    if (checking) this.#checks.push(checking);
    const items = refusing(() => writes.map((write) => encode(write, this.judge)));
    for (const [op, encoded] of items) (this.#fields[op] ??= []).push(encoded);
  }

  async fields(): Promise<Message> {
    for (const checking of this.#checks) await checking;
    return this.#fields;
  }
}

/** Returns the name of the effect's list, and its item. */
function encode(write: Write, judge: Judge): [string, Message] {
  switch (write.op) {
    case "append":
      return ["append", { stream: write.stream, expected: write.expected, event: encodeEvent(write.event, judge) }];
    case "appendLater":
      return ["append", { stream: write.stream, at: dueTime(write), delayMs: delayForCluster(write), event: encodeEvent(write.event, judge) }];
    case "cancelLater":
      return ["append", { cancel: { source: write.source, id: write.id } }];
    case "checkStream":
      return ["append", { stream: write.stream, expected: write.expected, checkOnly: true }];
    case "put": {
      const { bucket, key, value, contentType } = encodeOp(write, "", judge).putKey;
      const ttlMs = write.ttlMs && Math.ceil(write.ttlMs);
      return ["put", { bucket, key, expected: write.expected, valueBase64: value, contentType, ttlMs }];
    }
    case "delete":
      return ["delete", { bucket: write.bucket, key: write.key, expected: write.expected }];
    case "check":
      return ["put", { bucket: write.bucket, key: write.key, expected: write.expected, checkOnly: true }];
    case "cancel":
    case "terminate":
      return ["signal", { id: write.run, end: write.op, reason: write.reason }];
    case "start": {
      const { workflow, input, id, attributes, priority, signal } = write;
      if ((write as StartOptions).passSignal) throw new TypeError("commit does not support passSignal: use ctx.spawn");
      checkStart(write, judge);
      const name = typeof workflow === "string" ? workflow : workflow.name;
      return ["start", fromJSON(toJSON({ workflow: name, input, id, attributes, priority, signal, once: startsOnce(write, judge) })) as Message];
    }
    case "signal":
      checkSent(write.input, `input of signal ${write.name}`, judge);
      return ["signal", fromJSON(toJSON({ id: write.run, name: write.name, input: write.input })) as Message];
    default:
      throw new TypeError(
        `${describe(write)} is not an effect: op is append, appendLater, cancelLater, checkStream, put, delete, check, start, signal, cancel or terminate`,
      );
  }
}

/** Here conflict and reuse work only together. A start with a signal always uses an open run. */
function startsOnce({ conflict, reuse, signal }: StartOptions, judge: Judge): true | undefined {
  if (conflict === "use" && reuse === "never") return true;
  if (reuse || (conflict && !(conflict === "use" && signal))) {
    judge.refuse('commit ignores conflict and reuse of a start, unless they are "use" and "never": pass both, or use ctx.spawn');
  }
  return undefined;
}

function encodeEvent(given: NewEvent, judge: Judge): Message {
  const { type, id, source, data } = given;
  const event: Message = { ...copyAttributes(given), type, id, source };
  if (data !== undefined) [event.data_base64, event.datacontenttype] = encodeData(data, event.datacontenttype ?? "", judge);
  return event;
}
