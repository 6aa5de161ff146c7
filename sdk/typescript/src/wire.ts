// The JSON forms of events, keys and operations.

import { Buffer } from "node:buffer";
import { delayForCluster, dueTime, laterOptions } from "./operations/delayed.js";
import { describe } from "./errors.js";
import { encodeFollowed } from "./operations/run-names.js";
import { uniqueId } from "./runtime/guards.js";
import { fromJSON, toJSON } from "./values/exact-json.js";
import type { Judge } from "./warnings/judge.js";
import { encodePassSignal } from "./operations/pass-signal.js";
import type { Attributes, Entry, NewEvent, Op, Recorded, Run, Start } from "./types.js";
import { checkSent, checkStart, encodeStored } from "./values/round-trip.js";

/** A message of api/edriv1. Fields with a zero value are absent, and 64-bit numbers are strings. */
export type Message = Record<string, any>;

export const problemType = "application/problem+json";

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

export function nanoseconds(ms: number | undefined): string | undefined {
  if (ms === undefined) return undefined;
  // A tiny time must not become 0, which means "never" or "the default".
  return String(BigInt(Math.round(ms * 1e6)) || Number(ms > 0));
}

export function mediaType(contentType: unknown): string {
  return String(contentType).split(";")[0].trim().toLowerCase();
}

export function toBase64(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("base64");
}

export function fromBase64(text = ""): Uint8Array {
  return new Uint8Array(Buffer.from(text, "base64"));
}

export function encodeOp(op: Op, source: string, judge: Judge): Message {
  switch (op.op) {
    case "append":
      return { append: { stream: op.stream, revision: revision(op), event: encodeEvent(op.event, source, judge) } };
    case "put": {
      const [value, contentType] = encodeData(
        op.value,
        op.contentType ?? (typeof op.value === "string" ? "text/plain; charset=utf-8" : ""),
        judge,
      );
      const key = { bucket: op.bucket ?? "default", key: op.key, revision: revision(op) };
      return { putKey: { ...key, value, contentType, ttl: nanoseconds(op.ttlMs) } };
    }
    case "delete":
      return { deleteKey: { bucket: op.bucket ?? "default", key: op.key, revision: revision(op) } };
    case "start":
      return { startRun: { ...encodeStart(op, judge), id: runId(op) } };
    case "appendLater": {
      const due = { at: encodeTime(dueTime(op)), delay: nanoseconds(delayForCluster(op)) };
      return { appendLater: { stream: op.stream, event: encodeEvent(op.event, source, judge), ...due, ...laterOptions(op.event) } };
    }
    case "cancelLater":
      return { cancelLater: { source: op.source ?? source, id: op.id, missingOk: true } };
    case "check":
      return { compareKey: { bucket: op.bucket ?? "default", key: op.key, revision: revision(op) } };
    case "checkStream":
      if (op.expected === "exists") return { checkStream: { stream: op.stream, exists: true } };
      return { checkStream: { stream: op.stream, revision: op.expected?.toString() } };
    case "cancel":
      return { cancelRun: { ...encodeFollowed(op.run), reason: op.reason } };
    case "terminate":
      return { terminateRun: { ...encodeRun(op.run), reason: op.reason } };
    case "signal":
      checkSent(op.input, `input of signal ${op.name}`, judge);
      return { signalRun: { ...encodeFollowed(op.run), signal: { name: op.name, input: encodeInput(op.input) } } };
    default:
      throw new TypeError(
        `${describe(op)} is not an operation: op is append, put, delete, start, signal or another name of the type Op`,
      );
  }
}

/** Returns the id of a start, or a new one. Effect ids begin with it up to its first slash, so a cause fixes that part. */
export function runId({ id, cause }: Pick<Start, "id" | "cause">): string {
  return id || (cause ? "effect/" : "") + uniqueId();
}

export function encodeStart(start: Start, judge: Judge): Message {
  const { workflow, id, version, correlation, cause, priority, signal } = start;
  checkStart(start, judge);
  return {
    type: typeof workflow === "string" ? workflow : workflow.name,
    id,
    version,
    correlation,
    cause,
    priority,
    passSignal: encodePassSignal(start),
    input: encodeInput(start.input),
    reuse: start.reuse?.toUpperCase(),
    conflict: start.conflict?.toUpperCase(),
    delay: nanoseconds(start.delayMs),
    timeout: nanoseconds(start.timeoutMs),
    attributes: encodeInput(start.attributes),
    memo: encodeInput(start.memo),
    signal: signal && { name: signal.name, input: encodeInput(signal.input) },
  };
}

