// Typed definitions of events, requests and tunnels.
//
// A schema's input travels: the writer checks it, and the reader parses it. So a schema may transform.

import { isDeepStrictEqual } from "node:util";
import type { Arrived } from "../values/decoded-types.js";
import { fromJSON, toJSON } from "../values/exact-json.js";
import * as rules from "../checks/options.js";
import { checked, shape, text } from "../checks/rules.js";
import type { Checked, Issue, Named, Schema } from "../types/schema.js";
import type { NewEvent, Recorded } from "../types.js";
import { unsendable } from "../warnings/refusals.js";

export type { Schema };

type More = Pick<NewEvent, "id" | "source" | "attributes">;

/** A type of any kind. */
export interface Defined {
  readonly type: string;
  readonly kind: "notification" | "request" | "tunnel";
  /** The schema of the event's data. */
  readonly schema?: Schema;
}

interface Typed<Out> extends Defined {
  /** Returns a recorded event with its data as the schema gives it. Throws TypeError if the event does not fit. */
  parse(event: Recorded): Promise<Recorded<Out>>;
}

/** Call it to make an event. */
export interface EventType<In, Out = In> extends Typed<Out> {
  (data: In, more?: More): NewEvent;
  readonly kind: "notification";
}

export interface RequestType<In, Out, Answer, Response = Answer> extends Typed<Out> {
  (data: In, more?: More): NewEvent & { response?: Schema<unknown, Response> };
  readonly kind: "request";
  /** The schema of the response's data. */
  readonly response?: Schema<Answer, Response>;
  /** If false, requests of this type stay out of the history. */
  readonly recorded?: boolean;
}

/** The messages of a tunnel: input goes to the handler, and output to the caller. */
export interface Messages<In, Out> {
  /** The schema of the messages that the caller sends. */
  input?: Schema<unknown, In>;
  /** The schema of the messages that the handler sends. */
  output?: Schema<unknown, Out>;
  /** Stores the tunnel's messages in the history. */
  kept?: boolean;
}

export interface TunnelType<In, Out, Data = unknown> extends Typed<Data> {
  (data?: Data, more?: More): NewEvent & { messages?: Messages<In, Out> };
  readonly kind: "tunnel";
  readonly messages: Messages<In, Out>;
}

/** The request with which a gateway asks who a client is. */
export interface Visit {
  method: string;
  path: string;
  query?: string;
  /** In lowercase, without cookies. */
  headers: Record<string, string>;
  cookies: Record<string, string>;
  /** Only for a route's allow: the answer of the site's guard. */
  user?: unknown;
}

/** Defines a type of events. Without a schema, only the compiler checks the data. */
export function eventType<In = unknown, Out = Arrived<In>>(type: string, schema?: Schema<In, Out>): EventType<In, Out> {
  return define(type, "notification", checked(rules.schema, schema, "schema of eventType"), {});
}

/**
 * Defines a type of requests. `data` is the schema of a request, and `response` is the schema of its answer.
 * If `recorded` is false, the requests stay out of the history, once the type is applied.
 */
export function requestType<In = unknown, Answer = unknown, Out = Arrived<In>, Response = Arrived<Answer>>(
  type: string,
  options: { data?: Schema<In, Out>; response?: Schema<Answer, Response>; recorded?: boolean } = {},
): RequestType<In, Out, Answer, Response> {
  const rule = shape<typeof options>({ data: rules.schema, response: rules.schema, recorded: rules.flag });
  const { data, response, recorded } = checked(rule, options, "options of requestType");
  return define(type, "request", data, { response, recorded });
}

/** Defines the request of a gateway's guard. Its handler admits the client with a user, or throws a Problem. */
export function guardType<User extends object = { user: string }>(type: string): RequestType<Visit, Visit, User> {
  return requestType<Visit, User, Visit, User>(type, { recorded: false });
}

