// Definitions of steps.

import type { Client } from "../client.js";
import { milliseconds } from "../values/duration.js";
import * as rules from "../checks/options.js";
import { declared } from "../client/queues.js";
import { callback, checked, text } from "../checks/rules.js";
import { checkClasses } from "./declared-errors.js";
import type { Blob, BlobData, BlobOptions } from "../types/blob.js";
import type { RetryPolicy, StepDefinition, StepOptions } from "../types/step-options.js";
import type { Write } from "../types/write.js";
import type { Message } from "../wire.js";

/** One call of a step's function. */
export interface Attempt {
  /** Counts from 1. */
  readonly number: number;
  /** The same in every attempt: the idempotency key for other systems. */
  readonly effectId: string;
  readonly runId: string;
  readonly workflow: string;
  /** The memo with which the run was started. */
  readonly memo?: unknown;
  /** The details of the last heartbeat of earlier attempts. */
  readonly details: unknown;
  /** Aborted when the step is canceled or timed out, or the worker has lost the run. */
  readonly signal: AbortSignal;
  /** The worker's client. Its calls take effect at once, and again in each attempt. */
  readonly client: Client;
  /** Adds effects. They are committed once, with the step's result. */
  commit(...effects: Write[]): void;
  /** Adds a JSON value to the run's output, which Client.output reads. A retry's output replaces this attempt's output. */
  output(item: unknown): void;
  /** Is client.putBlob, with the run's id as the default name, and with the attempt's signal. */
  putBlob(data: BlobData, options?: Partial<BlobOptions>): Promise<Blob>;
  /** Says that the step is alive. The next attempt gets the details. */
  heartbeat(details?: unknown): void;
}

type StepFunction<In, Out> = (input: In, attempt: Attempt) => Out | Promise<Out>;

export interface Step<In = never, Out = unknown> {
  readonly name: string;
  readonly options: StepDefinition;
  /** The step's function, for calls outside a workflow. */
  readonly run: StepFunction<In, Out>;
}

/** Defines a step. Its name identifies it in histories. Input and result travel as JSON. */
export function step<In = void, Out = void>(name: string, run: StepFunction<In, Out>): Step<In, Out>;
export function step<In = void, Out = void>(
  name: string,
  options: StepDefinition,
  run: StepFunction<In, Out>,
): Step<In, Out>;
export function step(name: string, ...rest: [Step["run"]] | [StepDefinition, Step["run"]]): Step {
  const [given, run] = rest.length === 1 ? [{}, ...rest] : rest;
  const options = checked(rules.stepDefinition, given, "options of step");
  encodeOptions(options); // a wrong duration shows at once
  checkClasses(options.throws);
  return { name: checked(text, name, "name of step"), options, run: checked(callback, run, "run of step") };
}

export function encodeOptions({
  retry,
  timeout,
  totalTimeout,
  queueTimeout,
  slotTimeout = queueTimeout,
  heartbeat,
  queue,
  key,
  priority,
  recordInput,
}: StepOptions): Message {
  const [timeoutMs, totalMs, waitMs, heartbeatMs] = [timeout, totalTimeout, slotTimeout, heartbeat].map((d) =>
    milliseconds(d),
  );
  return {
    retry: encodeRetry(retry),
    timeoutMs,
    totalMs,
    waitMs,
    heartbeatMs,
    queue: declared(queue),
    key,
    priority,
    recordInput,
  };
}

export function encodeRetry(retry: RetryPolicy | undefined): Message | undefined {
  if (!retry) return undefined;
  const { initial, max, jitter, ...same } = retry;
  if (same.attempts === Infinity) same.attempts = undefined;
  return { ...same, initialMs: milliseconds(initial), maxMs: milliseconds(max), jitter: jitter === 0 ? -1 : jitter };
}
