// Calls a handler, and turns its outcome into the operations that are committed with the acknowledgement.

import { checkOps } from "../operations/event-types.js";
import { withDefaultId } from "../operations/delayed.js";
import { describe, Problem, Reject, Retry } from "../errors.js";
import { Ids, type Keys } from "./effect-ids.js";
import { toJSON } from "../values/exact-json.js";
import { type Judge, throwing } from "../warnings/judge.js";
import * as rules from "../checks/options.js";
import { encodePassSignal } from "../operations/pass-signal.js";
import { checked } from "../checks/rules.js";
import { processing } from "../connection/traces.js";
import type { Attributes, Delivery, Effect, Handler, NewEvent, Recorded, Reply } from "../types.js";
import { isUnsendable, refusing } from "../warnings/refusals.js";
import { copyAttributes, encodeEvent, encodeOp, type Message, nanoseconds, problemType } from "../wire.js";

const maxReasonLength = 8 << 10;

export function handle<T>(
  subscription: string,
  handler: Handler<T>,
  delivery: Delivery<T>,
  keys: Keys,
  judge: Judge = throwing,
): Promise<Message[]> {
  const ids = new Ids(delivery.effectId.slice(subscription.length + 1), delivery.event.position, keys);
  const effects = new Effects(delivery.event, ids, "/subscriptions/" + encodeURIComponent(subscription), judge);
  return processing(subscription, delivery, () => call(handler, delivery, effects, judge));
}

async function call<T>(handler: Handler<T>, delivery: Delivery<T>, effects: Effects, judge: Judge): Promise<Message[]> {
  try {
    const returned = checked(rules.effects, (await handler(delivery)) ?? [], "effects", judge);
    await checkOps(returned);
    return refusing(() => effects.encodeAll(returned));
  } catch (error) {
    if (!(error instanceof Problem && effects.mayRespond)) throw error;
    const { status, title, detail, type } = error;
    return [effects.respond({ data: { status, title, detail, type }, attributes: { datacontenttype: problemType } })];
  }
}

/** Reports whether a handler has given its event up on purpose. That outcome is not logged. */
export function isDeliberate(error: unknown): boolean {
  return error instanceof Reject && !isUnsendable(error);
}

/** Reports whether a handler's error makes its event a dead letter at once. */
export function givesUp(error: unknown): boolean {
  return error instanceof Reject || (!(error instanceof Retry) && isUnsendable(error));
}

/** Returns the reason of a failed attempt, as the cluster stores it. */
export function reasonOf(error: unknown): string {
  return describe(error)
    .slice(0, maxReasonLength)
    .replace(/\p{Surrogate}/gu, "\uFFFD");
}

/** Returns the settlement for a handler's error. */
export function failure(error: unknown): Message {
  const delayMs = error instanceof Retry ? error.delayMs : NaN;
  return {
    verb: givesUp(error) ? "PARK" : "NAK",
    reason: reasonOf(error),
    delay: Number.isFinite(delayMs * 1e6) ? nanoseconds(Math.max(0, delayMs)) : undefined,
  };
}

/** Encodes the effects of one delivery. Their events get stable ids, and name their cause. */
export class Effects {
  constructor(
    private readonly cause: Recorded,
    private readonly ids: Ids,
    private readonly source: string,
    private readonly judge: Judge,
  ) {}

  get mayRespond(): boolean {
    return this.cause.attributes.edrikind === "request";
  }

  /** Checks of streams come first and have no index, so a new check changes no id. */
  encodeAll(effects: readonly Effect[]): Message[] {
    const checks: Message[] = [];
    const others: Message[] = [];
    for (const effect of effects) {
      if (effect.op === "checkStream") checks.push(encodeOp(effect, this.source, this.judge));
      else others.push(this.encode(effect, others.length));
    }
    return checks.concat(others);
  }

  encode(effect: Effect, index: number): Message {
    if (effect.op === "respond") return this.respond(effect);
    if (effect.op === "start") {
      const { id, cause } = this.ids.ofStart(effect.id, index, encodePassSignal(effect));
      const { startRun } = encodeOp({ ...effect, id }, this.source, this.judge);
      return { startRun: { ...startRun, cause: startRun.cause || cause } };
    }
    if (effect.op === "appendLater") {
      const event = { ...this.#complete(effect.event, String(index)), id: effect.event.id };
      return encodeOp({ ...effect, event: withDefaultId(event, this.ids.ofEvent(String(index))) }, this.source, this.judge);
    }
    if ("event" in effect) effect = { ...effect, event: this.#complete(effect.event, String(index)) };
    return encodeOp(effect, this.source, this.judge);
  }

  respond({
    type = this.cause.type + ".response",
    data,
    attributes,
    http,
  }: Partial<NewEvent> & { http?: Reply }): Message {
    if (!this.mayRespond) throw new Reject("the handler responded, but the event is not a request");
    if (http) attributes = { ...attributes, edrihttp: toJSON(http) };
    const event = this.#complete({ type, data, attributes: { ...attributes, edrikind: "response" } }, "response");
    return { respond: { request: this.cause.position, event: encodeEvent(event, this.source, this.judge) } };
  }

  #complete(event: NewEvent, index: string): NewEvent {
    const inherited: Attributes = { correlationid: this.cause.id, causationid: this.cause.id };
    for (const name of ["correlationid", ...(event.attributes?.traceparent ? [] : ["traceparent", "tracestate"])]) {
      if (name in this.cause.attributes) inherited[name] = this.cause.attributes[name];
    }
    const attributes = { ...inherited, ...copyAttributes(event) };
    return { ...event, id: event.id || this.ids.ofEvent(index), attributes };
  }
}
