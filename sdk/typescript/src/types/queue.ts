// A queue and its limits. docs/guides/workflows/queues.md has their meaning.

import type { Duration } from "../values/duration.js";

/** 0 means no limit, or the default. */
export interface Limits {
  /** How many runs or steps may execute at a time (the concurrency limit). */
  atOnce?: number;
  /** How many runs or steps with the same key may execute at a time. */
  atOncePerKey?: number;
  /** Permits in any span of the length per. */
  rate?: number;
  /** The rate limit for each key. */
  ratePerKey?: number;
  /** Default: 1 s. */
  per?: Duration;
  /** How many runs and steps may wait in the queue. The default is 1,000,000. */
  maxWaiting?: number;
  /** The cluster raises an alarm if work waits longer than this duration. The default is one hour. */
  alarmAfter?: Duration;
}

/** The limits of one key, instead of those for each key. */
export interface KeyLimits {
  key: string;
  /** How many runs or steps with this key may execute at a time. */
  atOnce?: number;
  /** The rate limit for this key. */
  rate?: number;
  /** How many permits the key gets in each turn. */
  weight?: number;
}

export interface Queue {
  readonly name: string;
  readonly limits: Limits;
}
