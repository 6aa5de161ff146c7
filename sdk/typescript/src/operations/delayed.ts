// The due time and the options of delayed events.

import type { Due, NewEvent } from "../types.js";

/** The URLs of the test clusters that this process has open. Their clocks jump, so they must count a delay themselves. */
export const testClusters = new Set<string>();

/** The events whose id the SDK has made. If a handler repeats such an event, its later due time makes no other event. */
const generated = new WeakSet<NewEvent>();

/** Replaces a later time or a longer delay, whose nanoseconds may not fit 64 bits. The cluster refuses it and names its limit. */
const tooLateMs = 9e12;

export function dueTime({ at, delayMs }: Due): Date {
  if ((at === undefined) === (delayMs === undefined)) throw new TypeError("a delayed event needs either at or delayMs");
  const due = at ?? new Date(Date.now() + (delayMs ?? 0));
  return Number(due) > tooLateMs ? new Date(tooLateMs) : due;
}

/** Returns the delay in milliseconds if the cluster is to count it. */
export function delayForCluster({ delayMs = 0 }: Due): number | undefined {
  return testClusters.size > 0 && delayMs > 0 ? Math.min(delayMs, tooLateMs) : undefined;
}

/** Returns a delayed event with this id, unless the program has chosen an id. */
export function withDefaultId(event: NewEvent, id: string): NewEvent {
  if (event.id) return event;
  const named = { ...event, id };
  generated.add(named);
  return named;
}

/** Returns the options of an edri.v1.AppendLater. With an id that the program has chosen, each due time makes another event. */
export function laterOptions(event: NewEvent): { idPerTime?: true } {
  return event.id && !generated.has(event) ? { idPerTime: true } : {};
}
