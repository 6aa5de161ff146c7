// The options of a workflow's definition.

import type { Duration } from "../values/duration.js";
import type { Queue } from "./queue.js";
import type { Schema } from "./schema.js";

export interface WorkflowOptions {
  /** A description of the workflow for operators. */
  description?: string;
  /** Checks the input at the start, and again before the code gets it. */
  input?: Schema;
  /** The attributes by which runs are found. */
  attributes?: Record<string, "string" | "number" | "bool" | "time">;
  /** How long an ended run is kept. Default: 7 days. */
  retention?: Duration;
  /** How many ended runs are kept. Default: no limit. */
  retentionCount?: number;
  /** An error that is no Failure fails the run, instead of pausing it. */
  crashFails?: boolean;
  /** Types of failures that are outcomes of the business. Such a run is unresolved only if it leaves unfinished work. */
  expectedErrors?: readonly string[];
  /**
   * How long a run waits for its open work after the function has returned, and how long it may clean up after its timeout.
   * If a paused child delays its compensations, it waits up to a day longer.
   * Default: 1 minute.
   */
  gracePeriod?: Duration;
  /** Each run waits for a permit of this queue. */
  queue?: Queue;
  /** The attribute whose value is a run's key in the queue. */
  keyAttribute?: string;
  /** Sets recordInput for all steps. */
  recordInputs?: boolean;
}

/** The part of a workflow that its callers need. */
export interface Startable<In, Out> {
  readonly name: string;
  readonly version: number;
  readonly options: WorkflowOptions;
  /** Never set. It carries the types. */
  readonly "~call"?: (input: In) => Out;
}
