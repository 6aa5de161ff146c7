// The rules of the options that several calls share.

import type { HandlerOptions } from "../types/handler-options.js";
import { type Judge, throwing } from "../warnings/judge.js";
import type { KeyLimits, Limits } from "../types/queue.js";
import { doubt, lenient } from "./mistakes-stored.js";
import { checkDefaults } from "./releases.js";
import * as is from "./rules.js";
import { anything, condition, type Fields, listOf, nonEmpty, nullable, optional, type Rule, shape } from "./rules.js";
import type { WorkflowOptions } from "../types/workflow-options.js";
import type * as types from "../types.js";
import type { RetryPolicy, StepDefinition } from "../types/step-options.js";
import type { Write } from "../types/write.js";

export const text = optional(is.text);
export const texts = optional(listOf(is.text));
export const selector = condition(nonEmpty(is.text));
export const integer = optional(lenient(is.integer, Number.isFinite));
export const flag = optional(is.flag);
export const ms = optional(is.ms);
export const duration = optional(is.duration);
export const time = optional(is.time);
export const callback = optional(is.callback);
export const signal = optional(is.having("aborted", "an AbortSignal"));
export const schema = optional(is.having("~standard", "a validator that follows Standard Schema"));
export const defined = is.having("type", "the result of eventType, requestType or tunnelType");
export const step = is.having("run", "the result of step(...)");

/** The digest of an idempotency key tells "3" from 3, and the cluster takes both. */
const digits = is.rule("an integer", (value) => {
  const converted = is.asInteger(value);
  return converted !== undefined && typeof value === "string" ? value : converted;
});

export const type = is.rule("an event type or its name", (value) => (is.has(value, "type") ? value : is.asText(value)));
export const workflow = is.rule("a workflow or its name", (value) => {
  return (value as { name?: unknown } | null | undefined)?.name ? value : is.asText(value);
});

const numbered = is.including({ id: is.text, number: nullable(digits) });
const runId = is.rule("a run or its id", is.asText);
export const run: Rule = (value, ...rest) => ("id" in Object(value) && !is.asText(value) ? numbered : runId)(value, ...rest);

/** JSON leaves an undefined member out. */
function written(given: Rule): Rule {
  return (value, name, judge) => {
    if (value !== undefined && value !== null) return given(value, name, judge);
    doubt(judge, `${name} is ${value}: pass a value, or leave it out`);
    return value;
  };
}

const compared = is.rule("the string, number or boolean that the event must have", is.asCompared);

/**
 * The values that an event must have. If a replay or an older run lets an undefined pass, the wait leaves that
 * value out, provided that it has another condition.
 */
function comparedValues(item: Rule): Rule {
  const all = is.recordOf(item);
  const some = is.recordOf((value, ...rest) => (value === undefined ? lenient(compared) : item)(value, ...rest));
  return (value, name, judge) => {
    const hasCondition = is.isObject(value) && Object.values(value).some((each) => each !== undefined);
    return (hasCondition ? some : all)(value, name, judge);
  };
}

/** If a replay lets any other refused undefined pass, the host gets null. It goes on only with a wait that is recorded. */
export const match = nonEmpty(comparedValues((...given) => compared(...given) ?? null));

const parts = condition(nonEmpty(comparedValues(nonEmpty(compared))));
export const filter = nonEmpty((...given) => dialects(...given));
const filters = condition(nonEmpty(listOf(filter)));
const dialects: Rule = shape<types.Filter>({
  exact: condition(nonEmpty(comparedValues(compared))),
  prefix: parts,
  suffix: parts,
  all: filters,
  any: filters,
  not: condition(filter),
});

/** An integer of CloudEvents has 32 bits. */
const attribute = is.rule("a string, an integer or a boolean", (value) => {
  return typeof value === "boolean" || (typeof value === "number" && (value | 0) === value) ? value : is.asText(value);
});

export const eventFields: Fields<Omit<types.NewEvent, "type" | "data" | "schema">> = {
  id: text,
  source: text,
  attributes: optional(is.recordOf(written(attribute), new Map([["subject", written(is.text)]]))),
};

/** An event type, and an event that was read, have further members. */
const passedOn = ["response", "recorded", "messages", "stream", "revision", "position", "stamp"];
export const event = shape<types.NewEvent>({
  type: is.text,
  data: anything,
  ...eventFields,
  schema,
  ...Object.fromEntries(passedOn.map((name) => [name, anything])),
});

const searchable = written(
  is.suchThat("a string, number, boolean or Date", (value) => Number.isFinite(value) || is.asCompared(value) !== undefined),
);
export const attributes = is.recordOf((value, ...rest) => (value === null ? null : searchable(value, ...rest)));

