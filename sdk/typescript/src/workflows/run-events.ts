// The events that begin, pause, resume or end a run.

import { Failure } from "../errors.js";
import type { Recorded, Run } from "../types.js";

const PREFIX = "edri.workflow.";
const OPEN = ["started", "reset", "paused", "resumed"] as const;
const ENDED = ["completed", "failed", "canceled", "terminated", "timed_out", "continued"] as const;

/** An event that begins, pauses, resumes or ends a run. Each one gives the run's whole status. */
export interface RunEvent {
  kind: (typeof OPEN)[number] | (typeof ENDED)[number];
  workflow: string;
  run: Run;
  /** The run's status after the event. A paused run is "running". */
  status: "running" | (typeof ENDED)[number];
  paused: boolean;
  /** True if a failure or changed code has paused the run, and false if a person has paused it. */
  blocked: boolean;
  /** Why the run was paused, resumed, reset, terminated or timed out. It may be empty. */
  reason: string;
  /** The number of the run that this run continues, retries or resets, or 0. It is set in the first event. */
  previous: number;
  /** The run's input in "started", and the next run's input in "continued". */
  input: unknown;
  result: unknown;
  /** The error of a failed or canceled run. */
  error: Failure | undefined;
}

interface Data {
  reason?: string;
  details?: unknown;
  continues?: string;
  from?: string;
  input?: unknown;
  result?: unknown;
  error?: { type: string; message?: string; details?: unknown };
}

/** The types of the events that parseRunEvent reads. */
export const runEventTypes: readonly string[] = [...OPEN, ...ENDED].map((kind) => PREFIX + kind);

function isRunEvent(value: unknown): value is Recorded {
  const { type, id, source, attributes } = (value ?? {}) as Partial<Recorded>;
  return runEventTypes.includes(type ?? "") && typeof id === "string" && typeof source === "string" && !!attributes;
}

/** Reads a recorded event that has one of the runEventTypes. Throws TypeError for any other value. */
export function parseRunEvent(event: unknown): RunEvent {
  if (!isRunEvent(event)) throw new TypeError("this is no run event: pass a recorded event with one of the runEventTypes");
  const kind = event.type.slice(PREFIX.length) as RunEvent["kind"];
  const { reason = "", details, continues, from, input, result, error } = (event.data ?? {}) as Data;
  return {
    kind,
    workflow: decodeURIComponent(event.source.slice("/edri/workflows/".length)),
    run: { id: event.attributes.subject as string, number: Number.parseInt(event.id) },
    status: ENDED.find((status) => status === kind) ?? "running",
    paused: kind === "paused",
    blocked: kind === "paused" && details !== undefined,
    reason,
    previous: Number(continues ?? from ?? 0),
    input,
    result,
    error: error && new Failure(error.type, error.message ?? "", { details: error.details }),
  };
}
