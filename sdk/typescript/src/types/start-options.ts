// The options of start.

/** The options of a new run. */
export interface StartOptions {
  /** By default a new one. */
  id?: string;
  /** By default the version of new runs. */
  version?: number;
  /** Whether the id of an ended run may be used again. Default: "always". */
  reuse?: "always" | "if_failed" | "never";
  /** What happens if a run with the id is under way. Default: "fail". */
  conflict?: "fail" | "use" | "terminate";
  /** How long the run waits before it begins. */
  delayMs?: number;
  /** The time limit of the run, counted from when the run begins. */
  timeoutMs?: number;
  /** Values by which you can search for the run. The workflow must declare these attributes. */
  attributes?: Record<string, string | number | bigint | boolean | Date>;
  /** A JSON value to store with the run. */
  memo?: unknown;
  /** The correlation id of the run's events. By default the run's id. */
  correlation?: string;
  /** Why the run starts, such as an invoice's number. The same cause, workflow and input give the same effect ids. */
  cause?: string;
  /** In queues: from 1, the highest, to 5. Default: 3. */
  priority?: number;
  /** The run gets this signal with its `input` first, also if it is under way already. */
  signal?: { name: string; input?: unknown };
  /** If the open run ends without reading `signal`, a new run starts with it. Needs `id` and conflict "use". */
  passSignal?: boolean;
}
