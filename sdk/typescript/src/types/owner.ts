// An owner's data and its erasure, and the options of their calls.

/** Further data of an owner, under other names. */
export interface OwnerOptions {
  /** The names of further streams. */
  streams?: readonly string[];
  /** Further keys, each as BUCKET/KEY. */
  keys?: readonly string[];
  /** A filter that selects further runs. */
  runs?: string;
}

export interface EraseOptions extends OwnerOptions {
  /** How to end the owner's open runs. By default, an open run makes the call fail with "check_failed". */
  openRuns?: "cancel" | "terminate";
  /** If false, the call returns as soon as the erasure has started. */
  wait?: boolean;
  /** Aborts the wait. The erasure goes on. */
  signal?: AbortSignal;
}

/** Says how much data an owner has. */
export interface OwnerCounts {
  streams: number;
  events: number;
  keys: number;
  runs: number;
  openRuns: number;
  /** The run ids that have a stored history or output, even if their runs are deleted. */
  histories: number;
  schedules: number;
  delayedEvents: number;
  blobs: number;
  blobBytes: number;
}

/** A place in which an erasure leaves data. */
export interface Unreached {
  /** Such as "archive", "link" or "backups". */
  kind: string;
  name: string;
  count: number;
  /** When the archive drops the data. */
  until?: Date;
}

/** The data of an owner, and the places that an erasure does not reach. */
export interface OwnerReport {
  owner: string;
  counts: OwnerCounts;
  unreached: Unreached[];
}

/** The progress of an erasure. In the phase "done", it is the receipt. Its counts are from before the deletion. */
export interface OwnerErasure extends OwnerReport {
  phase: "runs" | "data" | "disks" | "done";
  started: Date;
  startedBy: string;
  finished?: Date;
  /** The erasure covers the owner's data up to this position. */
  position: number;
  /** The position of the receipt in the stream edri/audit. */
  receipt: number;
}