/** Returns nanoseconds since 1970. */
export function encodeTime(time: Date | undefined): string | undefined {
  return time && String(BigInt(time.getTime()) * 1_000_000n);
}

export function decodeTime(nanoseconds: string | undefined): Date | undefined {
  return nanoseconds ? new Date(Number(BigInt(nanoseconds) / 1_000_000n)) : undefined;
}

export function encodeRun(run: Run | string): Message {
  return typeof run === "string" ? { id: run } : { id: run.id, number: run.number };
}

export function encodeEvent(event: NewEvent, source: string, judge: Judge): Message {
  const attributes = copyAttributes(event);
  let binaryData;
  if (event.data !== undefined) {
    [binaryData, attributes.datacontenttype] = encodeData(event.data, String(attributes.datacontenttype ?? ""), judge);
  }
  const typed = Object.entries(attributes).map(([name, value]) => [name, { [attributeKind(name, value)]: value }]);
  return {
    specVersion: "1.0",
    type: event.type,
    id: event.id || uniqueId(),
    source: event.source || source,
    attributes: Object.fromEntries(typed),
    binaryData,
  };
}

export function copyAttributes({ attributes }: NewEvent): Attributes {
  toJSON(attributes ?? {}); // refuses a Map, whose copy would be empty
  return { ...attributes };
}

/** Decodes an edri.v1.RecordedEvent. */
export function decodeRecorded<T>({ event, ...place }: Message): Recorded<T> {
  const attributes: Attributes = {};
  for (const [name, typed] of Object.entries<Message>(event.attributes ?? {}))
    attributes[name] = Object.values(typed)[0];
  // The other side of a link cannot name an actor. A local producer's own attributes of these names stay.
  if (place.origin) for (const name of ["edriactor", "edricause"]) delete attributes[name];
  if (place.origin || /^[0-9a-f]{32}:\d+$/i.test(String(attributes.edriorigin)))
    for (const name of ["edriorigin", "edriroute"]) delete attributes[name];
  if (place.actor) attributes.edriactor = place.actor;
  if (place.cause) attributes.edricause = place.cause;
  if (place.origin) attributes.edriorigin = place.origin;
  if (place.route) attributes.edriroute = place.route.join(",");
  const hasData = "textData" in event || "binaryData" in event;
  const bytes = event.textData ? encoder.encode(event.textData) : fromBase64(event.binaryData);
  return {
    type: event.type,
    data: (hasData ? decodeData(bytes, attributes.datacontenttype ?? "application/json") : undefined) as T,
    id: event.id,
    source: event.source,
    attributes,
    stream: place.stream ?? "",
    revision: Number(place.revision ?? 0),
    position: Number(place.position ?? 0),
    stamp: new Date(Number(BigInt(place.stamp ?? 0) / 1_000_000n)),
  };
}

export function decodeEntry<T>({ key, value, contentType = "text/plain", revision }: Message): Entry<T> {
  return { key, value: decodeData(fromBase64(value), contentType) as T, revision: Number(revision) };
}

/** As a number, NaN would become null in JSON, which removes the condition. */
function revision(op: { expected?: number }): string | undefined {
  return op.expected?.toString();
}

export function encodeInput(input: unknown): string | undefined {
  return input === undefined ? undefined : toJSON(input);
}

/** Returns the data in base64, and its content type. */
export function encodeData(data: unknown, contentType: string, judge: Judge): [string, string] {
  if (data instanceof Uint8Array) return [toBase64(data), contentType || "application/octet-stream"];
  contentType ||= "application/json";
  const text = typeof data === "string" && !isJSON(contentType) ? data : encodeStored(data, judge);
  if (/\p{Surrogate}/u.test(text)) throw new TypeError("the text has a lone surrogate, which UTF-8 cannot hold");
  return [Buffer.from(text, "utf8").toString("base64"), contentType];
}

export function decodeData(bytes: Uint8Array, contentType: unknown): unknown {
  try {
    if (isJSON(contentType)) return fromJSON(decoder.decode(bytes));
    if (/^text\/|[/+]xml$/.test(mediaType(contentType))) return decoder.decode(bytes);
  } catch {
    // Data that does not fit its content type stays bytes: one bad event must not stop a reader.
  }
  return bytes;
}

function isJSON(contentType: unknown): boolean {
  return /[/+]json$/.test(mediaType(contentType));
}

function attributeKind(name: string, value: unknown): string {
  if (typeof value === "boolean") return "ceBoolean";
  if (typeof value === "number") return "ceInteger";
  if (name === "time") return "ceTimestamp";
  return name === "dataschema" ? "ceUri" : "ceString";
}
