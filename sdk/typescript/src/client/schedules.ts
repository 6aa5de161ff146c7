import { checkOps } from "../operations/event-types.js";
import { hasCode } from "../errors.js";
import type { Judge } from "../warnings/judge.js";
import type { Sessions } from "../sessions.js";
import type { Transport } from "../transport.js";
import type { Schedule } from "../types.js";
import { texts, type WarningCode } from "../warnings/warning-codes.js";
import { warn } from "../warnings/warnings.js";
import { encodeEvent, encodeOp, encodeStart, encodeTime, type Message, nanoseconds } from "../wire.js";

/** Creates a schedule, or replaces its spec. */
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
  const spec = {
    ...before.spec,
    ...{ cron, zone, excludeDates, excludeCron, limit, catchUpCap, description },
    every: nanoseconds(everyMs),
    at: encodeTime(at),
    jitter: nanoseconds(jitterMs),
    start: encodeTime(start),
    end: encodeTime(end),
    overlap: overlap?.toUpperCase(),
    catchUp: catchUp?.toUpperCase(),
    catchUpWindow: nanoseconds(catchUpWindowMs),
    action: encodeAction(action, source, transport.judge),
  };
  // A stored schedule may have a cron step that the node refuses in a new schedule, so its update comes first.
  const [first, second] = before.spec ? ["updateSchedule", "createSchedule"] : ["createSchedule", "updateSchedule"];
  try {
    await sessions.commit([{ [first]: { name, spec } }]);
  } catch (error) {
    if (!hasCode(error, before.spec ? "not_found" : "exists")) throw error;
    await sessions.commit([{ [second]: { name, spec } }]);
  }
  warnOfSchedule(transport, name, schedule, before);
}

/** Warns of settings that probably make a schedule fire more or less often than intended. */
function warnOfSchedule(transport: Transport, name: string, schedule: Schedule, before: Message): void {
  const { action, catchUp, overlap, limit } = schedule;
  const canOverlap = action.op === "start" || action.op === "request";
  if (canOverlap && catchUp === "all" && overlap !== "buffer_all" && overlap !== "allow") {
    warnOf(transport, name, "catch-up-skipped", texts["catch-up-skipped"]);
  }
  if (limit && limit !== Number(before.spec?.limit) && Number(before.fired) > 0) {
    warnOf(transport, name, "schedule-limit-restarts", `new limit of ${limit}: ${texts["schedule-limit-restarts"]}`);
  }
}

/** Fires a schedule now, and warns if the fire was skipped or has failed. */
export async function triggerSchedule(sessions: Sessions, transport: Transport, name: string): Promise<void> {
  const { results } = await sessions.commit([{ triggerSchedule: { name } }]);
  const { reason = "" } = results[0].scheduleFired;
  if (!["", "buffered", "conditions do not hold"].includes(reason))
    warnOf(transport, name, "schedule-not-fired", `it did not fire: ${reason}`);
}

function warnOf({ judge }: Transport, name: string, code: WarningCode, problem: string): void {
  warn(judge, code, problem, { headline: `schedule ${name}: ${problem}` });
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
