import { withoutUndefined } from "../checks/rules.js";
import { checkOps } from "../operations/event-types.js";
import { EdriError, hasCode } from "../errors.js";
import type { Judge } from "../warnings/judge.js";
import type { Sessions } from "../sessions.js";
import type { Transport } from "../transport.js";
import type { Schedule } from "../types.js";
import { encodeEvent, encodeOp, encodeStart, encodeTime, type Message, nanoseconds } from "../wire.js";

/** Creates a schedule, or replaces its times, its action and the given options. */
export async function setSchedule(
  sessions: Sessions,
  transport: Transport,
  name: string,
  before: Message,
  schedule: Schedule,
  source: string,
): Promise<void> {
  const { everyMs, at, jitterMs, start, end, overlap, catchUp, catchUpWindowMs, action } = schedule;
  const { cron, zone, excludeDates, excludeCron, limit, catchUpCap, description } = schedule;
  await checkOps([action]);
  const options = {
    ...{ zone, excludeDates, excludeCron, limit, catchUpCap, description },
    jitter: nanoseconds(jitterMs),
    start: encodeTime(start),
    end: encodeTime(end),
    overlap: overlap?.toUpperCase(),
    catchUp: catchUp?.toUpperCase(),
    catchUpWindow: nanoseconds(catchUpWindowMs),
  };
  const spec = {
    ...before.spec,
    ...withoutUndefined(options),
    cron,
    every: nanoseconds(everyMs),
    at: encodeTime(at),
    action: encodeAction(action, source, transport.judge),
  };
  // A stored schedule may have a cron step that the node refuses in a new schedule, so its update comes first.
  const [first, second] = before.spec ? ["updateSchedule", "createSchedule"] : ["createSchedule", "updateSchedule"];
  const bodies: Record<string, Message> = {
    createSchedule: { name, spec },
    updateSchedule: { name, spec, limitCounts: schedule.limitCounts?.toUpperCase() },
  };
  try {
    await sessions.commit([{ [first]: bodies[first] }]);
  } catch (error) {
    if (!hasCode(error, before.spec ? "not_found" : "exists")) throw error;
    await sessions.commit([{ [second]: bodies[second] }]);
  }
}

/** Fires a schedule now. It throws if the action fails, and returns false if the fire is skipped. */
export async function triggerSchedule(sessions: Sessions, name: string): Promise<boolean> {
  const { results } = await sessions.commit([{ triggerSchedule: { name } }]);
  const { reason = "" } = results[0].scheduleFired;
  if (["", "buffered"].includes(reason)) return true;
  if (["overlap", "buffer is full", "conditions do not hold"].includes(reason)) return false;
  const [code, ...cause] = reason.split(": ");
  throw new EdriError(code, [`the action of schedule ${name} has failed`, ...cause].join(": "));
}

function encodeAction(action: Schedule["action"], source: string, judge: Judge): Message {
  if (action.op === "start") return { start: encodeStart(action, judge) };
  if (action.op === "put" || action.op === "delete") {
    return { keys: { then: [{ [action.op]: Object.values(encodeOp(action, source, judge))[0] }] } };
  }
  const event = { ...encodeEvent(action.event, source, judge), id: undefined }; // each fire has its own id
  const timeout = action.op === "request" ? nanoseconds(action.timeoutMs) : undefined;
  return { [action.op]: { stream: action.stream, event, timeout } };
}
