// Definitions of steps and workflows.

import type { Client } from "../client.js";
import type { Context } from "./context.js";
import type { Schema } from "../operations/event-types.js";
import { type Duration, milliseconds } from "../values/duration.js";
import { placeOf } from "../runtime/guards.js";
import * as rules from "../checks/options.js";
import { declared, type Queue } from "../client/queues.js";
import { callback, checked, integer, text } from "../checks/rules.js";
import type { Startable, WorkflowOptions } from "../client/runs.js";
import { checkClasses, type ErrorClass } from "./declared-errors.js";
import type { Op, Start } from "../types.js";
import type { Message } from "../wire.js";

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

/** The options of a step's definition. A call cannot replace throws. */
export interface StepDefinition extends StepOptions {
  /** An error of one of these classes is not retried, and the workflow gets it as an instance of that class. */
  throws?: readonly ErrorClass[];
}

/** An effect of a step, or of a tunnel's commit. */
export type Write =
  | Extract<Op, { op: "append" | "appendLater" | "cancelLater" | "checkStream" | "put" | "delete" | "check" }>
  | ({ op: "start"; conflict?: "use"; reuse?: "never" } & Pick<Start, "workflow" | "input" | "id" | "attributes" | "priority" | "signal">)
  | { op: "signal"; run: string; name: string; input?: unknown }
  | { op: "cancel" | "terminate"; run: string; reason?: string };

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

type Code<In, Out> = (ctx: Context, input: In) => Promise<Out>;

export interface Workflow<In = never, Out = unknown> extends Startable<In, Out> {
  /** The workflow's function. */
  readonly code: Code<never, Out>;
  /** The file and line of the definition. */
  readonly place: string;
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

/** Defines one version of a workflow, from 1. Its code waits only for promises that come from its context. */
export function workflow<In = void, Out = void>(name: string, version: number, code: Code<In, Out>): Workflow<In, Out>;
export function workflow<In, Parsed, Out>(
  name: string,
  version: number,
  options: WorkflowOptions & { input: Schema<In, Parsed> },
  code: Code<Parsed, Out>,
): Workflow<In, Out>;
export function workflow<In = void, Out = void>(
  name: string,
  version: number,
  options: WorkflowOptions,
  code: Code<In, Out>,
): Workflow<In, Out>;
export function workflow(
  name: string,
  version: number,
  ...rest: [Workflow["code"]] | [WorkflowOptions, Workflow["code"]]
): Workflow {
  const [options, code] = rest.length === 1 ? [{}, ...rest] : rest;
  return {
    name: checked(text, name, "name of workflow"),
    version: checked(integer, version, "version of workflow"),
    options: checked(rules.workflowDefinition, options, "options of workflow"),
    code: checked(callback, code, "code of workflow"),
    place: placeOf(new Error()),
  };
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
