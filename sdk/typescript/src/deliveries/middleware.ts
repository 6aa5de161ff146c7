// Functions that wrap each attempt of a step or a handler.

import type { Handler, Recorded } from "../types.js";

/** The attempt that a middleware wraps. */
export interface Work {
  /** The name of the step, or of the handler's subscription. */
  readonly name: string;
  /** The id of the step's run. A handler has none. */
  readonly run?: string;
  /** The memo of the step's run. A handler has none. */
  readonly memo?: unknown;
  /** The event that a handler is given. A step has none. */
  readonly event?: Recorded;
}

/**
 * Wraps an attempt. It must call `next` once, which runs the step or handler and rejects with its error.
 * A middleware cannot hide that error or replace the result. If the middleware itself throws, the attempt fails.
 */
export type Middleware = (work: Work, next: () => Promise<void>) => unknown;

/** Calls a function inside all middleware, of which the first is the outermost. */
export async function callInside<T>(around: readonly Middleware[], work: Work, call: () => T | Promise<T>): Promise<T> {
  if (around.length === 0) return call();
  let inner: Promise<T> | undefined;
  let mayCall = true;
  const enter = async () => {
    if (!mayCall) throw new Error(`a middleware of ${work.name} called next twice, or after it had returned`);
    mayCall = false;
    inner = callInside(around.slice(1), work, call);
    await inner;
  };
  const next = () => {
    const entered = enter();
    entered.catch(() => {}); // the middleware may not await it
    return entered;
  };
  try {
    await around[0](work, next);
  } finally {
    mayCall = false;
    await inner; // the function's error replaces the middleware's error
  }
  if (!inner) throw new Error(`a middleware of ${work.name} returned without calling next`);
  return inner;
}

export function wrapHandler(around: readonly Middleware[], name: string, handler: Handler): Handler {
  if (around.length === 0) return handler;
  return (delivery) => callInside(around, { name, event: delivery.event }, () => handler(delivery));
}
