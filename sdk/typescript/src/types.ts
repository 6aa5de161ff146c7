import type { Named, Schema } from "./types/schema.js";
import type { Filter } from "./types/filter.js";

export type { Certificates, ClientOptions } from "./types/client-options.js";

export type Attributes = Record<string, string | number | boolean>;

/** A CloudEvent to write. */
export interface NewEvent {
  type: string;
  /** Sent as JSON, unless it is a Uint8Array. */
  data?: unknown;
  /** By default a new one. The cluster stores an event with the same source and id only once. */
  id?: string;
  /** By default the client's, or in a handler's effects the subscription's. */
  source?: string;
  /** Such as subject, time (RFC 3339), datacontenttype, correlationid and your own. */
  attributes?: Attributes;
  /** Checks the data before it is sent. An event type sets it. */
  schema?: Schema;
}

/** An event in the history. The client does not check that its data is a T. */
export interface Recorded<T = unknown> {
  type: string;
  /** Decoded JSON, a string or a Uint8Array, as the content type says. */
  data: T;
  id: string;
  source: string;
  attributes: Attributes;
  stream: string;
  revision: number;
  position: number;
  /** The time of its commit. */
  stamp: Date;
}

/** Says where an appended event is in the history. */
export interface Appended {
  position: number;
  revision: number;
  /** The event was already stored at this position. Then revision is 0. */
  duplicate: boolean;
}

/** Selects events. */
export interface Query {
  stream?: string;
  streamPrefix?: string;
  types?: readonly Named[];
  typePrefix?: string;
  subject?: string;
  source?: string;
  /** The attribute correlationid. */
  correlation?: string;
  /** A condition on data and attributes, such as `data.total > 100`. See docs/guides/events/history.md. */
  where?: string;
  /** The lowest position to read. A reverse read begins at the newest event, and ends at this position. */
  start?: number;
  /** Aborts the iteration, which then throws the signal's reason. */
  signal?: AbortSignal;
}

export interface ReadQuery extends Query {
  reverse?: boolean;
  limit?: number;
}

/** A part of a read, perhaps without events. Save the cursor once you have handled them. */
export interface Batch<T = unknown> {
  events: Recorded<T>[];
  cursor: string;
}

export interface Resume {
  /** Continues a read with the same filter after a batch. After a restore it fails with "epoch_changed". */
  cursor?: string;
}

/** A key with its value: decoded JSON, a string or a Uint8Array. */
export interface Entry<T = unknown> {
  key: string;
  value: T;
  revision: number;
}

export interface Expected {
  /** The revision that the stream or key must have; 0 for a new one. */
  expected?: number;
}

export interface InBucket {
  /** Default: "default". */
  bucket?: string;
}

export interface PutOptions extends InBucket, Expected {
  /** The time to live; 0 for no expiry. By default the bucket's. */
  ttlMs?: number;
  /** By default text for a string, bytes for a Uint8Array, and JSON for the rest. */
  contentType?: string;
}

/** Names a run of a workflow. */
export interface Run<Result = unknown> {
  id: string;
  number: number;
  /** Never set. It carries the result's type to wait. */
  readonly "~result"?: Result;
}

/** An operation of a commit. Each does the same as the client's method of that name. The checks only compare a revision. */
export type Op =
  | ({ op: "append"; stream: string; event: NewEvent } & Expected)
  | ({ op: "put"; key: string; value: unknown } & PutOptions)
  | ({ op: "delete"; key: string } & InBucket & Expected)
  | ({ op: "start" } & Start)
  | { op: "signal"; run: Run | string; name: string; input?: unknown }
  | ({ op: "check"; key: string; expected: number } & InBucket)
  | { op: "checkStream"; stream: string; expected: number | "exists" }
  | { op: "cancel" | "terminate"; run: Run | string; reason?: string }
  | ({ op: "appendLater"; stream: string; event: NewEvent } & Due)
  | { op: "cancelLater"; source?: string; id: string };

export interface Once {
  /** A repeat with this key has no effect, for an hour at least. The same key with other data is "id_conflict". */
  idempotencyKey?: string;
}

export interface CallOptions extends Once {
  stream?: string;
  /** Default: 30,000. */
  timeoutMs?: number;
}

/** When a delayed event is appended. Give one of both. */
export interface Due {
  at?: Date;
  /** Counts by this machine's clock. */
  delayMs?: number;
}

/** Names a delayed event. */
export interface Later {
  source: string;
  id: string;
  at: Date;
}

/** docs/reference/sdk/calls-runs.md has the meaning of these options. */
export interface StartOptions {
  /** By default a new one. */
  id?: string;
  /** By default the version of new runs. */
  version?: number;
  /** Whether the id of an ended run may be used again. Default: "always". */
  reuse?: "always" | "if_failed" | "never";
  /** What happens if a run with the id is under way. Default: "fail". */
  conflict?: "fail" | "use" | "terminate";
  delayMs?: number;
  timeoutMs?: number;
  attributes?: Record<string, string | number | bigint | boolean | Date>;
  memo?: unknown;
  correlation?: string;
  /** Why the run starts, such as an invoice's number. The same cause, workflow and input give the same effect ids. */
  cause?: string;
  /** In queues: from 1, the highest, to 5. Default: 3. */
  priority?: number;
  /** The run gets this signal first, also if it is under way already. */
  signal?: { name: string; input?: unknown };
  /** If the open run ends without reading `signal`, a new run starts with it. Needs `id` and conflict "use". */
  passSignal?: boolean;
}

