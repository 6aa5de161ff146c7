// A member of a subscription: fetch a delivery, call the handler, commit its effects.
//
// Settlements need no session. The cluster accepts one acknowledgement of each event, and refuses
// any other together with its effects.

import { setImmediate as nextRound, setTimeout as sleep } from "node:timers/promises";
import { checkedAttempt } from "./connection/revisions.js";
import { Batcher } from "./connection/batcher.js";
import { isFinal, pauseAfterConflict } from "./deliveries/conflicts.js";
import { failure, handle, isDeliberate } from "./deliveries/effects.js";
import { EdriError, hasCode, NoToken } from "./errors.js";
import { type Slot, Slots, stalled } from "./deliveries/slots.js";
import { carryInStarts, traceOf } from "./connection/traces.js";
import { type Transport, Tries } from "./transport.js";
import type { Handler } from "./types.js";
import { onProgress } from "./deliveries/uploads.js";
import { decodeRecorded, type Message, nanoseconds } from "./wire.js";

// A fetch is never aborted, because its delivery would wait for the lease. So this bounds the time to stop.
const fetchMs = 1000;
// A new leader waits two seconds to hear of leases.
const renewMs = 1000;
const maxFetch = 1000;

export class Consumer<T> {
  readonly #stop = new AbortController();
  readonly #acks: Batcher;

