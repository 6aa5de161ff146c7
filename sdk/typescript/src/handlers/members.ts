// Calls handlers for the deliveries of the host's socket. docs/guides/protocols/worker-protocol.md has the messages.

import { Answering } from "./replies.js";
import { HandlerTunnel } from "../tunnels/handler-end.js";
import { check, type Defined, parse, type RequestType } from "../operations/event-types.js";
import { hasEffects } from "../operations/returned-effects.js";
import { milliseconds } from "../values/duration.js";
import { givesUp, handle, isDeliberate, reasonOf } from "../deliveries/effects.js";
import { newSeen, within } from "../connection/revisions.js";
import { Problem, Reject, Retry } from "../errors.js";
import type { Subscriber } from "./definitions.js";
import { toJSON } from "../values/exact-json.js";
import { type Judge, throwing } from "../warnings/judge.js";
import { checkLine, type Link } from "../host/link.js";
import { type Middleware, wrapHandler } from "../deliveries/middleware.js";
import { decode } from "../reader.js";
import type { Delivery, Effect, Handler } from "../types.js";
import { unsendable } from "../warnings/refusals.js";
import type { Message } from "../wire.js";
import { onProgress } from "../deliveries/uploads.js";
import type { Write } from "../types/write.js";
import { Writes } from "../host/effects.js";

type AnyRequest = RequestType<unknown, unknown, unknown>;

interface Running {
  /** Made when the handler asks for its signal, or is interrupted. */
  controller?: AbortController;
  tunnel?: HandlerTunnel;
}

export class Deliveries {
  readonly #subscribers = new Map<string, Subscriber>();
  readonly #running = new Map<number, Running>();

  constructor(
    subscribers: readonly Subscriber[],
    private readonly link: Link,
    private readonly judge: Judge,
    private readonly around: readonly Middleware[] = [],
  ) {
    for (const subscriber of subscribers) {
      if (this.#subscribers.has(subscriber.name)) throw new TypeError(`two handlers have the name ${subscriber.name}`);
      if (subscriber.functions.size === 0) throw new TypeError(`handler ${subscriber.name} has no function`);
      this.#subscribers.set(subscriber.name, subscriber);
    }
  }

  get subscriptions(): Message[] {
    return [...this.#subscribers.values()].map((subscriber) => {
      const { concurrency, timeout, version, tunnels = 1000 } = subscriber.options;
      const ofKind = (kind: string) => typesOf(subscriber).filter((type) => type.kind === kind);
      const answers = ofKind("request").map(({ type }) => type);
      const limits = { concurrency, timeoutMs: milliseconds(timeout), tunnels: ofKind("tunnel").length && tunnels };
      return { name: subscriber.name, version, answers, ...limits };
    });
  }

