// Queues, which limit runs and steps in the whole cluster. docs/guides/workflows/queues.md has the meaning of the limits.

import { milliseconds } from "../values/duration.js";
import * as rules from "../checks/options.js";
import { checked, text } from "../checks/rules.js";
import type { KeyLimits, Limits, Queue } from "../types/queue.js";
import { decodeTime, type Message, nanoseconds } from "../wire.js";

/** A queue as it stands. Its durations are milliseconds. */
export interface QueueState extends Queue {
  paused: boolean;
  held: number;
  waiting: number;
  /** Since when the oldest work waits. */
  oldest?: Date;
  /** The busiest keys. A list of queues has none. */
  keys: (KeyLimits & { held: number; waiting: number })[];
}

/** Defines a queue. A worker sets these limits when it starts, except those that an operator has set. */
export function queue(name: string, limits: Limits = {}): Queue {
  return { name: checked(text, name, "name of queue"), limits: checked(rules.limits, limits, "limits of queue") };
}

/** Returns edri.v1.QueueLimits. */
export function encodeLimits({ per, alarmAfter, ...counts }: Limits): Message {
  return { ...counts, per: nanoseconds(milliseconds(per)), alarmAfter: nanoseconds(milliseconds(alarmAfter)) };
}

/** Returns a queue in the form of the host protocol. */
export function declared(queue: Queue | undefined): Message | undefined {
  if (!queue) return undefined;
  const { per, alarmAfter, ...counts } = queue.limits;
  return { name: queue.name, ...counts, perMs: milliseconds(per), alarmAfterMs: milliseconds(alarmAfter) };
}

export function encodeSet(name: string, limits: Limits | KeyLimits): Message {
  if (!("key" in limits)) return { name, limits: encodeLimits(limits) };
  const { key, ...keyLimits } = limits;
  return { name, key, keyLimits };
}

export function decodeQueue({ name, limits = {}, paused = false, oldest, keys = [], ...queue }: Message): QueueState {
  const use = ({ held = 0, waiting = 0 }: Message) => ({ held: Number(held), waiting: Number(waiting) });
  for (const time of ["per", "alarmAfter"]) if (time in limits) limits[time] = Number(limits[time]) / 1e6;
  const busiest = keys.map((key: Message) => ({ key: key.key ?? "", ...key.limits, ...use(key) }));
  return { name, limits, paused, ...use(queue), oldest: decodeTime(oldest), keys: busiest };
}
