import type { Schema } from "./types/schema.js";
import type { StartOptions } from "./types/start-options.js";

export type { BucketOptions } from "./types/bucket-options.js";
export type { Certificates, ClientOptions } from "./types/client-options.js";
export type { Filter } from "./types/filter.js";
export type { Query, ReadQuery } from "./types/query.js";
export type { StartOptions } from "./types/start-options.js";
export type { SubscribeOptions, Target } from "./types/subscribe-options.js";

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
  /** The stream that stores the request. By default the event's subject, or else its source. */
  stream?: string;
  /** Default: 30,000. */
  timeoutMs?: number;
}

/** When a delayed event is appended. Give one of both. */
export interface Due {
  /** The time at which the cluster appends the event. */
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

export interface Start extends StartOptions {
  workflow: string | { name: string };
  /** The workflow's argument, which is sent as JSON. */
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

export interface WatchOptions extends InBucket {
  /** Only this key, instead of the prefix. */
  key?: string;
  /** The first position. By default the watch begins before the client's next write. */
  start?: number;
  /** Begins with the keys as they are. A change may then come twice, but none is missed. */
  initial?: boolean;
  /** Aborts the watch. */
  signal?: AbortSignal;
}

/** A change of a key. Only a put has a value. */
export type Change<T = unknown> =
  | ({ kind: "put" } & Entry<T>)
  | { kind: "deleted" | "expired" | "bucket_deleted"; key: string; value?: undefined; revision: number };

/** When a schedule fires, and what it does. Give one of cron, everyMs and at. See docs/guides/schedules.md. */
export interface Schedule {
  /** A cron expression with five fields, or six with the seconds first. */
  cron?: string;
  /** Fires at this interval, which must be at least one second. */
  everyMs?: number;
  /** Fires once at this time. */
  at?: Date;
  /** The IANA time zone of the cron expression and the exclusions. Default: UTC. */
  zone?: string;
  /** Days to skip, such as `2026-12-24` or `2026-12-24/2026-12-31`. */
  excludeDates?: readonly string[];
  /** Cron expressions for times to skip. */
  excludeCron?: readonly string[];
  /** Delays each action by up to this duration, to spread out load. */
  jitterMs?: number;
  /** The schedule does not fire before this time. */
  start?: Date;
  /** The schedule does not fire after this time. */
  end?: Date;
  /** The schedule stops after it has fired this many times. 0 means no limit. */
  limit?: number;
  /** Required to change the limit of a schedule that has fired. With in_all, the limit includes the fires so far. */
  limitCounts?: "in_all" | "from_now";
  /** What to do if the previous run or request has not ended. Default: "skip". */
  overlap?: "skip" | "buffer_one" | "buffer_all" | "cancel_other" | "allow";
  /** Which missed times still fire after an outage. Default: "last". */
  catchUp?: "none" | "last" | "all";
  /** If catchUp is "all", only this many of the latest missed times fire. Default: 100. */
  catchUpCap?: number;
  /** Missed times that are older than this duration do not fire. */
  catchUpWindowMs?: number;
  /** A description of the schedule for operators. */
  description?: string;
  /** An operation as in a commit, or a request. */
  action:
    | Extract<Op, { op: "append" | "start" | "put" | "delete" }>
    | { op: "request"; stream?: string; event: NewEvent; timeoutMs?: number };
}

/** Tells a gateway how to send a response. */
export interface Reply {
  /** The HTTP status. */
  status?: number;
  /** The HTTP headers. To send text such as CSV, answer with a string and set Content-Type. */
  headers?: Record<string, string>;
  /** Values of the header Set-Cookie. */
  cookies?: readonly string[];
}

/** A handler may also answer its request. The default type is the request's, plus ".response". */
export type Effect = Op | { op: "respond"; data?: unknown; type?: string; http?: Reply };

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
  /** The subscription that has delivered the event. */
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
