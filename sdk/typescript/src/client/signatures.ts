// The rules of the parameters of each method of Client, in their order.

import type { TunnelOptions } from "../tunnels/caller-end.js";
import * as o from "../checks/options.js";
import { flag, integer, ms, run, selector, signal, text } from "../checks/options.js";
import type { OutputOptions } from "./output.js";
import type { ResetOptions, RetryOptions } from "./repairs.js";
import * as is from "../checks/rules.js";
import { anything, condition, type Fields, optional } from "../checks/rules.js";
import type { QueryOptions, UpdateOptions } from "./runs.js";
import { options, type Signature } from "../checks/signatures.js";
import type * as types from "../types.js";
import type { BlobOptions } from "../types/blob.js";
import type { EraseOptions, OwnerOptions } from "../types/owner.js";

const name = is.text;
const key = is.text;
const input = anything;
const once = { idempotencyKey: selector };
const inBucket = options<types.InBucket>(o.bucket);
const cancelable = options({ signal });

/** A read also takes fractions, and ids of any class that has its own toString. */
const urlText = is.rule("a string", (value) => {
  const isId = typeof value === "object" && !Array.isArray(value) && !/^(\[object |Invalid Date)/.test(String(value));
  return is.asText(value) ?? (isId || Number.isFinite(value) ? String(value) : undefined);
});
const selecting = condition(is.nonEmpty(urlText));

const query: Fields<types.ReadQuery & types.Resume> = {
  stream: selecting,
  streamPrefix: selecting,
  types: o.subscription.types,
  typePrefix: selecting,
  subject: selecting,
  source: selecting,
  correlation: selecting,
  where: selector,
  start: integer,
  signal,
  reverse: flag,
  limit: (value, ...rest) => (value === Infinity ? value : integer(value, ...rest)),
  cursor: text,
};
const read = { query: options<types.ReadQuery & types.Resume>(query) };

const schedule = is.shape<types.Schedule>({
  cron: text,
  everyMs: ms,
  at: o.time,
  zone: text,
  excludeDates: o.texts,
  excludeCron: o.texts,
  jitterMs: ms,
  start: o.time,
  end: o.time,
  limit: integer,
  limitCounts: optional(is.choice("in_all", "from_now")),
  overlap: optional(is.choice("skip", "buffer_one", "buffer_all", "cancel_other", "allow")),
  catchUp: optional(is.choice("none", "last", "all")),
  catchUpCap: integer,
  catchUpWindowMs: ms,
  description: text,
  action: o.action,
});

const results = optional(is.recordOf(anything));
const risks = { accept: o.texts, repeat: o.texts, strict: flag };
const retry = { run, options: options<RetryOptions>({ note: text, step: selector, results, ...risks }) };
const point = is.shape<ResetOptions>({ step: text, seq: integer, revision: integer, reason: text, dropSignals: flag, ...risks });

const blobId = is.rule("a Blob or its id", is.asText);
const reference = is.including({ id: is.text });
const blob: is.Rule = (value, ...rest) => ("id" in Object(value) ? reference : blobId)(value, ...rest);
/** A string could be a text or a path. */
const blobData = is.suchThat("bytes such as Buffer.from(text), or a stream such as createReadStream(path)", (value) => {
  return is.has(value, "stream") || (typeof value === "object" && (Symbol.iterator in Object(value) || Symbol.asyncIterator in Object(value)));
});
const blobName = is.rule("a name, or in a step call attempt.putBlob", is.asText);
const blobOptions = is.shape<BlobOptions>({ name: blobName, type: text, ttlMs: ms, withRun: text, signal });
const furtherData = { streams: o.texts, keys: o.texts, runs: text };
const erase = options<EraseOptions>({ ...furtherData, openRuns: optional(is.choice("cancel", "terminate")), wait: flag, signal });

/** The methods of Client that return no promise. */
export const iterators = "read follow readBatches followBatches entries watch readUpload readBlob runs history output".split(" ");

export const ofClient = {
  close: {},
  commit: { ops: o.operations, options: options<types.Once>(once) },
  append: { stream: o.stream, event: o.event, options: options<types.Expected & types.Once>({ ...o.expected, ...once }) },
  appendLater: { stream: o.stream, event: o.event, due: is.shape<types.Due>(o.due) },
  cancelLater: { event: is.including({ source: is.text, id: is.text }) },
  read,
  follow: read,
  readBatches: read,
  followBatches: read,
  get: { key, options: inBucket },
  entries: { prefix: selector, options: inBucket },
  put: { key, value: anything, options: options<types.PutOptions>(o.put) },
  delete: { key, options: options<types.InBucket & types.Expected>({ ...o.bucket, ...o.expected }) },
  watch: {
    prefix: selector,
    options: options<types.WatchOptions>({ ...o.bucket, key: selector, start: integer, initial: flag, signal }),
  },
  createBucket: {
    name,
    options: options<types.BucketOptions>({ history: integer, ttlMs: ms, maxValueBytes: integer, maxKeys: integer, keepDeletedMs: ms }),
  },
  deleteBucket: { name },
  putBlob: { data: blobData, options: (value, ...rest) => blobOptions(value ?? {}, ...rest) },
  readBlob: { blob, options: cancelable },
  deleteBlob: { blob },
  showOwner: { owner: name, options: options<OwnerOptions>(furtherData) },
  eraseOwner: { owner: name, options: erase },
  waitErased: { owner: name, options: cancelable },
  schedule: { name, schedule },
  pauseSchedule: { name, note: text },
  resumeSchedule: { name },
  triggerSchedule: { name },
  deleteSchedule: { name },
  applyTypes: { set: name, types: is.listOf(o.defined), options: options({ closed: o.texts, breakReason: text }) },
  subscribe: { name, options: options<types.SubscribeOptions>(o.subscription) },
  unsubscribe: { name },
  waitHandled: { name, position: integer, options: cancelable },
  consume: {
    subscription: name,
    handler: is.callback,
    options: options<types.ConsumeOptions>({ concurrency: optional(is.number), timeoutMs: ms, signal }),
  },
  call: { event: o.event, options: options<types.CallOptions>({ ...once, stream: text, timeoutMs: ms }) },
  readUpload: { delivery: is.having("event", "the handler's delivery"), file: is.having("sha256", "a file of the request") },
  openTunnel: {
    event: o.event,
    options: options<TunnelOptions>({ key: text, kept: flag, stream: text, timeoutMs: ms, after: integer, onRestart: optional(is.callback) }),
  },
  attachTunnel: { key, options: options({ after: integer, onRestart: optional(is.callback) }) },
  start: { workflow: o.workflow, input, options: options<types.StartOptions>(o.start) },
  signal: { run, name },
  query: { run, name, input, options: options<QueryOptions>({ follow: flag }) },
  update: { run, name, input, options: options<UpdateOptions>({ id: text, timeoutMs: ms }) },
  cancel: { run, reason: text },
  terminate: { run, reason: text },
  wait: { run, options: cancelable },
  output: { run, options: options<OutputOptions>({ after: text, signal }) },
  describe: { run },
  runs: { filter: selector },
  history: { run },
  pause: { run, note: text },
  resume: { run, note: text },
  retry,
  retryNow: { run, options: options({ seq: condition(is.integer) }) },
  reset: { run, options: point },
  previewRetry: retry,
  previewReset: { run, options: point },
  setQueue: { name, limits: (value, ...rest) => ("key" in Object(value) ? o.keyLimits : o.limits)(value, ...rest) },
  pauseQueue: { name, paused: is.nullable(is.flag) },
  deleteQueue: { name },
  describeQueue: { name, options: options({ key: selector }) },
  queues: {},
} satisfies Record<string, Signature>;
