import { checkOps, parse } from "../operations/event-types.js";
import type { Schema } from "../types/schema.js";
import { OutcomeUnknown } from "../errors.js";
import { decodeProblem } from "../operations/problems.js";
import { requesting } from "../connection/traces.js";
import { type Transport, Tries } from "../transport.js";
import type { CallOptions, NewEvent, Recorded } from "../types.js";
import * as wire from "../wire.js";

/** Sends a request and returns its response. */
export async function call<T>(
  transport: Transport,
  source: string,
  event: NewEvent & { response?: Schema<unknown, T> },
  options: CallOptions,
): Promise<Recorded<T>> {
  const checking = checkOps([{ event }]);
  if (checking) await checking;
  const { judge } = transport;
  return requesting(wire.encodeEvent(event, source, judge), (encoded) => send(transport, encoded, event.response, options));
}

async function send<T>(
  transport: Transport,
  event: wire.Message,
  schema: Schema<unknown, T> | undefined,
  { stream = "", timeoutMs = 30_000, idempotencyKey }: CallOptions,
): Promise<Recorded<T>> {
  const once = idempotencyKey === undefined ? undefined : { key: idempotencyKey };
  // Each attempt has the same event id, so a repeat joins the first request.
  const request = { stream, event, timeout: wire.nanoseconds(timeoutMs) };
  const tries = new Tries(timeoutMs + transport.timeoutMs);
  let outcome;
  try {
    outcome = await transport.call("Requests/Call", { ...request, once }, { tries, waitMs: timeoutMs });
  } catch (cause) {
    throw tries.inDoubt ? new OutcomeUnknown("the request was sent and may be handled", { cause }) : cause;
  }
  if (!outcome.responses?.length) {
    throw new DOMException(`request ${event.type} had no response within ${timeoutMs} ms`, "TimeoutError");
  }
  const response = wire.decodeRecorded<T>(outcome.responses[0]);
  if (wire.mediaType(response.attributes.datacontenttype) !== wire.problemType) {
    return { ...response, data: await parse(schema, response.data, response.type) };
  }
  throw decodeProblem(response.data);
}
