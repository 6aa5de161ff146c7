// The options of createBucket.

/** The limits of a bucket. A limit that is left out gets its default, also if the bucket exists. */
export interface BucketOptions {
  /** How many revisions of each key to keep, including the current revision. Default: 1. */
  history?: number;
  /** The default time to live of the bucket's keys, or 0 for no expiry. */
  ttlMs?: number;
  /** The maximum size of a value. Default: 1 MiB. */
  maxValueBytes?: number;
  /** The maximum number of keys, or 0 for no limit. */
  maxKeys?: number;
  /** How long to keep the history of a deleted or expired key. Default: one day. */
  keepDeletedMs?: number;
}