export interface Start extends StartOptions {
  workflow: string | { name: string };
  input?: unknown;
}

/** A run as it stands. */
export interface RunState extends Run {
  workflow: string;
  version: number;
  status: "running" | "completed" | "failed" | "canceled" | "terminated" | "timed_out" | "continued";
  paused: boolean;
  /** Why it is paused, or how it was ended from outside. */
  note: string;
  started?: Date;
  ended?: Date;
  attributes: Attributes;
  memo?: unknown;
}

/** The limits of a bucket. docs/guides/keys.md has their defaults. */
export interface BucketOptions {
  history?: number;
  ttlMs?: number;
  maxValueBytes?: number;
  maxKeys?: number;
  keepDeletedMs?: number;
}

export interface WatchOptions extends InBucket {
  /** Only this key, instead of the prefix. */
  key?: string;
  /** The first position. By default the watch begins before the client's next write. */
  start?: number;
  /** Begins with the keys as they are. A change may then come twice, but none is missed. */
  initial?: boolean;
  signal?: AbortSignal;
}

/** A change of a key. Only a put has a value. */
export type Change<T = unknown> =
  | ({ kind: "put" } & Entry<T>)
  | { kind: "deleted" | "expired" | "bucket_deleted"; key: string; value?: undefined; revision: number };

/** When a schedule fires, and what it does. Give one of cron, everyMs and at. See docs/guides/schedules.md. */
export interface Schedule {
  cron?: string;
  everyMs?: number;
  at?: Date;
  zone?: string;
  excludeDates?: readonly string[];
  excludeCron?: readonly string[];
  jitterMs?: number;
  start?: Date;
  end?: Date;
  limit?: number;
  /** Required to change the limit of a schedule that has fired. With in_all, the limit includes the fires so far. */
  limitCounts?: "in_all" | "from_now";
  overlap?: "skip" | "buffer_one" | "buffer_all" | "cancel_other" | "allow";
  catchUp?: "none" | "last" | "all";
  catchUpCap?: number;
  catchUpWindowMs?: number;
  description?: string;
  action:
    | Extract<Op, { op: "append" | "start" | "put" | "delete" }>
    | { op: "request"; stream?: string; event: NewEvent; timeoutMs?: number };
}

/** Tells a gateway how to send a response. */
export interface Reply {
  status?: number;
  headers?: Record<string, string>;
  /** Values of the header Set-Cookie. */
  cookies?: readonly string[];
}

/** A handler may also answer its request. The default type is the request's, plus ".response". */
export type Effect = Op | { op: "respond"; data?: unknown; type?: string; http?: Reply };

/** The settings of a subscription. docs/guides/delivery/subscription-settings.md has their meaning and defaults. */
export interface SubscribeOptions {
  types?: readonly Named[];
  /** Also selects all types with this beginning. */
  typePrefix?: string;
  streamPrefix?: string;
  /** Applies only to a new subscription. Default: "first". With a target, you must choose a start if matching events are stored. */
  start?: "first" | "now" | number | Date;
  orderingKey?: string;
  ackWaitMs?: number;
  maxDeliver?: number;
  backoffMs?: readonly number[];
  /** If it is left out, a stored target stays. An empty one removes it. */
  target?: Target;
  /** Conditions beside the types. This setting and all below stay as they are if they are left out. */
  filter?: Filter;
  /** A condition as in a read, without relative times. */
  where?: string;
  stream?: string;
  /** The stored conditions to remove. */
  remove?: readonly ("filter" | "where" | "stream" | "streamPrefix" | "types")[];
  maxInFlight?: number;
  maxPending?: number;
  priority?: number;
  onDead?: "continue" | "hold";
  /** Whether it raises an alarm if retention deletes unhandled events. The default is "alarm". */
  onLoss?: "alarm" | "allow";
  deadLetterStream?: string;
  description?: string;
  version?: number;
  maxHoldAgeMs?: number;
  maxHoldBytes?: number;
}

export type { Filter };

/** Lets the nodes push a subscription's events to a URL, or start and signal runs. See docs/guides/delivery/push.md. */
export interface Target {
  push?: string;
  secret?: string;
  binary?: boolean;
  /** The name of a secret with one header on each line. */
  headers?: string;
  startWorkflow?: string;
  signal?: string;
  runId?: string;
}

export interface ConsumeOptions {
  /** How many handlers run at a time. Default: 1. */
  concurrency?: number;
  /** How long the lease of a running handler is renewed. Default: 30,000. */
  timeoutMs?: number;
  /** Stops the consumer. It lets running handlers finish, and then resolves. */
  signal?: AbortSignal;
}

/** An event that a handler is given. */
export interface Delivery<T = unknown> {
  subscription?: string;
  event: Recorded<T>;
  /** Counts from 1. */
  attempt: number;
  /** The same in every attempt: the idempotency key for other systems. */
  effectId: string;
  /** Aborted when the lease is lost or the handler's time is over. The handler should then stop. */
  signal: AbortSignal;
}

export type Handler<T = unknown> = (delivery: Delivery<T>) => Effect[] | void | Promise<Effect[] | void>;