  constructor(
    private readonly transport: Transport,
    private readonly subscription: string,
    private readonly handler: Handler<T>,
    private readonly timeoutMs: number,
  ) {
    this.#acks = new Batcher(transport, (ops, each, tries) =>
      transport.call("Events/Commit", { ops, each: each || undefined }, { tries }),
    );
  }

  async run(concurrency: number, signal?: AbortSignal): Promise<void> {
    if (!(concurrency >= 1)) throw new RangeError(`concurrency ${concurrency}: must be at least 1`);
    if (signal?.aborted) return;
    const stop = () => this.#stop.abort();
    signal?.addEventListener("abort", stop);
    const slots = new Slots(Math.floor(concurrency));
    try {
      await this.#loop(slots);
    } catch (error) {
      if (!this.#stop.signal.aborted) throw error;
    } finally {
      stop();
      signal?.removeEventListener("abort", stop);
      await slots.drain();
    }
  }

  /** One fetch at a time asks for as many deliveries as there are free slots. */
  async #loop(slots: Slots): Promise<void> {
    const stop = this.#stop.signal;
    while (!stop.aborted) {
      if (slots.allHang) throw stalled(this.subscription, this.timeoutMs);
      if (slots.free <= 0) {
        await slots.change();
        await nextRound(); // the other deliveries of a batch end too
        continue;
      }
      const limit = Math.min(slots.free, maxFetch);
      const request = { subscription: this.subscription, wait: nanoseconds(fetchMs), limit };
      // A leader of 0.7.0, during a rolling upgrade, sends effect keys only with this header.
      const options = { tries: new Tries(Infinity, stop), waitMs: fetchMs, headers: { "Edri-Effect-Keys": "true" } };
      const { deliveries = [] } = await this.transport.call("Subscriptions/Fetch", request, options);
      for (const message of deliveries) slots.take((slot) => this.#deliver(message, slot));
    }
  }

  async #deliver({ event: recorded, generation, effectKey, eventKey, attempt, token, lease = 0 }: Message, slot: Slot): Promise<void> {
    const event = decodeRecorded<T>(recorded);
    const lost = new AbortController();
    const effectId = `${this.subscription}/${effectKey ?? `${generation}/${event.position}`}`;
    const keys = effectKey ? { generation, eventKey } : {};
    const delivery = { subscription: this.subscription, event, attempt, effectId, signal: lost.signal };
    const held = { position: event.position, token };
    // After the handler, the settlement ends the lease, and reports its own failure.
    let handling = true;
    const { judge, epochs } = this.transport;
    const epoch = epochs.current;
    const time = { began: performance.now() };
    if (event.attributes.httpfiles) onProgress.set(lost.signal, () => (time.began = performance.now()));
    const stopRenewing = this.#renew(held, Number(lease) / 1e6, time, (why) => {
      if (handling) this.transport.warn(`edri: delivery ${effectId}: attempt ${attempt}: ${why.message}`, why);
      const leftMs = Math.max(0, time.began + this.timeoutMs - performance.now());
      if (handling) slot.expectReturn(leftMs + this.timeoutMs);
      lost.abort(why);
    });
    try {
      await this.#attempt(held, lost.signal, time, async (isRepeat) => {
        if (isRepeat) delivery.event = decodeRecorded<T>(recorded); // the handler may have changed it
        handling = true;
        const call = () => handle(this.subscription, this.handler, delivery, keys, judge);
        const effects = await checkedAttempt(epochs, epoch, delivery.event, call).finally(() => {
          handling = false;
          slot.returned();
        });
        return carryInStarts(effects, traceOf(delivery.event.attributes));
      });
    } catch (error) {
      if (!isDeliberate(error)) this.transport.warn(`edri: delivery ${effectId}: attempt ${attempt} failed`, error);
      // If this fails too, the end of the lease counts the attempt.
      await this.#settle({ ...held, ...failure(error) }, []).catch(() => {});
    } finally {
      stopRenewing();
    }
  }

  /** Calls the handler and commits its effects. It does so again after a conflict on a decider's stream. */
  async #attempt(held: Message, lost: AbortSignal, time: { began: number }, call: (isRepeat: boolean) => Promise<Message[]>): Promise<void> {
    const firstBegan = time.began;
    for (let isRepeat = false; ; isRepeat = true) {
      const effects = await call(isRepeat);
      try {
        return await this.#settle(held, effects);
      } catch (error) {
        if (isFinal(error)) {
          this.transport.warn(`edri: subscription ${this.subscription}: position ${held.position} becomes a dead letter`, error);
          return await this.#settle({ ...held, ...failure(error), verb: "PARK" }, []);
        }
        const pauseMs = pauseAfterConflict(effects, error, performance.now() - firstBegan, this.timeoutMs);
        if (pauseMs === undefined || lost.aborted) throw error;
        time.began = performance.now() + pauseMs;
        await sleep(pauseMs);
      }
      if (lost.aborted || this.#stop.signal.aborted) break;
    }
    const request = { subscription: this.subscription, giveBack: [held] };
    // If this fails, the end of the lease counts the attempt.
    await this.transport.call("Subscriptions/Extend", request, { tries: new Tries(2 * renewMs) }).catch(() => {});
  }

  /** Throws if the cluster refuses the effects. */
  async #settle(settle: Message, effects: Message[]): Promise<void> {
    const ops = [{ settle: { subscription: this.subscription, ...settle } }, ...effects];
    for (;;) {
      try {
        if (!effects.length && !settle.verb) await this.#acks.add(ops[0]);
        else await this.transport.call("Events/Commit", { ops });
        return;
      } catch (error) {
        const own = (error instanceof EdriError && error.violations.get(0)) || error;
        if (hasCode(own, "already_acked")) return; // an earlier attempt of this commit has won, or another member
        if (!hasCode(own, "stale_token", "unavailable", "overloaded", "no_space") && !(error instanceof NoToken)) throw error;
        this.transport.warn(`edri: subscription ${this.subscription}: settle position ${settle.position}`, error);
        if (hasCode(own, "stale_token")) return; // another member has the event
      }
      if (this.#stop.signal.aborted) return;
      await sleep(1000);
    }
  }

  /** Renews a lease until the returned function is called. */
  #renew(held: Message, leaseMs: number, time: { began: number }, onLost: (why: Error) => void): () => void {
    const everyMs = Math.min(leaseMs / 3, renewMs);
    let done: AbortController | undefined; // most handlers end before the first renewal
    const renew = async () => {
      if (performance.now() > time.began + this.timeoutMs) {
        return onLost(new Error(`the handler's time is over: its timeout is ${this.timeoutMs} ms`));
      }
      const { signal } = (done ??= new AbortController());
      const request = { subscription: this.subscription, held: [held] };
      const answer = await this.transport
        .call("Subscriptions/Extend", request, { tries: new Tries(2 * renewMs, signal) })
        .catch(() => undefined); // the delivery is settled, or the next round tries again
      if (signal.aborted) return;
      if (answer?.lost?.length) return onLost(new Error("the lease is lost"));
      timer = setTimeout(renew, everyMs);
    };
    let timer = setTimeout(renew, everyMs);
    return () => (clearTimeout(timer), done?.abort());
  }
}