/** Without a stream, an event goes to that of its subject or source. */
export const stream = written(is.text);
export const expected = { expected: condition(is.integer) };
export const bucket = { bucket: text };
export const due: Fields<types.Due> = { at: time, delayMs: ms };
export const put: Fields<types.PutOptions> = { ...bucket, ...expected, ttlMs: nullable(is.ms), contentType: text };
export const firstSignal = nullable(shape<types.StartOptions["signal"]>({ name: is.text, input: anything }));

export const start: Fields<types.StartOptions> = {
  id: nullable(is.text),
  version: nullable(digits),
  reuse: optional(is.choice("always", "if_failed", "never")),
  conflict: optional(is.choice("fail", "use", "terminate")),
  delayMs: nullable(is.ms),
  timeoutMs: nullable(is.ms),
  attributes: nullable(attributes),
  memo: anything,
  correlation: nullable(is.text),
  cause: nullable(is.text),
  priority: nullable(digits),
  signal: firstSignal,
  passSignal: flag,
};

type Kinds<T extends { op: string }> = { [Kind in T["op"]]: Omit<Fields<T & { op: Kind }>, "op"> };

/** Takes an object whose member op says which other members it has. */
function byOp<T extends { op: string }>(kinds: Kinds<T>): Rule {
  const shapes = new Map<unknown, Rule>();
  for (const [op, fields] of Object.entries<object>(kinds)) shapes.set(op, shape({ op: anything, ...fields }));
  const unknown = is.rule(`an operation, whose op is one of ${[...shapes.keys()].join(", ")}`, () => undefined);
  return (value, ...rest) => (shapes.get((value as T | undefined)?.op) ?? unknown)(value, ...rest);
}

const changes = {
  append: { stream, event, ...expected },
  put: { key: is.text, value: anything, ...put },
  delete: { key: is.text, ...bucket, ...expected },
};
const revision = is.rule('a revision or "exists"', (value) => (value === "exists" ? value : is.asInteger(value)));
const shared = { ...changes, appendLater: { stream, event, ...due }, checkStream: { stream: is.text, expected: revision } };
const ops: Kinds<types.Op> = {
  ...shared,
  start: { workflow, input: anything, ...start },
  signal: { run, name: is.text, input: anything },
  check: { key: is.text, expected: is.integer, ...bucket },
  cancel: { run, reason: nullable(is.text) },
  terminate: { run, reason: nullable(is.text) },
  cancelLater: { source: text, id: is.text, ...{ at: anything } }, // as appendLater returns them
};

export const reply = shape<types.Reply>({ status: integer, headers: optional(is.recordOf(written(is.text))), cookies: texts });
export const operations = listOf(byOp<types.Op>(ops));

const respond = { data: anything, type: text, http: optional(reply), attributes: eventFields.attributes };
export const effects = listOf(byOp<types.Effect>({ ...ops, respond }));

const startOnce = { conflict: start.conflict, reuse: start.reuse };
const onlyId = is.rule("the id of a run", is.asText);
export const writes = listOf(
  byOp<Write>({
    ...shared,
    cancelLater: ops.cancelLater,
    start: { workflow, input: anything, id: text, attributes: start.attributes, priority: integer, signal: firstSignal, ...startOnce },
    signal: { run: onlyId, name: is.text, input: anything },
    check: ops.check,
    cancel: { ...ops.cancel, run: onlyId },
    terminate: { ...ops.terminate, run: onlyId },
  }),
);

const unused: Rule = (value, name, judge) => {
  if (value !== undefined) judge.refuse(`${name} has no effect here: pass the action without it`);
  return value;
};

export const action = byOp<types.Schedule["action"]>({
  ...changes,
  append: { stream, event, expected: unused },
  start: ops.start,
  request: { stream: text, event, timeoutMs: ms },
});

const beginning = is.rule('"first", "now", a position or a Date', (value) => {
  return value === "first" || value === "now" ? value : (is.asInteger(value) ?? is.asTime(value));
});

const settings: Fields<Omit<types.SubscribeOptions, "types" | "target">> = {
  typePrefix: selector,
  streamPrefix: selector,
  start: optional(beginning),
  orderingKey: text,
  ackWaitMs: ms,
  maxDeliver: integer,
  backoffMs: optional(listOf(is.ms)),
  filter: condition(filter),
  where: selector,
  stream: selector,
  remove: optional(listOf(is.choice("filter", "where", "stream", "streamPrefix", "types"))),
  maxInFlight: nullable(is.integer),
  maxPending: nullable(is.integer),
  priority: nullable(is.integer),
  onDead: nullable(is.choice("continue", "hold")),
  onLoss: nullable(is.choice("alarm", "allow")),
  deadLetterStream: nullable(is.text),
  description: nullable(is.text),
  version: nullable(is.integer),
  maxHoldAgeMs: nullable(is.ms),
  maxHoldBytes: integer,
};

