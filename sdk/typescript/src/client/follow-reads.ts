// Reads that wait for new events. They end when their client is closed.

import type { Transport } from "../transport.js";
import type { Query } from "../types.js";

type Read<Q, T> = (transport: Transport, query: Q, follow: boolean) => AsyncGenerator<T, void>;

export function follow<Q extends Query, T>(transport: Transport, query: Q, read: Read<Q, T>): AsyncGenerator<T, void> {
  return transport.watches.untilClosed(query.signal, (signal) => read(transport, { ...query, signal }, true));
}
