// Queues, which limit runs and steps in the whole cluster. docs/guides/workflows/queues.md has the meaning of the limits.

import { type Duration, milliseconds } from "../values/duration.js";
import * as rules from "../checks/options.js";
import { checked, text } from "../checks/rules.js";
import { decodeTime, type Message, nanoseconds } from "../wire.js";

/** 0 means no limit, or the default. */
export interface Limits {
  /** How many runs or steps may execute at a time (the concurrency limit). */
  atOnce?: number;
  /** How many runs or steps with the same key may execute at a time. */
  atOncePerKey?: number;
  /** Permits in any span of the length per. */
  rate?: number;
  /** The rate limit for each key. */
  ratePerKey?: number;
  /** Default: 1 s. */
  per?: Duration;
  /** How many runs and steps may wait in the queue. The default is 1,000,000. */
  maxWaiting?: number;
  /** The cluster raises an alarm if work waits longer than this duration. The default is one hour. */
  alarmAfter?: Duration;
}

/** The limits of one key, instead of those for each key. */
export interface KeyLimits {
  key: string;
  /** How many runs or steps with this key may execute at a time. */
  atOnce?: number;
  /** The rate limit for this key. */
  rate?: number;
  /** How many permits the key gets in each turn. */
  weight?: number;
}

export interface Queue {
  readonly name: string;
  readonly limits: Limits;
}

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
