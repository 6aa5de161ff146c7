import { checkOps } from "./definitions.js";
import { hasCode } from "./errors.js";
import type { Sessions } from "./sessions.js";
import type { Schedule } from "./types.js";
import { encodeEvent, encodeOp, encodeStart, encodeTime, type Message, nanoseconds } from "./wire.js";

/** Creates a schedule, or replaces its spec. */
export async function setSchedule(
  sessions: Sessions,
  name: string,
  was: Message | undefined,
  schedule: Schedule,
  source: string,
): Promise<void> {
  const { everyMs, at, jitterMs, start, end, overlap, catchUp, catchUpWindowMs, action } = schedule;
  const { cron, zone, excludeDates, excludeCron, limit, catchUpCap, description } = schedule;
  await checkOps([action]);
  const spec = {
    ...was,
    ...{ cron, zone, excludeDates, excludeCron, limit, catchUpCap, description },
    every: nanoseconds(everyMs),
    at: encodeTime(at),
    jitter: nanoseconds(jitterMs),
    start: encodeTime(start),
    end: encodeTime(end),
    overlap: overlap?.toUpperCase(),
    catchUp: catchUp?.toUpperCase(),
    catchUpWindow: nanoseconds(catchUpWindowMs),
    action: encodeAction(action, source),
  };
  try {
    await sessions.commit([{ createSchedule: { name, spec } }]);
  } catch (error) {
    if (!hasCode(error, "exists")) throw error;
    await sessions.commit([{ updateSchedule: { name, spec } }]);
  }
}

function encodeAction(action: Schedule["action"], source: string): Message {
  if (action.op === "start") return { start: encodeStart(action) };
  if (action.op === "put" || action.op === "delete") {
    return { keys: { then: [{ [action.op]: Object.values(encodeOp(action, source))[0] }] } };
  }
  const event = { ...encodeEvent(action.event, source), id: undefined }; // each fire has its own id
  const timeout = action.op === "request" ? nanoseconds(action.timeoutMs) : undefined;
  return { [action.op]: { stream: action.stream, event, timeout } };
}
