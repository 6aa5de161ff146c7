// Calls that read runs or wait for them.

import { milliseconds } from "../values/duration.js";
import { describe, Failure, hasCode, OutcomeUnknown, RunFailed } from "../errors.js";
import { encodeFollowed } from "../operations/run-names.js";
import { uniqueId } from "../runtime/guards.js";
import { fromJSON } from "../values/exact-json.js";
import { encodeLimits } from "./queues.js";
import { type Transport, Tries } from "../transport.js";
import type { Attributes, Run, RunState } from "../types.js";
import type { Startable } from "../types/workflow-options.js";
import { checkSent } from "../values/round-trip.js";
import { warn } from "../warnings/warnings.js";
import { decodeTime, encodeInput, encodeRun, type Message, nanoseconds } from "../wire.js";

export type { Startable };

// A long wait for a run is made of several calls, so that a silent node is noticed.
const waitMs = 10_000;

export interface QueryOptions {
  /** If false, the query reads exactly the given run. By default it follows the run through continue-as-new, retries and resets. */
  follow?: boolean;
}

export interface UpdateOptions {
  /** By default a new one. */
  id?: string;
  /** How long to wait for the answer. Default: 30,000. */
  timeoutMs?: number;
}

export async function define(
  transport: Transport,
  { name, version, options }: Startable<never, unknown>,
): Promise<void> {
  const { description, retentionCount, keyAttribute } = options;
  const queue = options.queue && { name: options.queue.name, limits: encodeLimits(options.queue.limits) };
  const attributes = Object.entries(options.attributes ?? {}).map(([name, type]) => ({
    name,
    type: type.toUpperCase(),
  }));
  const retentionAge = nanoseconds(milliseconds(options.retention));
  try {
    await transport.call("Workflows/Define", {
      name,
      version,
      description,
      attributes,
      retentionAge,
      retentionCount,
      queue,
      keyAttribute,
    });
  } catch (error) {
    if (!hasCode(error, "exists")) throw error; // a newer version is known
  }
}

/** Returns the run of a start, and reports the node's warning. */
export function started(transport: Transport, id: string, { number, warning }: Message): Run {
  if (warning) warn(transport.judge, "doubtful-start", warning, { headline: `the start of run ${id} has returned a warning` });
  return { id, number: Number(number) };
}

export async function wait<T>(transport: Transport, run: Run | string, signal?: AbortSignal): Promise<T> {
  const request: Message = { ...encodeRun(run), wait: nanoseconds(waitMs) };
  for (;;) {
    const outcome = await transport.call("Workflows/Wait", request, { waitMs, signal });
    if (outcome.status === "COMPLETED") return fromJSON(outcome.result ?? "null") as T;
    if (outcome.status !== "RUNNING") {
      const { type = "", message = "", details } = fromJSON(outcome.error ?? "{}") as Message;
      throw new RunFailed(outcome.status.toLowerCase(), type, message, details);
    }
    request.number = outcome.number; // a later run may reuse the id
  }
}

export async function query<T>(
  transport: Transport,
  run: Run | string,
  name: string,
  input: unknown,
  { follow = true }: QueryOptions,
): Promise<T> {
  checkSent(input, `input of query ${name}`, transport.judge);
  const request = { ...(follow ? encodeFollowed(run) : encodeRun(run)), name, input: encodeInput(input) };
  return answer(await transport.call("Workflows/Query", request, { tries: new Tries(transport.timeoutMs), waitMs }));
}

export async function update<T>(
  transport: Transport,
  run: Run | string,
  name: string,
  input: unknown,
  { id = uniqueId(), timeoutMs = 30_000 }: UpdateOptions,
): Promise<T> {
  checkSent(input, `input of update ${name}`, transport.judge);
  const request = { ...encodeFollowed(run), updateId: id, name, input: encodeInput(input) };
  const tries = new Tries(timeoutMs);
  tries.ifUnanswered = `run ${encodeRun(run).id} has not answered update ${name} yet: its handler may be slow, or it has no worker`;
  const outcome = await transport.call("Workflows/Update", request, { tries, waitMs: timeoutMs }).catch((cause) => {
    throw tries.inDoubt ? new OutcomeUnknown(`update ${id} was sent and may be handled: ${describe(cause)}`, { cause }) : cause;
  });
  return answer(outcome);
}

export async function* list(transport: Transport, filter: string): AsyncGenerator<RunState, void> {
  let cursor: string | undefined;
  do {
    const page = await transport.call("Workflows/List", { filter, cursor });
    yield* (page.runs ?? []).map(decodeRun);
    cursor = page.cursor;
  } while (cursor);
}

export function decodeRun(run: Message): RunState {
  return {
    id: run.id,
    number: Number(run.number),
    workflow: run.type,
    version: run.version,
    status: run.status.toLowerCase(),
    paused: run.paused ?? false,
    note: run.note ?? "",
    started: decodeTime(run.started),
    ended: decodeTime(run.ended),
    attributes: fromJSON(run.attributes ?? "{}") as Attributes,
    memo: run.memo && fromJSON(run.memo),
  };
}

function answer<T>({ result = "null", error }: Message): T {
  if (!error) return fromJSON(result) as T;
  const { type = "", message = "", details } = fromJSON(error) as Message;
  throw new Failure(type, message, { details });
}
