// Makes spans with OpenTelemetry, once the program has registered a tracer provider. See docs/operate/traces.md.
// The package does not depend on OpenTelemetry: it loads the program's copy of the API.
// A span has names, ids and the type of an error, and never data or an error's message.

import { createRequire } from "node:module";
import process from "node:process";
import { EdriError, Failure } from "../errors.js";
import { ownURL } from "../location.js";
import type { Delivery } from "../types.js";
import type { Message } from "../wire.js";

/** Names a span, as the headers of W3C Trace Context do. */
export interface Trace {
  traceparent?: string;
  tracestate?: string;
}

interface SpanContext {
  traceId: string;
  spanId: string;
  traceFlags: number;
  isRemote?: boolean;
  traceState?: { serialize(): string };
}

interface Span {
  spanContext(): SpanContext;
  setAttribute(name: string, value: string): void;
  setStatus(status: { code: number; message: string }): void;
  end(): void;
}

/** The parts of the API that the SDK uses. */
interface API {
  ROOT_CONTEXT: unknown;
  context: { active(): unknown; with<T>(context: unknown, call: () => T): T };
  trace: {
    getTracer(name: string): { startSpan(name: string, options: Message, context: unknown): Span };
    getSpanContext(context: unknown): SpanContext | undefined;
    setSpan(context: unknown, span: Span): unknown;
    setSpanContext(context: unknown, parent: SpanContext): unknown;
  };
  createTraceState(text: string): SpanContext["traceState"];
  isSpanContextValid(context: SpanContext): boolean;
}

const registry = Symbol.for("opentelemetry.js.api.1");
const kinds = { internal: 0, client: 2, producer: 3, consumer: 4 };
const errorStatus = 2;
const parentForm = /^(?!ff)[\da-f]{2}-([\da-f]{32})-([\da-f]{16})-([\da-f]{2})(?:-|$)/;
const maxStateLength = 512;
const maxOtherAttributes = 61;

let loaded: API | null | undefined;

/** Returns the API if the program has registered a provider. */
function library(): API | undefined {
  if (!(globalThis as Record<symbol, Message | undefined>)[registry]?.trace) return undefined;
  if (loaded === undefined) loaded = load();
  return loaded ?? undefined;
}

function load(): API | null {
  for (const from of [ownURL, process.argv[1], process.cwd() + "/"]) {
    try {
      return createRequire(from)("@opentelemetry/api") as API;
    } catch {
      // A linked package does not see the program's modules.
    }
  }
  console.warn("edri: traces are off: @opentelemetry/api cannot be loaded; install it beside the program");
  return null;
}

/** Returns the trace of an event's attributes or of a step's message. */
export function traceOf({ traceparent, tracestate }: Message): Trace {
  if (typeof traceparent !== "string") return {};
  return typeof tracestate === "string" ? { traceparent, tracestate } : { traceparent };
}

function contextOf(api: API, { traceparent = "", tracestate }: Trace): unknown {
  const [, traceId, spanId, flags] = parentForm.exec(traceparent) ?? [];
  if (!traceId) return api.ROOT_CONTEXT;
  const traceState = tracestate ? api.createTraceState(tracestate) : undefined;
  const parent = { traceId, spanId, traceFlags: parseInt(flags, 16), traceState, isRemote: true };
  return api.trace.setSpanContext(api.ROOT_CONTEXT, parent);
}

function encode(api: API, context: SpanContext): Trace {
  if (!api.isSpanContextValid(context)) return {};
  const traceparent = `00-${context.traceId}-${context.spanId}-${context.traceFlags.toString(16).padStart(2, "0")}`;
  const tracestate = context.traceState?.serialize();
  return tracestate && tracestate.length <= maxStateLength ? { traceparent, tracestate } : { traceparent };
}

async function inSpan<T>(
  api: API,
  [name, kind, attributes]: [string, keyof typeof kinds, Message],
  parent: unknown,
  work: (trace: Trace) => Promise<T> | T,
): Promise<T> {
  const span = api.trace.getTracer("edri").startSpan(name, { kind: kinds[kind], attributes }, parent);
  try {
    return await api.context.with(api.trace.setSpan(parent, span), () => work(encode(api, span.spanContext())));
  } catch (error) {
    span.setAttribute("error.type", typeOf(error));
    span.setStatus({ code: errorStatus, message: typeOf(error) });
    throw error;
  } finally {
    span.end();
  }
}

