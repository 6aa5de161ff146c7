// The options of a step's definition, and of one call of it.

import type { Duration } from "../values/duration.js";
import type { Queue } from "./queue.js";

export interface RetryPolicy {
  /** Default: no limit. With 1, a step runs at most once. */
  attempts?: number;
  /** The wait before the second attempt. Default: 1 s. */
  initial?: Duration;
  /** Each wait is so many times longer than the last. Default: 2. */
  factor?: number;
  /** The longest wait. Default: 100 times initial. */
  max?: Duration;
  /** The share by which a wait varies. Default: 0.2. */
  jitter?: number;
  /** The types of failures that reach the workflow at once. A step's definition may also list the names of error classes. */
  nonRetryable?: readonly string[];
  /** Pauses the run when no attempt is left, so that a person can retry the step. */
  pause?: boolean;
}

/** A timeout that is left out does not apply. */
export interface StepOptions {
  /** The retry policy, which sets the number of attempts and the backoff. */
  retry?: RetryPolicy;
  /** How long one attempt may run. */
  timeout?: Duration;
  /** How long all attempts may take together. */
  totalTimeout?: Duration;
  /** How long an attempt may wait for a free slot on a worker. */
  slotTimeout?: Duration;
  /** Another name of slotTimeout. It has nothing to do with queue. */
  queueTimeout?: Duration;
  /** The longest time between two heartbeats. */
  heartbeat?: Duration;
  /** Each attempt waits for a permit of this queue. */
  queue?: Queue;
  /** The key in the queue. */
  key?: string;
  /** From 1, the highest, to 5. Default: the run's. */
  priority?: number;
  /** The history keeps the input, and the console shows it. */
  recordInput?: boolean;
}

export type Removable<T> = { [Name in keyof T]: T[Name] | null };

/** The options of one call of a step. null removes one of the step's own options, and "" removes its key. */
export interface StepOverrides extends Removable<Omit<StepOptions, "retry" | "key">>, Pick<StepOptions, "key"> {
  /** Changes the step's retry policy. The fields that it does not name keep their values. */
  retry?: Removable<RetryPolicy> | null;
}

export type ErrorClass = abstract new (...args: never[]) => Error;

/** The options of a step's definition. A call cannot replace throws. */
export interface StepDefinition extends StepOptions {
  /** An error of one of these classes is not retried, and the workflow gets it as an instance of that class. */
  throws?: readonly ErrorClass[];
}
