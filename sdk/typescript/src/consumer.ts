// A member of a subscription: fetch a delivery, call the handler, commit its effects.
//
// Settlements need no session. The cluster accepts one acknowledgement of each event, and refuses
// any other together with its effects.

import { setTimeout as sleep } from "node:timers/promises";
import { describe, EdriError, hasCode, NoToken, Problem, Reject, Retry } from "./errors.js";
import { type Transport, Tries } from "./transport.js";
import type { Attributes, Delivery, Effect, Handler, NewEvent, Recorded } from "./types.js";
import {
  copyAttributes,
  decodeRecorded,
  encodeEvent,
  encodeOp,
  type Message,
  nanoseconds,
  problemType,
} from "./wire.js";

// A fetch is never aborted, because its delivery would wait for the lease. So this bounds the time to stop.
const fetchMs = 1000;
// A new leader waits two seconds to hear of leases.
const renewMs = 1000;
const maxReasonLength = 8 << 10;

export class Consumer<T> {
  readonly #stop = new AbortController();

  constructor(
    private readonly transport: Transport,
    private readonly subscription: string,
    private readonly handler: Handler<T>,
    private readonly timeoutMs: number,
  ) {}

  async run(concurrency: number, signal?: AbortSignal): Promise<void> {
    if (!(concurrency >= 1)) throw new RangeError(`concurrency ${concurrency}: must be at least 1`);
    if (signal?.aborted) return;
    const stop = () => this.#stop.abort();
    signal?.addEventListener("abort", stop);
    const loops = await Promise.allSettled(Array.from({ length: concurrency }, () => this.#loop().finally(stop)));
    signal?.removeEventListener("abort", stop);
    for (const loop of loops) if (loop.status === "rejected") throw loop.reason;
  }

  async #loop(): Promise<void> {
    const stop = this.#stop.signal;
    const request = { subscription: this.subscription, wait: nanoseconds(fetchMs) };
    try {
      while (!stop.aborted) {
        const options = { tries: new Tries(Infinity, stop), waitMs: fetchMs };
        const { deliveries = [] } = await this.transport.call("Subscriptions/Fetch", request, options);
        for (const message of deliveries) await this.#deliver(message);
      }
    } catch (error) {
      if (!stop.aborted) throw error;
    }
  }

  async #deliver({ event: recorded, generation, attempt, token, lease = 0 }: Message): Promise<void> {
    const event = decodeRecorded<T>(recorded);
    const id = `${generation}/${event.position}`;
    const [lost, done] = [new AbortController(), new AbortController()];
    const delivery = { event, attempt, effectId: `${this.subscription}/${id}`, signal: lost.signal };
    const held = { position: event.position, token };
    const renewing = this.#renew(held, Number(lease) / 1e6, lost, done.signal);
    // After the handler, the settlement ends the lease, and reports its own failure.
    const report = () => {
      const why: Error = lost.signal.reason;
      this.transport.warn(`edri: delivery ${delivery.effectId}: attempt ${attempt}: ${why.message}`, why);
    };
    lost.signal.addEventListener("abort", report);
    try {
      const effects = await this.#handle(delivery, id).finally(() => lost.signal.removeEventListener("abort", report));
      await this.#settle(held, effects);
    } catch (error) {
      this.transport.warn(`edri: delivery ${delivery.effectId}: attempt ${attempt} failed`, error);
      // If this fails too, the end of the lease counts the attempt.
      await this.#settle({ ...held, ...failure(error) }, []).catch(() => {});
    } finally {
      done.abort();
      await renewing;
    }
  }

  async #handle(delivery: Delivery<T>, id: string): Promise<Message[]> {
    const effects = new Effects(delivery.event, id, "/subscriptions/" + encodeURIComponent(this.subscription));
    try {
      return ((await this.handler(delivery)) ?? []).map((effect, i) => effects.encode(effect, i));
    } catch (error) {
      if (!(error instanceof Problem && effects.mayRespond)) throw error;
      const { status, title, detail, type } = error;
      return [effects.respond({ data: { status, title, detail, type }, attributes: { datacontenttype: problemType } })];
    }
  }

  /** Throws if the cluster refuses the effects. */
  async #settle(settle: Message, effects: Message[]): Promise<void> {
    const ops = [{ settle: { subscription: this.subscription, ...settle } }, ...effects];
    for (;;) {
      try {
        await this.transport.call("Events/Commit", { ops });
        return;
      } catch (error) {
        const own = (error instanceof EdriError && error.violations.get(0)) || error;
        if (hasCode(own, "already_acked")) return; // an earlier attempt of this commit has won, or another member
        if (!hasCode(own, "stale_token", "unavailable", "no_space") && !(error instanceof NoToken)) throw error;
        this.transport.warn(`edri: subscription ${this.subscription}: settle position ${settle.position}`, error);
        if (hasCode(own, "stale_token")) return; // another member has the event
      }
      if (this.#stop.signal.aborted) return;
      await sleep(1000);
    }
  }

  async #renew(held: Message, leaseMs: number, lost: AbortController, done: AbortSignal): Promise<void> {
    const deadline = performance.now() + this.timeoutMs;
    const request = { subscription: this.subscription, held: [held] };
    while (!done.aborted) {
      try {
        await sleep(Math.min(leaseMs / 3, renewMs), undefined, { signal: done });
        if (performance.now() > deadline) {
          return lost.abort(new Error(`the handler's time is over: its timeout is ${this.timeoutMs} ms`));
        }
        const answer = await this.transport.call("Subscriptions/Extend", request, {
          tries: new Tries(2 * renewMs, done),
        });
        if (answer.lost?.length) return lost.abort(new Error("the lease is lost"));
      } catch {
        // The delivery is settled, or the next round tries again.
      }
    }
  }
}

/** Encodes the effects of one delivery. Their events get stable ids, and name their cause. */
class Effects {
  constructor(
    private readonly cause: Recorded,
    private readonly id: string,
    private readonly source: string,
  ) {}

  get mayRespond(): boolean {
    return this.cause.attributes.edrikind === "request";
  }

  encode(effect: Effect, index: number): Message {
    if (effect.op === "respond") return this.respond(effect);
    if (effect.op === "append") effect = { ...effect, event: this.#complete(effect.event, String(index)) };
    return encodeOp(effect, this.source);
  }

  respond({ type = this.cause.type + ".response", data, attributes }: Partial<NewEvent>): Message {
    if (!this.mayRespond) throw new Reject("the handler responded, but the event is not a request");
    const event = this.#complete({ type, data, attributes: { ...attributes, edrikind: "response" } }, "response");
    return { respond: { request: this.cause.position, event: encodeEvent(event, this.source) } };
  }

  #complete(event: NewEvent, index: string): NewEvent {
    const inherited: Attributes = { correlationid: this.cause.id, causationid: this.cause.id };
    for (const name of ["correlationid", ...(event.attributes?.traceparent ? [] : ["traceparent", "tracestate"])]) {
      if (name in this.cause.attributes) inherited[name] = this.cause.attributes[name];
    }
    const attributes = { ...inherited, ...copyAttributes(event) };
    return { ...event, id: event.id || `${this.id}/${index}`, attributes };
  }
}

function failure(error: unknown): Message {
  const delayMs = error instanceof Retry ? error.delayMs : NaN;
  return {
    verb: error instanceof Reject ? "PARK" : "NAK",
    reason: describe(error)
      .slice(0, maxReasonLength)
      .replace(/\p{Surrogate}/gu, "\uFFFD"),
    delay: Number.isFinite(delayMs * 1e6) ? nanoseconds(Math.max(0, delayMs)) : undefined,
  };
}