function typeOf(error: unknown): string {
  if (error instanceof Failure) return error.type;
  if (error instanceof EdriError) return error.code;
  return error instanceof Error ? error.name : "_OTHER";
}

function messaging(operation: string, kind: string, event?: Message): Message {
  return {
    "messaging.system": "edri",
    "messaging.operation.name": operation,
    "messaging.operation.type": kind,
    "messaging.destination.name": event?.type,
    "messaging.message.id": event?.id,
  };
}

/** Returns the current context. If no span is current, the trace of the encoded event is the parent. */
function senderOf(api: API, event?: Message): unknown {
  const active = api.context.active();
  const { traceparent, tracestate } = event?.attributes ?? {};
  if (api.trace.getSpanContext(active) || !traceparent) return active;
  return contextOf(api, { traceparent: traceparent.ceString, tracestate: tracestate?.ceString });
}

/** Gives an encoded event the trace, unless it has its own parent or state, or too many attributes. */
function withTrace(event: Message, trace: Trace, inherited?: Trace): Message {
  const { traceparent: parent, tracestate: state, ...others } = event.attributes;
  const inherits =
    inherited?.traceparent && parent?.ceString === inherited.traceparent && state?.ceString === inherited.tracestate;
  if (!trace.traceparent || ((parent ?? state) && !inherits)) return event;
  if (Object.keys(others).length > maxOtherAttributes) return event;
  for (const [name, ceString] of Object.entries(trace)) others[name] = { ceString };
  return { ...event, attributes: others };
}

function carryInEvents(ops: Message[], trace: Trace, inherited?: Trace): Message[] {
  return ops.map((op) => {
    const [[kind, body]] = Object.entries(op);
    return body.event ? { [kind]: { ...body, event: withTrace(body.event, trace, inherited) } } : op;
  });
}

/** Gives the starts among encoded operations the trace. */
export function carryInStarts(ops: Message[], trace: Trace): Message[] {
  if (!trace.traceparent) return ops;
  return ops.map((op) => (op.startRun ? { startRun: { ...op.startRun, ...trace } } : op));
}

/** Commits in a span, which is named after the first event or start. A commit without these has none. */
export function sending<T>(ops: Message[], commit: (ops: Message[]) => Promise<T>): Promise<T> {
  const api = library();
  const items = api ? ops.filter((op) => op.startRun ?? Object.values(op)[0].event) : [];
  if (!api || items.length === 0) return commit(ops);
  const [{ event, type, id }] = Object.values(items[0]);
  let name = "start " + type;
  let attributes: Message = { "edri.workflow.name": type, "edri.run.id": id };
  if (event && items.length === 1) {
    name = "send " + event.type;
    attributes = messaging("send", "send", event);
  } else if (event) {
    name = "send";
    attributes = { ...messaging("send", "send"), "messaging.batch.message_count": items.length };
  }
  return inSpan(api, [name, "producer", attributes], senderOf(api, event), (trace) =>
    commit(carryInStarts(carryInEvents(ops, trace), trace)),
  );
}

/** Makes a request with an encoded event in a span. */
export function requesting<T>(event: Message, send: (event: Message) => Promise<T>): Promise<T> {
  const api = library();
  if (!api) return send(event);
  const attributes = messaging("request", "send", event);
  return inSpan(api, ["request " + event.type, "client", attributes], senderOf(api, event), (trace) =>
    send(withTrace(event, trace)),
  );
}

/** Calls a handler in a span, which becomes the trace of the events among its effects. */
export function processing(subscription: string, { event, attempt }: Delivery, handle: () => Promise<Message[]>): Promise<Message[]> {
  const api = library();
  if (!api) return handle();
  const cause = traceOf(event.attributes);
  const attributes = messaging("process", "process", event);
  Object.assign(attributes, { "messaging.destination.subscription.name": subscription, "edri.attempt": attempt });
  return inSpan(api, ["process " + subscription, "consumer", attributes], contextOf(api, cause), async (trace) =>
    carryInEvents(await handle(), trace, cause),
  );
}

/** Calls the function of a step in a span. */
export function executing(step: Message, run: () => unknown): unknown {
  const api = library();
  if (!api) return run();
  const { name, workflow, attempt } = step;
  const attributes = { "edri.step.name": name, "edri.workflow.name": workflow, "edri.run.id": step.run };
  const parent = contextOf(api, traceOf(step));
  return inSpan(api, ["execute " + name, "internal", { ...attributes, "edri.attempt": attempt }], parent, run);
}
