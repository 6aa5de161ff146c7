// The calls of a workflow's code.

import type { Arrived } from "../values/decoded-types.js";
import type { EventType, RequestType } from "../operations/event-types.js";
import type { Named, Schema } from "../types/schema.js";
import type { Duration } from "../values/duration.js";
import type { Startable } from "../types/workflow-options.js";
import type { Filter, NewEvent, Recorded, Run, StartOptions } from "../types.js";
import type { RetryPolicy, StepOverrides } from "../types/step-options.js";
import type { Step } from "./step-definitions.js";

export interface RunInfo {
  id: string;
  workflow: string;
  version: number;
  /** ID/NUMBER of the run that started this run. */
  parent?: string;
  memo?: unknown;
  /** The time for which a schedule started the run. */
  scheduledFor?: Date;
  /** The position of the run's first event. No event that the run causes is before it. */
  position: number;
  /** The length of the history. Continue as new before it reaches 50,000. */
  events: number;
  /** The code repeats a turn of the history. Never branch on it. */
  replaying: boolean;
}

export interface Cancelable {
  /** Cancels the wait, which throws the Failure "edri.canceled". A step or child may still succeed. */
  signal?: AbortSignal;
}

export interface WaitOptions extends Cancelable {
  /** After this time, the wait throws the Failure "edri.timeout". */
  timeout?: Duration;
}

/** When a batch of signals is complete. Without `quiet` and `within`, it has the signals that have already come. */
export interface BatchOptions extends Cancelable {
  /** The batch is complete with this many signals. Default: 1,000. */
  max?: number;
  /** The batch is complete when no signal has come for this time. */
  quiet?: Duration;
  /** The batch is complete this long after the call has seen its first signal. */
  within?: Duration;
}

export interface ChildOptions
  extends Cancelable, Pick<StartOptions, "id" | "reuse" | "attributes" | "memo" | "priority"> {
  /** If a run with this id is open, "fail" (the default) fails the child, and "terminate" replaces the open run. */
  conflict?: "fail" | "terminate";
  /**
   * What happens to the child if this run ends first. Without it, a run that returns waits
   * for the child, and a run that fails cancels it.
   */
  onClose?: "terminate" | "cancel" | "abandon";
  /** How long the run waits before it begins. */
  delay?: Duration;
  /** The time limit of the run, counted from when the run begins. */
  timeout?: Duration;
}

export interface SpawnOptions
  extends Omit<ChildOptions, "signal" | "onClose" | "conflict">, Pick<StartOptions, "conflict" | "passSignal"> {
  /** The `name` and `input` of a signal that the run gets first, even if the run is already open. */
  firstSignal?: { name: string; input?: unknown };
}

export interface RequestOptions extends Cancelable {
  /** The stream that stores the request. The default is its subject, or else its source. */
  stream?: string;
  /** The subject attribute of the request. */
  subject?: string;
  /** Of each attempt. Default: 30 s. */
  timeout?: Duration;
  /** The retry policy, which sets the number of attempts and the backoff. */
  retry?: RetryPolicy;
}

export interface EventOptions extends WaitOptions {
  /** Values by attribute, or by a JSON pointer into the data. */
  match?: Record<string, string | number | bigint | boolean>;
  /** Selects the events of all streams whose names start with this prefix. */
  streamPrefix?: string;
  /** Conditions on the attributes of the event, as for a subscription. */
  filter?: Filter;
  /** Events after this position count, also earlier ones than the call. By default only new events do. */
  after?: number;
}

export interface Checking<T> {
  /** Checks the input. */
  schema?: Schema<unknown, T>;
}

/** The input may be left out if its type allows that. A result can be passed on as it has arrived. */
type Arguments<In, Options> = undefined extends In
  ? [input?: In | Arrived<In>, options?: Options]
  : [input: In | Arrived<In>, options?: Options];

/**
 * All waits throw Failure. They begin at the call, so Promise.all and Promise.race work.
 * The loser of a race keeps waiting until you cancel it. It takes no signal until you await it again.
 */
export interface Context {
  readonly info: RunInfo;
  /** Aborted when the waits of this context are canceled. */
  readonly signal: AbortSignal;

