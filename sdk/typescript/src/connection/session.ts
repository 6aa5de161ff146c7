// One session, and the sequences of its commits.

import type { Message } from "../wire.js";

// Nothing in an empty commit can cause these. If a fence gets one, it is the commit's kept result.
export const keptErrors = [
  "revision_conflict",
  "id_conflict",
  "check_failed",
  "exists",
  "not_found",
  "run_ended",
  "invalid",
  "too_large",
  "quota_exceeded",
];

export interface Session {
  /** A cluster that was restored from a backup gives the same ids to other sessions. */
  epoch: string;
  epochHex: string;
  id: string;
  /** The last sequence that is known to be used. */
  done: number;
  /** The sequences up to this one belong to commits that may have been executed. */
  reserved: number;
}

export function encode({ epoch, id, done }: Session, ops: Message[], ahead: number): Message {
  return { epoch, session: id, sequence: done + 1 + ahead, ackedThrough: done, ops };
}
