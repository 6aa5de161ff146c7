// Definitions of handlers: a subscription with a function for each of its types.

import type { Defined, EventType, RequestType, TunnelType } from "../operations/event-types.js";
import type { ServedConversation } from "../tunnels/conversation.js";
import * as rules from "../checks/options.js";
import { callback, checked, text } from "../checks/rules.js";
import type { Delivery, Effect, Op, Reply } from "../types.js";
import type { HandlerOptions } from "../types/handler-options.js";
import type { Write } from "../types/write.js";

/** A request that a handler is given. */
export interface Asked<T = unknown> extends Delivery<T> {
  /** Adds effects, which are committed with the response, unless the handler throws. An unrecorded request can have none. */
  commit(...effects: Op[]): void;
  /** Sets the status, headers and cookies with which a gateway sends the response. A further call adds to them. */
  reply(http: Reply): void;
}

type Effects = Effect[] | void;

/** A subscription and its functions. Pass it to work. */
export interface Subscriber {
  readonly name: string;
  readonly options: HandlerOptions;
  readonly functions: ReadonlyMap<string, { type: Defined; handle: (...args: never[]) => unknown }>;

  /** Handles events. The effects that the function returns are committed with the acknowledgement. */
  on<In, Out>(
    type: EventType<In, Out>,
    handle: (data: Out, delivery: Delivery<Out>) => Effects | Promise<Effects>,
  ): Subscriber;
  /** Answers requests with the function's result, or with the Problem that it throws. */
  answer<In, Out, Answer, Response>(
    type: RequestType<In, Out, Answer, Response>,
    handle: (data: Out, request: Asked<Out>) => Answer | Promise<Answer>,
  ): Subscriber;
  /** Serves tunnels. A tunnel ends when the function returns, or throws a Problem. */
  serve<In, Out, Data>(
    type: TunnelType<In, Out, Data>,
    handle: (tunnel: ServedConversation<In, Out, Data>) => Promise<Write[] | void>,
  ): Subscriber;
  /** Handles the events that have no function of their own, such as those of typePrefix. */
  otherwise(handle: (data: unknown, delivery: Delivery) => Effects | Promise<Effects>): Subscriber;
}

/** Defines a subscription that selects the types of its functions. */
export function handler(name: string, options: HandlerOptions = {}): Subscriber {
  name = checked(text, name, "name of handler");
  options = checked(rules.handler, options, "options of handler");
  const functions = new Map<string, { type: Defined; handle: (...args: never[]) => unknown }>();
  const add = (type: Defined, handle: (...args: never[]) => unknown) => {
    checked(rules.defined, type, `type of handler ${name}`);
    checked(callback, handle, `handle of handler ${name}`);
    if (functions.has(type.type))
      throw new TypeError(`handler ${name} has two functions for ${type.type || "other events"}`);
    functions.set(type.type, { type, handle });
    return subscriber;
  };
  const otherwise: Subscriber["otherwise"] = (handle) => add({ type: "", kind: "notification" }, handle);
  const subscriber: Subscriber = { name, options, functions, on: add, answer: add, serve: add, otherwise };
  return subscriber;
}
