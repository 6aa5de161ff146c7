// A worker: workflows, steps and handlers on one connection to a host.

import { hostname } from "node:os";
import process from "node:process";
import { Attempts } from "../steps/attempts.js";
import { Client } from "../client.js";
import { Copies } from "../workflows/copies.js";
import { Deliveries, handlerOf } from "../handlers/members.js";
import { milliseconds } from "../values/duration.js";
import { restoredEpochs } from "../connection/epochs.js";
import { EdriError } from "../errors.js";
import { judgeOfClient, settingsOf } from "../connection/client-settings.js";
import type { Judge } from "../warnings/judge.js";
import { Link, NoHost } from "../host/link.js";
import { wrapHandler } from "../deliveries/middleware.js";
import * as rules from "../checks/options.js";
import { declared } from "../client/queues.js";
import { oldestDefaults } from "../checks/releases.js";
import { checked, only, shape } from "../checks/rules.js";
import { checkRuntime } from "../runtime/requirements.js";
import { QueueLimits } from "../client/queue-limits.js";
import { workerRules, type WorkOptions } from "./options.js";
import { startUp } from "./startup.js";
import { Subscriptions } from "../handlers/subscriptions.js";
import { VERSION } from "../version.js";
import { warn } from "../warnings/warnings.js";
import type { Message } from "../wire.js";

// The host cancels work after the grace, and waits as long again. Its goodbye may take this long on top.
const goodbyeMs = 5000;

/** Works until it is stopped, and then lets running work finish. It throws if the cluster refuses the worker. */
export async function work(options: WorkOptions): Promise<void> {
  const ofOptions = rules.judgeOf(options, judgeOfClient(options?.client));
  options = checked(shape(workerRules), options, "options of work", ofOptions);
  const { workflows = [], handlers = [] } = options;
  if (workflows.length + handlers.length === 0) throw new TypeError("work needs a workflow or a handler");
  const client = options.client ?? new Client(only(rules.client, options));
  const { judge } = settingsOf(client);
  judge.silence = ofOptions.silence;
  if (workflows.length > 0) await checkRuntime();
  const signals = options.signal ? undefined : onSignals();
  const stop = options.signal ?? signals?.signal ?? new AbortController().signal;
  const subscriptions = new Subscriptions(client, handlers, workflows.length > 0);
  try {
    await serve(client, options, subscriptions, stop);
  } catch (error) {
    if (!(error instanceof NoHost) || workflows.length > 0) throw error;
    judge.warn(`edri: the handlers fetch their events: ${error.detail}`, error);
    await fetchAll(client, options, subscriptions, stop);
  } finally {
    signals?.remove();
    if (!options.client) await client.close();
  }
}

