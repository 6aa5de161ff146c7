// Definitions of handlers: a subscription with a function for each of its types.

import type { Defined, EventType, RequestType, TunnelType } from "../operations/event-types.js";
import type { Duration } from "../values/duration.js";
import * as rules from "../checks/options.js";
import { callback, checked, text } from "../checks/rules.js";
import type { Delivery, Effect, Op, Reply, SubscribeOptions } from "../types.js";
import type { Write } from "../workflows/definitions.js";

export interface HandlerOptions extends Omit<SubscribeOptions, "types" | "target"> {
  /** How many events are handled at a time. Default: 1. */
  concurrency?: number;
  /** How long an event may take. Default: 30 s. */
  timeout?: Duration;
  /** How many tunnels are served at a time. Default: 1,000. */
  tunnels?: number;
}

/** A request that a handler is given. */
export interface Asked<T = unknown> extends Delivery<T> {
  /** Adds effects, which are committed with the response, unless the handler throws. An unrecorded request can have none. */
  commit(...effects: Op[]): void;
  /** Sets the status, headers and cookies with which a gateway sends the response. A further call adds to them. */
  reply(http: Reply): void;
}

export interface TunnelCommitOptions<Out = unknown> {
  /** Messages that are sent if, and only if, the commit succeeds. */
  replies?: readonly Out[];
  /**
   * The last message that the commit covers, as a value of `received`. A kept tunnel needs it
   * if the handler has received several messages that no commit covers.
   */
  through?: number;
}

/** The handler's end of a tunnel. Iterate over it to get the caller's messages. */
export interface Conversation<In = unknown, Out = unknown, Data = unknown> extends Delivery<Data>, AsyncIterable<In> {
  readonly kept: boolean;
  /** An earlier attempt has committed output. This attempt goes on after that commit, so it must not greet again. */
  readonly resumed: boolean;
  /** Sends a string as text, a Uint8Array as bytes, and the rest as JSON. Waits while the caller is behind. */
  send(message: Out): Promise<void>;
  /** Ends the output. The input goes on. */
  closeSend(): Promise<void>;
  /** Commits effects. In a kept tunnel it also commits the output, and marks the input so far as read. */
  commit(...effects: Write[]): Promise<void>;
  /**
   * The next message follows all that the caller has, and the caller keeps those messages.
   * Returns how many messages the caller has of an earlier attempt, after the last commit.
   */
  continue(): number;
}

/** The Conversation that a handler gets. Its further members are apart, because programs implement Conversation in their tests. */
export interface ServedConversation<In = unknown, Out = unknown, Data = unknown> extends Conversation<In, Out, Data> {
  /** The number of the last message that the iteration gave in this attempt, or 0. */
  readonly received: number;
  /**
   * Commits effects. In a kept tunnel it also commits the output, and marks the input so far as read.
   * To give options, pass the effects as an array.
   */
  commit: {
    (effects: readonly Write[], options?: TunnelCommitOptions<Out>): Promise<void>;
    (...effects: Write[]): Promise<void>;
  };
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
