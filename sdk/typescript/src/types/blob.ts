// Blobs, and the options of their calls.

/** Refers to stored bytes. It is small, so it fits into events, keys, and the inputs and results of steps. */
export interface Blob {
  /** The blob's name, a slash, and the SHA-256 of its bytes. */
  id: string;
  size: number;
  /** The media type. */
  type: string;
}

/** Bytes, a stream such as the result of createReadStream or a response's body, or a File. */
export type BlobData =
  | Uint8Array
  | Iterable<Uint8Array>
  | AsyncIterable<Uint8Array>
  | { readonly size: number; stream(): AsyncIterable<Uint8Array> };

export interface BlobOptions {
  /** The beginning of the blob's id. */
  name: string;
  /** The media type. Default: application/octet-stream. */
  type?: string;
  /** Deletes the blob after this time. By default, a blob stays until you delete it. */
  ttlMs?: number;
  /** Deletes the blob when no run has this id any more. */
  withRun?: string;
  /** Aborts the put. */
  signal?: AbortSignal;
}
