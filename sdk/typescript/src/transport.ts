// Calls with retries and failover. Any node takes any call.

import { setTimeout as sleep } from "node:timers/promises";
import { Chooser, leastPatienceMs } from "./connection/distance.js";
import { Epochs } from "./connection/epochs.js";
import { currentSeen } from "./connection/revisions.js";
import { EdriError, hasCode, NoToken } from "./errors.js";
import { toJSON } from "./values/exact-json.js";
import type { Judge } from "./warnings/judge.js";
import { watchNode } from "./connection/node-monitor.js";
import { checkNodeVersion } from "./connection/node-version.js";
import { OpenWatches } from "./connection/open-watches.js";
import { describeOutage } from "./connection/outage.js";
import { join, type Server } from "./server.js";
import { Tries } from "./connection/tries.js";
import type { Message } from "./wire.js";

// How long a node may take to answer before the next one is asked.
const patienceMs = 5000;
// No node reads a larger request, and its refusal could be lost while the client still writes.
const maxRequestBytes = (8 << 20) + (64 << 10);
const statusPath = "/edri.v1.Cluster/Status";

export { Tries };
export const retryable = ["unavailable", "not_leader", "overloaded", "outcome_unknown", "deadline_exceeded"];

interface CallOptions {
  tries?: Tries;
  headers?: Record<string, string>;
  /** How long the node may hold back its answer. */
  waitMs?: number;
  /** Aborts the call, also during an attempt. */
  signal?: AbortSignal;
}

type AttemptOptions = CallOptions & { tries: Tries; headers: Record<string, string> };

/** Stays with one node until that node fails, or the chooser finds a better one. */
export class Transport {
  readonly epochs: Epochs;
  readonly watches = new OpenWatches();
  /** Logs reports about operation, which have no code. */
  readonly warn: Judge["warn"];
  readonly #chooser: Chooser;
  #current = 0;
  /** A node has passed the check of its version. */
  #isChecked = false;

  constructor(
    readonly servers: Server[],
    readonly timeoutMs: number,
    readonly judge: Judge,
  ) {
    this.#chooser = new Chooser(servers);
    this.warn = judge.warn;
    this.epochs = new Epochs(judge.warn);
  }

  get server(): Server {
    return this.servers[this.#current];
  }

  /** Calls a procedure that is safe to repeat. */
  async call(procedure: string, request: Message, options: CallOptions = {}): Promise<Message> {
    if (this.watches.mustBeginBefore(procedure)) await this.watches.begin(this.timeoutMs);
    const tries = options.tries ?? new Tries(this.timeoutMs + (options.waitMs ?? 0));
    const body = toJSON(request);
    if (body.length > maxRequestBytes) {
      throw new EdriError(
        "too_large",
        `the request has ${body.length} characters, and the limit is ${maxRequestBytes} bytes`,
      );
    }
    for (;;) {
      try {
        const headers = { "Content-Type": "application/json", ...options.headers };
        const text = await join(this.attempt("/edri.v1." + procedure, body, { ...options, tries, headers }));
        const answer = JSON.parse(text);
        currentSeen()?.sawAnswer(tries.epoch, procedure, request, answer);
        return answer;
      } catch (error) {
        if (error instanceof SyntaxError) tries.inDoubt = true;
        await this.backOff(tries, error);
      }
    }
  }

  /** Sends one request, and yields the response's text in pieces. */
  attempt(path: string, body: string | Uint8Array | undefined, options: AttemptOptions): AsyncGenerator<string> {
    this.#current = this.servers.indexOf(this.#chooser.choose(this.server));
    const pieces = this.#exchange(path, body, options);
    return this.#isChecked || path === statusPath ? pieces : this.#afterVersionCheck(pieces, options);
  }

  /** Throws NodeTooOld unless a node is new enough. The first call that is no status call checks that by itself. */
  async checkVersion(signal: AbortSignal): Promise<void> {
    const tries = new Tries(this.timeoutMs);
    while (!this.#isChecked) await this.#askVersion(tries, signal).catch((error: unknown) => this.backOff(tries, error));
  }

  async *#afterVersionCheck(pieces: AsyncGenerator<string>, { tries, signal }: AttemptOptions): AsyncGenerator<string> {
    await this.#askVersion(tries, signal);
    yield* pieces;
  }

  /** Comes before an attempt of a call, and fails as that attempt. */
  async #askVersion(tries: Tries, signal?: AbortSignal): Promise<void> {
    const { inDoubt } = tries;
    const { server } = this;
    try {
      const options = { tries, signal, headers: { "Content-Type": "application/json" } };
      checkNodeVersion(server.url, await join(this.#exchange(statusPath, "{}", options)));
      this.#isChecked = true;
    } catch (error) {
      tries.inDoubt = inDoubt; // the call itself was not sent
      if (error instanceof EdriError && server === this.server) this.failOver();
      throw error;
    }
  }

  async *#exchange(path: string, body: string | Uint8Array | undefined, options: AttemptOptions): AsyncGenerator<string> {
    const { tries, headers, waitMs = 0, signal } = options;
    const leastMs = leastPatienceMs(this.server);
    // A silent node must leave time for another.
    const silenceMs = Math.max(leastMs, Math.min(patienceMs, tries.leftMs / 2)) + Math.min(waitMs, tries.leftMs);
    const index = this.#current;
    const unwatch = watchNode(this.servers[index], this.servers, () => this.servers[index].abandon());
    try {
      const onDoubt = () => (tries.inDoubt = true);
      const mayRenew = () => tries.refusals++ === 0;
      const onEpoch = (epoch?: string) => (tries.epoch = this.epochs.meet(epoch));
      const exchange = { path, body, headers, silenceMs, signal, onDoubt, mayRenew, onEpoch };
      yield* this.servers[index].exchange(exchange);
    } catch (error) {
      if (error instanceof EdriError) tries.reasons.set(this.servers[index].url, error.detail);
      if (hasCode(error, ...retryable) && index === this.#current) this.failOver();
      throw error;
    } finally {
      unwatch();
    }
  }

  /** Waits before the next attempt, or throws if there is none. */
  async backOff(tries: Tries, error: unknown): Promise<void> {
    if (error instanceof SyntaxError) {
      // Behind a proxy, an answer that was cut may end like a whole one.
      this.failOver();
      return this.backOff(tries, new EdriError("unavailable", `the answer is not JSON: ${error.message}`));
    }
    if (!(error instanceof NoToken || (error instanceof EdriError && retryable.includes(error.code)))) throw error;
    const pauseMs = 15 * 2 ** Math.min(++tries.failures, 6) * (1 - Math.random() / 2);
    if (pauseMs >= tries.leftMs || tries.stop?.aborted) {
      if (error instanceof NoToken) throw error;
      throw new EdriError("unavailable", describeOutage(tries, error.detail));
    }
    if (tries.failures % 10 === 0) this.warn(`edri: still retrying after ${tries.failures} attempts: ${error.message}`, error);
    else if (tries.failures === 1 && error instanceof NoToken) this.warn(`edri: retrying: ${error.message}`, error);
    await sleep(pauseMs);
  }

  failOver(): void {
    this.#current = (this.#current + 1) % this.servers.length;
  }

  close(): void {
    this.#chooser.close();
    for (const server of this.servers) server.close();
  }
}
