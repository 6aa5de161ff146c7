// The options of the calls that read events.

import type { Named } from "./schema.js";

/** Selects the events that match all given options. */
export interface Query {
  /** Selects the events of this stream. */
  stream?: string;
  /** Selects the events of all streams whose names start with this prefix. */
  streamPrefix?: string;
  /** Selects the events that have one of these types. */
  types?: readonly Named[];
  /** Selects the events whose type starts with this prefix. */
  typePrefix?: string;
  /** Selects the events with this subject. */
  subject?: string;
  /** Selects the events with this source. */
  source?: string;
  /** The attribute correlationid. */
  correlation?: string;
  /** A condition on data and attributes, such as `data.total > 100`. See docs/guides/events/history.md. */
  where?: string;
  /** The lowest position to read. A reverse read begins at the newest event, and ends at this position. */
  start?: number;
  /** Aborts the iteration, which then throws the signal's reason. */
  signal?: AbortSignal;
}

export interface ReadQuery extends Query {
  /** Reads from the newest event to the oldest. */
  reverse?: boolean;
  /** The maximum number of events to return. */
  limit?: number;
}
