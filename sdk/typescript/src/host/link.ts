// The connection to a host: it chooses a node, and connects again after a loss. thread.ts owns the socket.

import { Buffer } from "node:buffer";
import { setImmediate } from "node:timers";
import { setTimeout as sleep } from "node:timers/promises";
import type { Worker } from "node:worker_threads";
import { Chooser, reviewMs } from "../connection/distance.js";
import { describe, EdriError, NoToken } from "../errors.js";
import type { Settings } from "../connection/client-settings.js";
import { InputStore } from "./kept-inputs.js";
import type { Queue } from "../types/queue.js";
import { isInterrupted } from "./interrupts.js";
import { fromJSON } from "../values/exact-json.js";
import { watchNode } from "../connection/node-monitor.js";
import { type Closed, type FromThread, slots, type ToThread } from "./thread-messages.js";
import { httpError, type Server } from "../server.js";
import { missingThread, startThread } from "../thread-start.js";
import type { Message } from "../wire.js";
import { unsendable } from "../warnings/refusals.js";

/** A line of the SDK has less than 8 MiB. This leaves room for its name and id. */
export const maxLineBytes = (8 << 20) - 100;

// A server that is no host, or a proxy that drops the header Upgrade, gives one of these answers.
const notHosts = [400, 404, 405, 415, 426];

// How Node.js, Bun and Deno say that a thread's file is missing.
const notLoaded = /cannot find module|module ?not ?found/i;

// How often the link looks for a debugger, and for a silent host.
const lookMs = 500;

export interface Served {
  hello(): Message;
  receive(kind: string, message: Message, line: string): void;
  disconnected(): void;
  /** A host has ended the connection, because the cluster was restored or replaced. The next one waits for this call. */
  restored(): Promise<void>;
  /** Says for how long no host has been heard. Time in which the thread was blocked does not count. */
  silent(ms: number): void;
  /** Reports whether a worker that stops still has work for a host. */
  busy(): boolean;
}

/** None of the addresses is a host. */
export class NoHost extends EdriError {}

interface Ending extends Closed {
  bye?: Message;
  /** The host has answered the hello. */
  worked?: boolean;
  /** The node leads, and was left for a follower. */
  leads?: boolean;
  /** The node was left before the hello, for a node that is measured to be better. */
  far?: boolean;
}

export class Link {
  readonly inputs = new InputStore();
  /** The cluster's epoch in the last host's hello. */
  epoch = "";
  readonly #shared = new Int32Array(new SharedArrayBuffer(12));
  readonly #stopping = new AbortController();
  readonly #chooser: Chooser;
  /** Only the first connection waits for a measurement. After a loss, the worker's runs cannot wait. */
  #measuresFirst: boolean;
  #thread?: Worker;
  #open = false;
  #silentMs = 0;
  #lines = "";
  #flushIsDue = false;
  #onMessage: (message: FromThread) => void = () => {};

  constructor(
    private readonly settings: Settings,
    readonly queues: { add(queue: Queue): void },
  ) {
    this.#chooser = new Chooser(settings.hosts);
    this.#measuresFirst = settings.hosts.length > 1;
  }

