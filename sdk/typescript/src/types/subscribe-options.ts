// The options of subscribe.

import type { Filter } from "./filter.js";
import type { Named } from "./schema.js";

/** The settings of a subscription. See docs/guides/delivery/subscriptions.md. */
export interface SubscribeOptions {
  /** Selects the events that have one of these types. */
  types?: readonly Named[];
  /** Also selects all types with this beginning. */
  typePrefix?: string;
  /** Selects the events of all streams whose names start with this prefix. */
  streamPrefix?: string;
  /** Applies only to a new subscription. Default: "first". With a target, you must choose a start if matching events are stored. */
  start?: "first" | "now" | number | Date;
  /** Events with the same key are delivered one at a time, in order. Use "partitionkey", "stream", "subject" or a JSON pointer. */
  orderingKey?: string;
  /** How long a consumer has to acknowledge an event. Default: 30,000. */
  ackWaitMs?: number;
  /** The number of attempts after which an event becomes a dead letter. Default: 10. */
  maxDeliver?: number;
  /** The delays before the first, second and later retries. The last delay repeats. */
  backoffMs?: readonly number[];
  /** If it is left out, a stored target stays. An empty one removes it. */
  target?: Target;
  /** Conditions beside the types. This setting and all below stay as they are if they are left out. */
  filter?: Filter;
  /** A condition as in a read, without relative times. */
  where?: string;
  /** Selects the events of this stream. */
  stream?: string;
  /** The stored conditions to remove. */
  remove?: readonly ("filter" | "where" | "stream" | "streamPrefix" | "types")[];
  /** The maximum number of unacknowledged deliveries across all consumers. Default: 1,000. */
  maxInFlight?: number;
  /** The maximum number of pending events. At this limit, further events wait in the history. Default: 100,000. */
  maxPending?: number;
  /** Subscriptions with a higher priority are served first. The range is -100 to 100. */
  priority?: number;
  /** After a dead letter, "continue" (the default) delivers later events with its ordering key, and "hold" holds them back. */
  onDead?: "continue" | "hold";
  /** Whether it raises an alarm if retention deletes unhandled events. The default is "alarm". */
  onLoss?: "alarm" | "allow";
  /** The stream that records dead letters. Default: `dead/NAME`. */
  deadLetterStream?: string;
  /** A description of the subscription for operators. */
  description?: string;
  /** Keeps an old deployment from overwriting newer settings. If the stored version is higher, the call fails with "exists". */
  version?: number;
  /** How long retention keeps pending events and dead letters. Default: 7 days. */
  maxHoldAgeMs?: number;
  /** Retention keeps a pending event or dead letter until this many bytes of all streams follow it. Default: 10 GiB. */
  maxHoldBytes?: number;
}

/** Lets the nodes push a subscription's events to a URL, or start and signal runs. See docs/guides/delivery/push.md. */
export interface Target {
  /** The URL to which the nodes post each event. */
  push?: string;
  /** The file in each node's secrets directory that holds the key for signing pushes. */
  secret?: string;
  /** Pushes the data as the body and the attributes as headers. You cannot combine this option with `secret`. */
  binary?: boolean;
  /** The name of a secret with one header on each line. */
  headers?: string;
  /** The workflow to start with each event's data. */
  startWorkflow?: string;
  /** The name of the signal that carries each event's data to a run. */
  signal?: string;
  /** The part of the event that holds the run's id: "partitionkey", "stream", "subject" or a JSON pointer into the data. */
  runId?: string;
}
