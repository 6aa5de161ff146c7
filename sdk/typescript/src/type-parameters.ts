// The event types that a read selects.

import { nameOf } from "./definitions.js";
import type { Transport } from "./transport.js";
import type { ReadQuery } from "./types.js";

/** Returns the URL parameters for a query's types. It warns of an empty list, which does not restrict the read. */
export function typeParameters(transport: Transport, { stream, types, typePrefix }: ReadQuery): URLSearchParams {
  if (types?.length === 0 && !typePrefix) {
    const warning = "types is empty, so the read returns events of all types: skip the read, or omit types";
    transport.warn(`edri: read of ${stream ?? "the history"}`, new Error(warning));
  }
  return new URLSearchParams((types ?? []).map((type) => ["type", nameOf(type)]));
}
