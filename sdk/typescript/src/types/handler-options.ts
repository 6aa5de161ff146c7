import type { Duration } from "../values/duration.js";
import type { SubscribeOptions } from "../types.js";

export interface HandlerOptions extends Omit<SubscribeOptions, "types" | "target"> {
  /** How many events are handled at a time. Default: 1. */
  concurrency?: number;
  /** How long an event may take. Default: 30 s. */
  timeout?: Duration;
  /** How many tunnels are served at a time. Default: 1,000. */
  tunnels?: number;
}