  /** Drops the line if there is no connection. */
  send(line: string): void {
    if (!this.#open) return;
    if (!this.#flushIsDue) this.#flushSoon();
    this.#lines += line + "\n";
  }

  /** Flushes after the callbacks of setImmediate that are waiting now. */
  #flushSoon(): void {
    this.#flushIsDue = true;
    setImmediate(() => {
      this.#flushIsDue = false;
      this.flush();
    });
  }

  flush(): void {
    if (this.#lines) this.#post(this.#lines);
    this.#lines = "";
  }

  /** Tells the watchdog which copy has the thread; 0 for none. */
  playing(copy: number): void {
    Atomics.add(this.#shared, slots.turn, 1);
    Atomics.store(this.#shared, slots.copy, copy);
  }

  /** Reports whether the watchdog has ended the turn that is played. */
  isInterrupted(): boolean {
    return isInterrupted(this.#shared);
  }

  /** Says goodbye. run returns when the host has answered. */
  stop(): void {
    if (this.#stopping.signal.aborted) return;
    this.#stopping.abort();
    this.send('{"bye":{}}');
  }

  /** Serves the worker until the host says goodbye, or the signal aborts. */
  async run(worker: Served, abort: AbortSignal): Promise<void> {
    const thread = startThread(this.#shared);
    this.#thread = thread.on("message", (message: FromThread) => this.#onMessage(message));
    const inspector = await import("node:inspector").catch(() => undefined);
    const look = () => {
      Atomics.store(this.#shared, slots.debugger, Number(!!inspector?.url()));
      worker.silent(this.#silentMs);
      this.#silentMs += lookMs;
    };
    const looking = setInterval(look, lookMs);
    look();
    const ended = new AbortController();
    try {
      await new Promise<void>((resolve, reject) => {
        thread.on("error", (error) => reject(notLoaded.test(describe(error)) ? missingThread(error) : error));
        if (abort.aborted) resolve();
        abort.addEventListener("abort", () => resolve());
        this.#connect(worker, ended.signal).then(resolve, reject);
      });
    } finally {
      ended.abort();
      this.#chooser.close();
      this.#open = false;
      this.#onMessage = () => {};
      clearInterval(looking);
      worker.disconnected();
      await thread.terminate();
    }
  }

  async #connect(worker: Served, ended: AbortSignal): Promise<void> {
    const { hosts: servers, judge } = this.settings;
    // Workers spread over the nodes.
    let index = Math.floor(Math.random() * servers.length);
    let failures = 0;
    let refusals = 0;
    let mayLead = servers.length === 1;
    let renewed = false;
    while (!ended.aborted && (!this.#stopping.signal.aborted || worker.busy())) {
      if (this.#chooser.better) {
        index = servers.indexOf(this.#chooser.better);
        this.#chooser.better = undefined;
        mayLead = true;
      }
      const server = servers[index++ % servers.length];
      const rounds = Math.floor(failures / servers.length);
      const { reason, answer, bye, worked, leads, far } = await this.#serve(
        server,
        worker,
        mayLead || rounds > 0,
        Math.min(1000 << Math.min(rounds, 4), 10_000) + 2 * server.roundTripMs,
        ended,
      );
      if (bye && !bye.code && !bye.moved) return;
      if (worked) {
        failures = 0;
        mayLead = true;
        renewed = false;
      }
      if (far || bye?.moved) continue;
      if (bye?.code === "epoch_changed") await worker.restored();
      const error = bye
        ? new EdriError(bye.code, bye.message ?? "")
        : answer
          ? httpError(answer.status, answer.code, answer.body)
          : new EdriError("unavailable", reason);
      const refused = bye ? !bye.retry : answer?.status === 401 || answer?.status === 403;
      // A token may have ended, and its successor be at hand.
      if (refused && (error.code !== "unauthenticated" || renewed)) throw error;
      renewed ||= refused;
      refusals = answer && notHosts.includes(answer.status) ? refusals + 1 : 0;
      if (refusals === servers.length) {
        const advice = "let the proxy pass the header Upgrade";
        throw new NoHost("unavailable", `no address takes a WebSocket at /v1/work: ${advice} (${error.detail})`);
      }
      const isPlanned = leads || error.detail.endsWith(" is stopping");
      if (!isPlanned && (worked || failures % (10 * servers.length) === servers.length)) {
        judge.warn(`edri: the worker has no host, and connects again: ${error.message}`, error);
      }
      if (!worked && ++failures % servers.length === 0) {
        await sleep(Math.min(50 * 2 ** rounds, 1000) * (1 - Math.random() / 2), undefined, { signal: ended }).catch(
          () => {},
        );
      }
    }
  }

  /** Runs one connection, and returns how it has ended. */
  async #serve(
    server: Server,
    worker: Served,
    mayLead: boolean,
    timeoutMs: number,
    ended: AbortSignal,
  ): Promise<Ending> {
    let address;
    try {
      address = await server.address();
    } catch (error) {
      if (error instanceof NoToken) return { reason: describe(error) };
      throw error;
    }
    const ending: Partial<Ending> = {};
    const unwatch = watchNode(server, this.settings.hosts, () => this.#post({}));
    const over = new AbortController();
    const end = () => {
      unwatch();
      over.abort();
    };
    ended.addEventListener("abort", end);
    void this.#askToMove(server, ending, over.signal);
    const closed = await new Promise<Closed>((resolve, reject) => {
      const take = (message: FromThread) => {
        if (typeof message === "string") return this.#open && this.#receive(message, worker, ending);
        if (message.closed) {
          this.#open = false;
          this.#lines = "";
          worker.disconnected();
          return resolve(message.closed);
        }
        ending.leads = message.opened?.leads && !mayLead;
        if (ending.leads) return this.#post({});
        this.#greet(server, worker, ending, over.signal).catch(reject);
      };
      this.#onMessage = (message) => {
        try {
          take(message);
        } catch (error) {
          reject(error);
        }
      };
      this.#post({ address, timeoutMs });
    }).finally(() => {
      end();
      ended.removeEventListener("abort", end);
    });
    return { ...ending, ...closed, reason: `${address.url}: ${closed.reason}` };
  }

  /** Says hello on a new connection, or closes the first connection if another node is better. */
  async #greet(server: Server, worker: Served, ending: Partial<Ending>, over: AbortSignal): Promise<void> {
    if (this.#measuresFirst) {
      this.#measuresFirst = false;
      await this.#chooser.review(server);
      if (over.aborted) return;
      ending.far = this.#chooser.better !== undefined;
      if (ending.far) return this.#post({});
    }
    this.#open = true;
    this.send(JSON.stringify({ hello: worker.hello() }));
    if (this.#stopping.signal.aborted) this.send('{"bye":{}}');
  }

  /** Repeats the request while another node is better. The host agrees when no work is running. */
  async #askToMove(server: Server, ending: Partial<Ending>, over: AbortSignal): Promise<void> {
    for (;;) {
      await sleep(reviewMs, undefined, { signal: over }).catch(() => {});
      if (over.aborted) return;
      await this.#chooser.review(server);
      const isWorse = (this.#chooser.better ?? server) !== server;
      if (isWorse && ending.worked && !over.aborted) this.send('{"move":{}}');
    }
  }

  #receive(lines: string, worker: Served, ending: Partial<Ending>): void {
    for (const line of lines.split("\n")) {
      if (!line) continue;
      const decoded = fromJSON(line) as Message;
      const kind = Object.keys(decoded)[0] ?? "";
      const message = decoded[kind];
      if (kind === "hello") {
        if (!message.features?.includes("defaults")) return this.#leaveOlderHost(ending);
        ending.worked = true;
      }
      if (kind !== "bye") worker.receive(kind, message, line);
      else {
        ending.bye = message;
        this.#post({});
      }
    }
    if (ending.worked) this.#silentMs = 0;
    this.#flushSoon(); // so the answers to turns need no further round of the event loop
  }

  /** Hosts name the feature "defaults" from 0.7.0 on. They also have all other features that the SDK uses. */
  #leaveOlderHost(ending: Partial<Ending>): void {
    const message = "the host is older than edri 0.7.0: upgrade edri on the nodes and workflow hosts";
    ending.bye = { code: "unavailable", message, retry: true };
    this.#open = false;
    this.#post({});
  }

  #post(message: ToThread): void {
    this.#thread?.postMessage(message);
  }
}

/** Throws if a line is too long for the host, which would end the connection. */
export function checkLine(line: string): string {
  if (line.length * 3 < maxLineBytes || Buffer.byteLength(line) < maxLineBytes) return line;
  throw unsendable(new EdriError("too_large", "the effects have over 8 MiB"));
}