  async deliver(message: Message): Promise<void> {
    const { id, subscription, attempt, effectId, generation, event: raw, tunnel, progress } = message;
    const running: Running = {};
    this.#running.set(id, running);
    // Another connection may use the same id.
    const send = (line: string) => this.#running.get(id) === running && this.link.send(line);
    const delivery: Delivery = {
      subscription,
      event: decode(raw),
      attempt,
      effectId,
      get signal() {
        return (running.controller ??= new AbortController()).signal;
      },
    };
    if (progress) onProgress.set(delivery.signal, () => send(toJSON({ progress: { id } })));
    const seen = newSeen(this.link.epoch);
    seen?.sawStream(seen.epoch, delivery.event.stream, delivery.event.revision);
    if (tunnel) running.tunnel = new HandlerTunnel(id, delivery, tunnel, send, this.judge, seen);
    try {
      const inner = handlerOf(this.#subscribers.get(subscription), this.judge, running.tunnel);
      const handler = wrapHandler(this.around, subscription, inner);
      if (running.tunnel) {
        const writes = new Writes(this.judge);
        writes.add(((await within(seen, () => handler(delivery))) ?? []) as Write[]);
        await running.tunnel.sent();
        const fields = await writes.fields();
        seen?.checkEffects(fields);
        send(checkLine(toJSON({ ack: { id, ...fields } })));
      } else {
        const ops = await within(seen, () => handle(subscription, handler, delivery, { generation }, this.judge));
        seen?.checkOps(ops);
        // The number of an unrecorded request is too large for a JavaScript number.
        for (const { respond } of ops) if (respond) respond.request = raw.edriposition;
        send(checkLine(toJSON({ ack: { id, ops: ops.length ? ops : undefined } })));
      }
    } catch (error) {
      await running.tunnel?.sent().catch(() => {});
      const answer = refusal(id, error, !!tunnel);
      if (!answer.end && !isDeliberate(error) && this.#running.get(id) === running)
        this.judge.warn(`edri: delivery ${effectId}: attempt ${attempt} failed`, error);
      send(JSON.stringify(answer));
    }
    seen?.end();
    if (this.#running.get(id) === running) this.#running.delete(id);
  }

  /** Takes a tunnel's frame, end or window. */
  receive(kind: string, message: Message, line: string): void {
    if (kind === "end" && message.error) this.abort(message.id, `the tunnel is over: ${message.error}`);
    else this.#running.get(message.id)?.tunnel?.receive(kind, message, line);
  }

  abort(id: number, reason: string): void {
    const running = this.#running.get(id);
    if (!running) return;
    this.#running.delete(id);
    (running.controller ??= new AbortController()).abort(new Error(reason));
    running.tunnel?.wake();
  }

  disconnected(): void {
    for (const id of this.#running.keys()) this.abort(id, "the connection to the host has ended");
  }
}

export function typesOf({ functions }: Subscriber): Defined[] {
  return [...functions.values()].map(({ type }) => type).filter(({ type }) => type);
}

/** Returns a handler that checks an event's data, and calls the function of its type. */
export function handlerOf(subscriber: Subscriber | undefined, judge: Judge = throwing, tunnel?: HandlerTunnel): Handler {
  return async (delivery) => {
    const { event } = delivery;
    const found = subscriber?.functions.get(event.type) ?? subscriber?.functions.get("");
    if (!found) throw new Error(`the handler has no function for ${event.type}`);
    const type = found.type;
    const call = found.handle as (...args: unknown[]) => Promise<Effect[] | void>;
    const asks = event.attributes.edrikind === "request";
    try {
      if (type.schema) event.data = await parse(type.schema, event.data, event.type);
    } catch (error) {
      if (!(error instanceof TypeError)) throw error;
      throw asks || tunnel ? new Problem(400, "Bad Request", error.message) : unsendable(new Reject(error.message));
    }
    if (type.kind === "tunnel") {
      if (!tunnel)
        throw new Error(
          `${event.type} did not come as a tunnel: that needs the kind tunnel, and a node that is a host`,
        );
      return call(tunnel.typed(type));
    }
    if (type.kind === "notification") return call(event.data, delivery);
    const answering = new Answering(event.type, judge);
    let data: unknown;
    try {
      data = await call(event.data, Object.assign(delivery, { commit: answering.commit, reply: answering.reply }));
      if (data !== undefined || !answering.http) await check((type as AnyRequest).response, data, `the response to ${event.type}`);
    } finally {
      answering.ended = true;
    }
    if (!(type as AnyRequest).response && hasEffects(data)) {
      const remedy = "pass them to request.commit, or give the type a schema for its response if they are data";
      throwing.refuse(`the handler of ${event.type} returns effects, which would not be committed: ${remedy}`);
    }
    const { effects, http } = answering;
    return asks ? [...effects, { op: "respond", data, http }] : effects;
  };
}

function refusal(id: number, error: unknown, tunnel: boolean): Message {
  if (tunnel && error instanceof Problem) {
    return { end: { id, problem: { status: error.status, title: error.title, detail: error.detail } } };
  }
  const reason = reasonOf(error);
  if (givesUp(error)) return { park: { id, reason } };
  const delayMs =
    error instanceof Retry && Number.isFinite(error.delayMs) ? Math.max(0, Math.round(error.delayMs)) : undefined;
  return { nak: { id, reason, delayMs } };
}
