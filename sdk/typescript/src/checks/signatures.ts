// The rules of the parameters of each method of Client and Context, in their order.

import type { TunnelOptions } from "../tunnels/caller-end.js";
import type { Client } from "../client.js";
import type * as context from "../workflows/context.js";
import type { Judge } from "../warnings/judge.js";
import { lenient } from "./mistakes-stored.js";
import * as o from "./options.js";
import { duration, flag, integer, ms, run, schema, selector, signal, text } from "./options.js";
import type { OutputOptions } from "../client/output.js";
import type { ResetOptions, RetryOptions } from "../client/repairs.js";
import * as is from "./rules.js";
import { anything, condition, type Fields, optional, type Rule } from "./rules.js";
import type { QueryOptions, UpdateOptions } from "../client/runs.js";
import type * as types from "../types.js";
import type { StepOverrides } from "../workflows/definitions.js";

type Signature = Record<string, Rule>;
type Method = (...args: unknown[]) => unknown;

/** Makes methods convert their arguments first. Those in `throws` throw a refusal, and the others reject with it. */
export function checkMethods<T>(
  prototype: T,
  signatures: Record<string, Signature>,
  judgeOf: (self: T) => Judge,
  throws: readonly string[] = Object.keys(signatures),
): void {
  const methods = prototype as Record<string, Method>;
  for (const [call, signature] of Object.entries(signatures)) {
    const method = methods[call];
    const rules = Object.values(signature);
    const names = Object.keys(signature).map((name) => `${name} of ${call}`);
    if (rules.length === 0) continue;
    methods[call] = function (this: T, ...args: unknown[]) {
      const judge = judgeOf(this);
      const last = args.length - 1; // an earlier undefined may only hold its place
      try {
        is.checkWritten(rules[last], args[last], names[last], judge);
        for (let i = 0; i < rules.length; i++) args[i] = rules[i](args[i], names[i], judge);
      } catch (error) {
        if (throws.includes(call)) throw error;
        return Promise.reject(error);
      }
      return method.apply(this, args);
    };
  }
}

/** If a replay or an older run lets a value pass that is no object, that value sets no option. */
function options<T = Signature>(fields: NoInfer<Fields<T>>): Rule {
  const given = lenient(is.shape<T>(fields), (value) => !is.isObject(value));
  return optional((...args) => {
    const taken = given(...args);
    return Object(taken) === taken ? taken : {};
  });
}

const name = is.text;
const key = is.text;
const input = anything;
const once = { idempotencyKey: selector };
const inBucket = options<types.InBucket>(o.bucket);
const cancelable = options<context.Cancelable>({ signal });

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

/** The methods of Client that return no promise. */
export const iterators = "read follow readBatches followBatches entries watch readUpload runs history output".split(" ");

export const ofClient: Record<keyof Client, Signature> = {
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
};

const wait: Fields<context.WaitOptions> = { signal, timeout: duration };
const { reuse, conflict, attributes, memo } = o.start;
const start = { id: text, reuse, conflict, attributes, memo, priority: integer, delay: duration, timeout: duration };
const ofStep = options<StepOverrides & context.Cancelable>({ ...o.stepOverrides, signal });

/** emitAt sends nothing else of an event. An event type adds the schema. */
const emitted = is.shape({ type: is.text, data: anything, schema: anything });

export const ofContext: Record<Exclude<keyof context.Context, "info" | "signal">, Signature> = {
  run: { step: is.having("options", "the result of step(...)"), input, options: ofStep },
  sleep: {
    time: is.noTimestamp(is.rule('a Date, milliseconds, or a duration such as "10s"', (value) => is.asDuration(value) ?? is.asTime(value))),
    options: cancelable,
  },
  child: {
    workflow: o.workflow,
    input,
    options: options<context.ChildOptions>({ ...start, signal, onClose: optional(is.choice("terminate", "cancel", "abandon")) }),
  },
  spawn: { workflow: o.workflow, input, options: options<context.SpawnOptions>({ ...start, firstSignal: o.firstSignal, passSignal: flag }) },
  signalRun: { id: is.text, name },
  emitAt: { time: is.time, stream: o.stream, event: emitted },
  request: {
    type: o.type,
    data: anything,
    options: options<context.RequestOptions>({ ...wait, stream: text, subject: text, retry: o.retry }),
  },
  nextEvent: {
    type: o.type,
    options: options<context.EventOptions>({
      ...wait,
      match: condition(o.match),
      streamPrefix: selector,
      filter: condition(o.filter),
      after: integer,
    }),
  },
  receive: { name, options: options({ ...wait, schema }) },
  receiveBatch: { name, options: options({ max: integer, quiet: duration, within: duration, signal, schema }) },
  receiveAny: { names: is.listOf(name), options: options(wait) },
  tryReceive: { name },
  until: { condition: is.callback, options: options(wait) },
  onQuery: { name, handler: is.callback, options: options({ schema }) },
  onUpdate: { name, handler: is.callback, options: options({ schema, validate: o.callback }) },
  drainUpdates: {},
  compensate: {
    step: is.suchThat("a step or a function, without calling it", (undo) => typeof undo === "function" || is.has(undo, "options")),
    input,
    options: ofStep,
  },
  withTimeout: { time: is.duration, code: is.callback },
  withSignal: { signal },
  withoutCancel: {},
  continueAsNew: { input, options: options({ version: integer }) },
  version: { change: name, min: is.integer, max: is.integer },
  upsert: { attributes: o.attributes },
  now: {},
  random: {},
  newId: {},
  log: {},
};
