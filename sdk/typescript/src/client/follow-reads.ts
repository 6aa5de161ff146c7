// Reads that wait for new events. With the defaults 0.7, they end when their client is closed.

import { hasDefaults } from "../defaults/judge.js";
import type { Transport } from "../transport.js";
import type { Query } from "../types.js";

type Read<Q, T> = (transport: Transport, query: Q, follow: boolean) => AsyncGenerator<T, void>;

export function follow<Q extends Query, T>(transport: Transport, query: Q, read: Read<Q, T>): AsyncGenerator<T, void> {
  if (!hasDefaults(transport.judge, "0.7")) return read(transport, query, true);
  return transport.watches.untilClosed(query.signal, (signal) => read(transport, { ...query, signal }, true));
}
