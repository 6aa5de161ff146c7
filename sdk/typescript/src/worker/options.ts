// The options of a worker, and their rules.

import type { Client } from "../client.js";
import type { Duration } from "../values/duration.js";
import type { Subscriber } from "../handlers/definitions.js";
import type { Middleware } from "../deliveries/middleware.js";
import { callback, client, duration, givenQueue, integer, signal, step, text, texts } from "../checks/options.js";
import * as is from "../checks/rules.js";
import { type Fields, listOf, optional } from "../checks/rules.js";
import type { ClientOptions } from "../types.js";
import type { Queue } from "../types/queue.js";
import type { Workflow } from "../workflows/definitions.js";
import type { Step } from "../workflows/step-definitions.js";

export interface WorkOptions extends ClientOptions {
  /** The workflows that this worker runs. */
  workflows?: readonly Workflow[];
  /** All steps that the workflows run. */
  steps?: readonly Step[];
  /** The handlers of the subscriptions that this worker consumes. */
  handlers?: readonly Subscriber[];
  /** The queues that only calls of ctx.run name. The worker sets their limits when it starts, instead of at their first use. */
  queues?: readonly Queue[];
  /** Middleware that wraps each attempt of a step or handler. The first is the outermost. */
  around?: readonly Middleware[];
  /** The members of a run's memo that its children and spawned runs inherit. */
  inherit?: readonly string[];
  /** Connects as this client does, instead of by the other options. */
  client?: Client;
  /** The worker's name for people. Default: HOSTNAME/PID. */
  name?: string;
  /** How many attempts of steps run at a time. Default: 100. */
  concurrency?: number;
  /** How many runs of each workflow stay in memory. Default: 1,000. */
  runs?: number;
  /** How long steps and handlers may go on after the stop. Default: 5 s. */
  grace?: Duration;
  /** Stops the worker. Without it, SIGTERM and Ctrl-C do, and a second one ends the process. */
  signal?: AbortSignal;
  /** Called each time that a host has accepted the worker. */
  onReady?: () => void;
}

export const workerRules: Fields<WorkOptions> = {
  ...client,
  workflows: optional(listOf(is.having("code", "the result of workflow(...)"))),
  steps: optional(listOf(step)),
  handlers: optional(listOf(is.having("functions", "the result of handler(...)"))),
  queues: optional(listOf(givenQueue)),
  client: optional(is.having("subscribe", "a Client")),
  name: text,
  concurrency: integer,
  runs: integer,
  grace: duration,
  signal,
  onReady: callback,
  around: optional(listOf(is.callback)),
  inherit: texts,
};