export const subscription: Fields<types.SubscribeOptions> = {
  ...settings,
  types: condition(listOf(nonEmpty(type))),
  target: optional(
    shape<types.Target>({ push: text, secret: text, binary: flag, headers: text, startWorkflow: text, signal: text, runId: text }),
  ),
};

export const handler = shape<HandlerOptions>({ ...settings, concurrency: integer, timeout: duration, tunnels: integer });

export const limits = shape<Limits>({
  atOnce: integer,
  atOncePerKey: integer,
  rate: integer,
  ratePerKey: integer,
  per: duration,
  maxWaiting: integer,
  alarmAfter: duration,
});

export const keyLimits = shape<KeyLimits>({ key: is.text, atOnce: integer, rate: integer, weight: integer });

const declared = is.including({ name: is.text, limits });
const noQueue = is.having("limits", "the result of queue(name, limits)");
export const givenQueue: Rule = (value, ...rest) => (is.has(value, "limits") ? declared : noQueue)(value, ...rest);
const queue = optional(givenQueue);

const attempts: Rule = (value, name, judge) => {
  if (value === Infinity) return value; // no limit
  const count = integer(value, name, judge);
  if (typeof count === "number" && count < 1) doubt(judge, `${name} is ${count}, which means no limit: pass 1 for no retry`);
  return count;
};

const policyFields: Fields<RetryPolicy> = {
  attempts,
  initial: duration,
  factor: optional(is.number),
  max: duration,
  jitter: optional(is.number),
  nonRetryable: lenient(texts),
  pause: flag,
};

/** If a replay or an older run lets a value pass that is no policy, as from `urgent && policy`, the step keeps its own policy. */
function policyOf(fields: Fields<RetryPolicy>): Rule {
  const policy = lenient(optional(shape<RetryPolicy>(fields)), (given) => !is.isObject(given));
  return (value, ...rest) => {
    const taken = policy(value, ...rest);
    return typeof value === "object" ? taken : undefined;
  };
}

export const retry = policyOf(policyFields);

const stepFields: Fields<Omit<StepDefinition, "throws">> = {
  retry,
  timeout: duration,
  totalTimeout: duration,
  slotTimeout: duration,
  queueTimeout: duration,
  heartbeat: duration,
  queue,
  key: condition(is.text),
  priority: integer,
  recordInput: flag,
};

/** Lets null pass in each of the fields. */
function removable<T extends Record<string, Rule>>(fields: T): T {
  const keepNull = (given: Rule): Rule => (value, ...rest) => (value === null ? null : given(value, ...rest));
  return Object.fromEntries(Object.entries(fields).map(([name, given]) => [name, keepNull(given)])) as T;
}

/** A key usually comes from data, in which null is a missing value. */
export const stepOverrides = { ...removable({ ...stepFields, retry: policyOf(removable(policyFields)) }), key: stepFields.key };

export const stepDefinition = shape<StepDefinition>({
  ...stepFields,
  throws: optional(is.suchThat("a list of error classes", Array.isArray)),
});

export const workflowDefinition = shape<WorkflowOptions>({
  description: text,
  input: schema,
  attributes: optional(is.recordOf(is.choice("string", "number", "bool", "time"))),
  retention: duration,
  retentionCount: integer,
  crashFails: flag,
  expectedErrors: texts,
  gracePeriod: duration,
  queue,
  keyAttribute: text,
  recordInputs: flag,
});

const orString = (other: Rule): Rule => {
  return (value, ...rest) => (typeof value === "string" ? value : other(value, ...rest));
};
const urls = optional(orString(listOf(orString(is.rule("a URL", (url) => (url instanceof URL ? url.href : undefined))))));
const pem = optional(orString(is.suchThat("PEM as a string", (value) => ArrayBuffer.isView(value) || Array.isArray(value))));
const certificates = optional(orString(is.including({ ca: pem, cert: pem, key: pem })));

const defaults: Rule = (...given) => {
  const release = text(...given) as string | undefined;
  if (release !== undefined) checkDefaults(release);
  return release;
};

export const client: Fields<types.ClientOptions> = {
  defaults,
  silence: texts,
  servers: urls,
  hosts: urls,
  tls: (value, ...rest) => (value === true ? {} : certificates(value, ...rest)), // true: the system's authorities
  token: nullable(orString(is.suchThat("a string or a function", (value) => typeof value === "function"))),
  source: text,
  timeoutMs: ms,
  warn: callback,
};

/** Returns the judge that the unchecked options of a client or worker ask for. It then checks the other options. */
export function judgeOf(options: types.ClientOptions | undefined, ofClient: Judge = throwing): Judge {
  const silence = new Set([ofClient.silence ?? [], is.checked(texts, options?.silence, "the option silence") || []].flat());
  return { ...ofClient, silence: [...silence] };
}