/** Defines a type of tunnels. `data` is the schema of the opening event. */
export function tunnelType<In = unknown, Out = unknown, Data = unknown>(
  type: string,
  options: Messages<In, Out> & { data?: Schema<unknown, Data> } = {},
): TunnelType<In, Out, Data> {
  const rule = shape<typeof options>({ data: rules.schema, input: rules.schema, output: rules.schema, kept: rules.flag });
  const { data, ...messages } = checked(rule, options, "options of tunnelType");
  return define(type, "tunnel", data, { messages });
}

function define<T, Own extends object, Kind>(
  type: string,
  kind: Kind,
  schema: Schema<unknown, T> | undefined,
  own: Own,
) {
  type = checked(text, type, "type of a definition");
  const make = (data?: unknown, more: More = {}) => ({ ...more, ...own, type, data, schema });
  const parseEvent = async (event: Recorded): Promise<Recorded<T>> => {
    if (event.type !== type) throw new TypeError(`the event has the type ${event.type}, and not ${type}`);
    return { ...event, data: await parse(schema, event.data, type) };
  };
  return Object.assign(make, own, { type, kind, schema, parse: parseEvent });
}

export function nameOf(type: Named): string {
  return typeof type === "string" ? type : type.type;
}

/** Returns a value as a schema gives it, or throws TypeError. `what` names the value. */
export function parse<T>(
  schema: Schema<unknown, T> | undefined,
  value: unknown,
  what: string,
  mark = (error: TypeError) => error,
): T | Promise<T> {
  if (!schema) return value as T;
  const take = (result: Checked<T>): T => {
    if (!result.issues) return result.value;
    const place = ({ path = [] }: Issue) => path.map((p) => "/" + String(typeof p === "object" ? p.key : p)).join("");
    throw mark(new TypeError(`${what}: ${result.issues.map((i) => `${place(i)} ${i.message}`.trim()).join("; ")}`));
  };
  const result = schema["~standard"].validate(value);
  return "then" in result ? result.then(take) : take(result);
}

/** Checks a value as its reader will get it. */
export function check(schema: Schema | undefined, value: unknown, what: string): unknown {
  const whole = !schema || value === undefined || value instanceof Uint8Array;
  return parse(schema, whole ? value : fromJSON(toJSON(value)), what, unsendable);
}

/** Checks the events of operations. It returns a promise only if a schema does. */
export function checkOps(ops: readonly object[]): Promise<unknown> | undefined {
  let pending: Promise<unknown> | undefined;
  for (const op of ops) {
    const event = (op as { event?: NewEvent } | null)?.event;
    if (!event?.schema) continue;
    const next = () => check(event.schema, event.data, event.type);
    const result = pending ? pending.then(next) : next();
    if (result instanceof Promise) pending = result;
  }
  return pending;
}

/** Returns the types file of a set. A validator that cannot give its JSON Schema adds no check to the cluster. */
export function typesFile(set: string, types: readonly Defined[], closed?: readonly string[]): string {
  const entries = new Map<string, object>();
  for (const defined of types) {
    const { response, recorded, messages } = defined as Partial<RequestType<unknown, unknown, unknown>> & {
      messages?: Messages<unknown, unknown>;
    };
    const schemas = { data: jsonSchema(defined.schema), response: jsonSchema(response) };
    const entry = { kind: defined.kind, ...schemas, recorded, kept: messages?.kept };
    if (!isDeepStrictEqual(entries.get(defined.type) ?? entry, entry))
      throw new TypeError(`set ${set} has two different definitions of ${defined.type}: define the type once`);
    entries.set(defined.type, entry);
  }
  return toJSON({ set, types: Object.fromEntries(entries), closed });
}

function jsonSchema(schema: Schema | undefined): unknown {
  const standard = schema?.["~standard"] as { jsonSchema?: { input(options: object): unknown } } | undefined;
  return standard?.jsonSchema?.input({ target: "draft-2020-12" });
}