  /** Runs a step. The step keeps each option that the call does not name, also in its retry policy. null removes an option. */
  run<In, Out>(step: Step<In, Out>, ...rest: Arguments<In, StepOverrides & Cancelable>): Promise<Arrived<Out>>;
  /** Waits for a durable timer. */
  sleep(time: Duration | Date, options?: Cancelable): Promise<void>;
  /** Starts a run, and returns its result. */
  child<In, Out>(workflow: Startable<In, Out>, ...rest: Arguments<In, ChildOptions>): Promise<Arrived<Out>>;
  child<Out = unknown>(workflow: string, input?: unknown, options?: ChildOptions): Promise<Arrived<Out>>;
  /** Starts an independent run. This call and the next two happen exactly once, and cannot be canceled. */
  spawn<In, Out>(workflow: Startable<In, Out>, ...rest: Arguments<In, SpawnOptions>): Promise<Run<Out>>;
  spawn(workflow: string, input?: unknown, options?: SpawnOptions): Promise<Run>;
  /** Sends a signal to the last run with an id. */
  signalRun(id: string, name: string, input?: unknown): Promise<void>;
  /** Has an event appended at a time. */
  emitAt(time: Date, stream: string, event: Pick<NewEvent, "type" | "data">): Promise<void>;
  /** Sends a request to a handler, and returns the response's data. */
  request<In, Out, Answer, Response>(
    type: RequestType<In, Out, Answer, Response>,
    data: In,
    options?: RequestOptions,
  ): Promise<Response>;
  request<Response = unknown>(type: string, data?: unknown, options?: RequestOptions): Promise<Arrived<Response>>;
  /** Waits for an event. */
  nextEvent<In, Out>(type: EventType<In, Out>, options?: EventOptions): Promise<Recorded<Out>>;
  nextEvent<T = unknown>(type: Named, options?: EventOptions): Promise<Recorded<Arrived<T>>>;

  /** Returns the input of the oldest signal with this name. If it does not fit `schema`, it throws TypeError. */
  receive<T = unknown>(name: string, options?: WaitOptions & { schema?: undefined }): Promise<Arrived<T>>;
  receive<T = unknown>(name: string, options?: WaitOptions & Checking<T>): Promise<T>;
  /**
   * Waits for at least one signal with this name, and returns the inputs of a batch, the oldest first.
   * The batch ends before a signal that does not fit `schema`. If that signal is the first, the call throws TypeError.
   */
  receiveBatch<T = unknown>(name: string, options?: BatchOptions & { schema?: undefined }): Promise<Arrived<T>[]>;
  receiveBatch<T = unknown>(name: string, options?: BatchOptions & Checking<T>): Promise<T[]>;
  /** Returns the oldest signal that has one of the names. */
  receiveAny<Name extends string>(
    names: readonly Name[],
    options?: WaitOptions,
  ): Promise<{ name: Name; input: unknown }>;
  /** Returns the oldest signal with this name, if one has come. */
  tryReceive<T = unknown>(name: string): { input: Arrived<T> } | undefined;
  /** Waits until a condition holds. The condition may only read the code's variables, and cannot be async. */
  until(condition: () => unknown, options?: WaitOptions): Promise<void>;

  /** Answers a query, also after the run's end. The handler must neither wait nor change anything. */
  onQuery<In = unknown>(name: string, handler: (input: In) => unknown, options?: Checking<In>): void;
  /** Handles an update, unless `validate` throws or returns false. The handler may wait. */
  onUpdate<In = unknown>(
    name: string,
    handler: (input: In) => unknown,
    options?: Checking<In> & { validate?(input: In): unknown },
  ): void;
  /** Waits for the update handlers that run. Later updates wait until the run has no open step, request or child. */
  drainUpdates(): Promise<void>;

  /** Registers work that undoes a step. If the workflow throws a Failure, it runs, the last registered first. */
  compensate<In>(step: Step<In, unknown>, ...rest: Arguments<In, StepOverrides>): void;
  compensate(undo: (ctx: Context) => Promise<unknown>): void;
  /** Calls code with a context whose waits end after a time, with the Failure "edri.timeout". */
  withTimeout<T>(time: Duration, code: (ctx: Context) => Promise<T>): Promise<T>;
  /** Returns a context whose waits are also canceled by a signal. */
  withSignal(signal: AbortSignal): Context;
  /** Returns a context whose waits go on after a cancel. */
  withoutCancel(): Context;
  /**
   * Ends the run, and starts a run with the same id and a new history. Return its promise, which never settles.
   * The workflow's schema parses `input` again, so pass it as a client would.
   * The next run does not get the compensations, so a later failure or cancel does not undo the steps of this run.
   * `version` selects the version of the workflow for the next run.
   */
  continueAsNew(input?: unknown, options?: { version?: number }): Promise<never>;

  /** Returns max in new runs. In a run that passed this place before the change, it returns min. */
  version(change: string, min: number, max: number): number;
  /** Sets attributes of the run. null removes one. */
  upsert(attributes: Record<string, string | number | bigint | boolean | Date | null>): void;
  /** The run's time. It, random and newId give the same values in each replay. */
  now(): Date;
  /** Returns a number from 0 to below 1. */
  random(): number;
  /** Returns a random id, which is the same in each replay. */
  newId(): string;
  /** Prints values, or calls a function that uses your logger. It does nothing in a replay. */
  log(...values: unknown[]): void;
}
