// The event types that a read selects.

import { nameOf } from "../operations/event-types.js";
import { refuseEmpty } from "../checks/rules.js";
import type { Transport } from "../transport.js";
import type { ReadQuery, Resume } from "../types.js";
import type { WarningCode } from "../warnings/warning-codes.js";
import { warn } from "../warnings/warnings.js";

/** Yields the reasons why a read may return other events than its author expects. */
function* optionWarnings(query: ReadQuery & Resume): Generator<[WarningCode, string], void> {
  if (query.reverse && query.start && !query.cursor) {
    yield ["reverse-start", "a reverse read begins at the newest event and ends at start: to page backwards, use readBatches"];
  }
  for (const name of [query.stream, query.streamPrefix].map(String)) {
    if (name.endsWith("*")) yield ["literal-star", `the * in "${name}" is not a wildcard: use streamPrefix, without the *`];
  }
}

/** Returns the URL parameters for a query's types. It refuses an empty list of types, and warns of misleading options. */
export function typeParameters(transport: Transport, query: ReadQuery & Resume): URLSearchParams {
  if (query.types?.length === 0 && !query.typePrefix) refuseEmpty(transport.judge, "types in the query");
  const types = (query.types ?? []).map((type) => nameOf(type));
  for (const [code, message] of optionWarnings(query)) {
    warn(transport.judge, code, message, { headline: `read of ${query.stream ?? "the history"}` });
  }
  return new URLSearchParams(types.map((type) => ["type", type]));
}
