// The types with which a handler's code uses its end of a tunnel.

import type { Delivery } from "../types.js";
import type { Write } from "../types/write.js";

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