/** Works on a host. */
async function serve(client: Client, options: WorkOptions, subscriptions: Subscriptions, stop: AbortSignal): Promise<void> {
  const { workflows = [], steps = [], handlers = [], around, inherit } = options;
  const settings = settingsOf(client);
  const { judge } = settings;
  const used = [...workflows, ...steps].map((definition) => definition.options?.queue).concat(options.queues);
  const ended = new AbortController();
  const setLimits = (limits: Map<string, Message>) => {
    startUp(settings, limits, ended.signal).catch((error) => judge.warn("edri: the worker could not set the limits of its queues", error));
  };
  const queues = new QueueLimits(used, setLimits);
  const link = new Link(settings, queues);
  const copies = new Copies(workflows, link, judge.warn, judge.silence);
  const attempts = new Attempts(steps, link, copies, client, judge, around);
  const deliveries = new Deliveries(handlers, link, judge, around);
  const graceMs = milliseconds(options.grace ?? "5s");
  const hello = {
    sdk: `typescript ${VERSION}`,
    defaults: oldestDefaults,
    ...{ protocol: 1, name: options.name ?? `${hostname()}/${process.pid}`, instance: crypto.randomUUID() },
    ...{ steps: options.concurrency, runs: options.runs, graceMs },
    workflows: workflows.map(({ name, version, options }) => {
      const { description, attributes, retentionCount, crashFails, keyAttribute, recordInputs, expectedErrors } = options;
      const retentionMs = milliseconds(options.retention);
      const gracePeriodMs = milliseconds(options.gracePeriod);
      const queue = declared(options.queue);
      const same = { description, attributes, retentionCount, crashFails, keyAttribute, recordInputs, expectedErrors };
      return { name, version, ...same, retentionMs, gracePeriodMs, queue, inherit, exactReplay: true, reportsUnfinished: true };
    }),
  };
  const onHello = (epoch: string = link.epoch) => {
    if (link.epoch && epoch !== link.epoch) {
      restoredEpochs.add(epoch);
      const rule = new EdriError("epoch_changed", "each attempt must read the revisions that it expects");
      judge.warn("edri: the worker's cluster was restored or replaced", rule);
      // The backup may have the limits of an earlier deploy.
      setLimits(queues.byName);
    }
    link.epoch = epoch;
    options.onReady?.();
  };
  const receive = (kind: string, message: Message, line: string) => {
    if (kind === "turn") copies.turn(message);
    else if (kind === "hello") onHello(message.epoch);
    else if (kind === "log") log(judge, message);
    else if (kind === "look") copies.look(message);
    else if (kind === "drop") copies.drop(message.copy);
    else if (kind === "step") attempts.step(message);
    else if (kind === "hold") link.inputs.hold(message.ref);
    else if (kind === "release") link.inputs.release(message.ref);
    else if (kind === "cancel") attempts.cancel(message);
    else if (kind === "forget") attempts.forget(message.key);
    else if (kind === "deliver") void deliveries.deliver(message);
    else if (kind === "deleted") subscriptions.deleted(message.subscription, message.message);
    else if (kind === "abort") deliveries.abort(message.id, "the delivery has timed out or lost its lease");
    else deliveries.receive(kind, message, line);
  };
  const disconnected = () => [copies, attempts, deliveries, link.inputs].forEach((part) => part.disconnected());

  await startUp(settings, queues.byName, stop);
  await subscriptions.define(stop);
  if (stop.aborted) return;
  const abort = new AbortController();
  let deadline: number | undefined;
  const onStop = () => {
    link.stop();
    deadline = setTimeout(() => abort.abort(), 2 * graceMs + goodbyeMs);
  };
  stop.addEventListener("abort", onStop);
  try {
    const busy = () => attempts.held.length > 0;
    const silent = (ms: number) => attempts.silent(ms);
    const greeting = () => ({ ...hello, subscriptions: subscriptions.inHello(deliveries.subscriptions), held: attempts.held });
    const restored = () => subscriptions.define(stop); // the backup may lack them
    await link.run({ hello: greeting, receive, disconnected, restored, silent, busy }, abort.signal);
  } finally {
    stop.removeEventListener("abort", onStop);
    clearTimeout(deadline);
    ended.abort();
    attempts.close();
  }
}

/** The host's messages about failed attempts. The SDK reports these itself, with a stack, unless the code intended them. */
const failedAttempts = new Set<unknown>(["step failed", "event comes again", "event is given up", "tunnel's handler failed"]);

/** Passes on the host's warnings and errors, such as a paused run. */
function log(judge: Judge, { message, fields: { code, ...fields } = {} }: Message): void {
  if (failedAttempts.has(message)) return;
  const details = Object.entries(fields).map(([name, value]) => `${name}=${value}`);
  const headline = `${message}: ${details.join(" ")}`;
  if (code) warn(judge, code, message, { headline });
  else judge.warn(`edri: ${headline}`, new Error(message));
}

/** Serves handlers without a host. If one consumer fails, all stop, unless only its subscription was deleted. */
async function fetchAll(client: Client, { around = [] }: WorkOptions, subscriptions: Subscriptions, stop: AbortSignal): Promise<void> {
  const all = new AbortController();
  const end = () => all.abort();
  if (stop.aborted) return;
  stop.addEventListener("abort", end);
  const consuming = [...subscriptions.running.values()].map((each) => {
    const { concurrency, timeout } = each.options;
    const handler = wrapHandler(around, each.name, handlerOf(each, settingsOf(client).judge));
    return client
      .consume(each.name, handler, { concurrency, timeoutMs: milliseconds(timeout), signal: all.signal })
      .catch((error: unknown) => subscriptions.fetchFailed(each.name, error));
  });
  for (const each of consuming) each.catch(end);
  await Promise.allSettled(consuming);
  stop.removeEventListener("abort", end);
  await Promise.all(consuming);
}

function onSignals(): { signal: AbortSignal; remove(): void } {
  const stop = new AbortController();
  let first = 0;
  const listener = (name: string) => {
    // A terminal and npm both pass Ctrl-C on, so one key press may come twice.
    if (stop.signal.aborted && performance.now() - first > 200) process.exit(name === "SIGINT" ? 130 : 143);
    first ||= performance.now();
    stop.abort();
  };
  const names = ["SIGTERM", "SIGINT"];
  for (const name of names) process.on(name, listener);
  return { signal: stop.signal, remove: () => names.forEach((name) => process.off(name, listener)) };
}
