export interface ClientOptions {
  /** The nodes' URLs. Default: EDRI_URL, else 127.0.0.1:7420. */
  servers?: string | readonly string[];
  /** A folder that `edri certs` made, or the certificates themselves. Default: EDRI_TLS. */
  tls?: string | Certificates;
  /** A token, or a function that returns it. Default: EDRI_TOKEN, else the file EDRI_TOKEN_FILE. */
  token?: string | (() => string | Promise<string>);
  /** The source of events that have none. Default: "/typescript". */
  source?: string;
  /** How long a call is retried. Default: 30,000. */
  timeoutMs?: number;
  /** Reports failed and late handlers, long retries and the node's warnings. Default: console.warn. */
  warn?: (message: string, error: unknown) => void;
}

/** Certificates and key in PEM. */
export interface Certificates {
  ca?: string;
  cert?: string;
  key?: string;
}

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
  types?: readonly string[];
  /** The first position. */
  start?: number;
  /** Aborts the iteration, which then throws the signal's reason. */
  signal?: AbortSignal;
}

export interface ReadQuery extends Query {
  reverse?: boolean;
  limit?: number;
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
}

/** Names a run of a workflow. */
export interface Run {
  id: string;
  number: number;
}

/** An operation of a commit. Each does the same as the client's method of that name. */
export type Op =
  | ({ op: "append"; stream: string; event: NewEvent } & Expected)
  | ({ op: "put"; key: string; value: unknown } & PutOptions)
  | ({ op: "delete"; key: string } & InBucket & Expected)
  | { op: "start"; workflow: string; input?: unknown; id?: string }
  | { op: "signal"; run: Run | string; name: string; input?: unknown };

/** A handler may also answer its request. The default type is the request's, plus ".response". */
export type Effect = Op | { op: "respond"; data?: unknown; type?: string };

/** The settings of a subscription. docs/delivery.md has their meaning and defaults. */
export interface SubscribeOptions {
  types?: readonly string[];
  streamPrefix?: string;
  /** Applies only to a new subscription. Default: "first". */
  start?: "first" | "now" | number;
  orderingKey?: string;
  ackWaitMs?: number;
  maxDeliver?: number;
  backoffMs?: readonly number[];
  /** If it is left out, a stored target stays. An empty one removes it. */
  target?: Target;
}

/** Lets the nodes push a subscription's events to a URL, or start and signal runs. See docs/push.md. */
export interface Target {
  push?: string;
  secret?: string;
  binary?: boolean;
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
  event: Recorded<T>;
  /** Counts from 1. */
  attempt: number;
  /** The same in every attempt: the idempotency key for other systems. */
  effectId: string;
  /** Aborted when the lease is lost or the handler's time is over. The handler should then stop. */
  signal: AbortSignal;
}

export type Handler<T = unknown> = (delivery: Delivery<T>) => Effect[] | void | Promise<Effect[] | void>;
