// Programs implement these interfaces in their own tests. This file compiles only while they require no further member.
import { type Conversation, type Delivery, handler, type Tunnel, tunnelType, type Write } from "edri";

const nothing = async (): Promise<void> => {};
const messages: AsyncIterable<string> = { async *[Symbol.asyncIterator]() {} };
const end = { ...messages, send: nothing, closeSend: nothing };

export const tunnel: Tunnel<string, string> = { ...end, id: 1, key: "", received: 0, flush: nothing, wait: nothing, close: nothing, detach() {} };

export function conversation(delivery: Delivery<string>, written: Write[]): Conversation<string, string, string> {
  const commit = async (...effects: Write[]): Promise<void> => void written.push(...effects);
  return { ...delivery, ...end, kept: true, resumed: false, commit, continue: () => 0 };
}

export const served = handler("h").serve(tunnelType<string, string>("t"), (t: Conversation<string, string>) => t.commit());
