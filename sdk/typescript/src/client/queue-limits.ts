// Sets the limits that a worker's code gives its queues.

import { setImmediate } from "node:timers";
import { isDeepStrictEqual } from "node:util";
import { withoutUndefined } from "../checks/rules.js";
import { encodeLimits } from "./queues.js";
import type { Queue } from "../types/queue.js";
import type { Message } from "../wire.js";

/** Calls may make a queue for each customer. The host still creates each further queue with its limits. */
const maxQueues = 10_000;

export class QueueLimits {
  /** The encoded limits, by the name of their queue. */
  readonly byName = new Map<string, Message>();

  /** `queues` are known at the worker's start. `declare` sets the limits of a queue that becomes known later. */
  constructor(
    queues: readonly (Queue | undefined)[],
    private readonly declare: (limits: Map<string, Message>) => void,
  ) {
    for (const queue of queues) {
      const limits = limitsOf(queue);
      if (!queue || !limits) continue;
      if (!isDeepStrictEqual(this.byName.get(queue.name) ?? limits, limits)) {
        throw new TypeError(`the worker has two definitions of queue ${queue.name} with different limits: define the queue once`);
      }
      this.byName.set(queue.name, limits);
    }
  }

  /** Takes the queue of a call. If the queue is new to this worker, it sets the limits after the current turn. */
  add(queue: Queue): void {
    if (this.byName.has(queue.name) || this.byName.size >= maxQueues) return;
    const limits = limitsOf(queue);
    if (!limits) return;
    this.byName.set(queue.name, limits);
    setImmediate(() => this.declare(new Map([[queue.name, limits]])));
  }
}

/** Other code or an operator owns a queue without limits. */
function limitsOf(queue: Queue | undefined): Message | undefined {
  const limits = withoutUndefined(encodeLimits(queue?.limits ?? {}));
  return Object.keys(limits).length > 0 ? limits : undefined;
}
