// Leaves a node whose host is lost, long before a timeout.
//
// While somebody waits for a node, the monitor keeps a question open at a witness, which is any other node.
// The witness answers when the cluster has a leader that does not hear the node. If the node does not answer
// the client either, all waits for it are interrupted. To their callers that is a broken connection: a commit is
// sent again with the same sequence, so nothing is doubled. The Go client does the same.
//
// Nothing here keeps the process alive.

import { setTimeout as sleep } from "node:timers/promises";
import { join, type Server } from "../server.js";
import { type Message, nanoseconds } from "../wire.js";

// The pause before a monitor asks anybody. Short programs have ended by then.
const firstPauseMs = 100;
// A witness holds a question for so long. Proxies often end a request after a minute.
const waitMs = 50_000;
const answerMs = 3000;
// A node has this time to show that it lives, besides twice the time of its last status.
const statusMs = 50;

const monitors = new WeakMap<Server, NodeMonitor>();

/** Calls interrupt if the node is lost before the returned function is called. */
export function watchNode(server: Server, servers: Server[], interrupt: () => void): () => void {
  if (servers.length < 2) return () => {};
  let monitor = monitors.get(server);
  if (!monitor) {
    monitor = new NodeMonitor(server, servers);
    monitors.set(server, monitor);
  }
  return monitor.watch(interrupt);
}

class NodeMonitor {
  readonly #waits = new Set<() => void>();
  readonly #witnesses: Server[];
  #running = false;
  /** Empty until the node has answered. */
  #id = "";
  #roundTripMs = statusMs;

  constructor(
    private readonly server: Server,
    servers: Server[],
  ) {
    this.#witnesses = servers.filter((other) => other !== server);
  }

  watch(interrupt: () => void): () => void {
    this.#waits.add(interrupt);
    if (!this.#running) void this.#run();
    return () => void this.#waits.delete(interrupt);
  }

  /** Asks one witness after the other. The pauses grow while the witnesses do not answer. */
  async #run(): Promise<void> {
    this.#running = true;
    let turn = 0;
    let pauseMs = firstPauseMs;
    for (;;) {
      await sleep(pauseMs, undefined, { ref: false });
      if (this.#waits.size === 0) break;
      await this.#hears(); // for the id: another node may stand at the address by now
      const began = performance.now();
      const witness = this.#witnesses[turn % this.#witnesses.length];
      const question = { serverId: this.#id, wait: nanoseconds(waitMs) };
      const loss = await ask(witness, "Failover/AwaitLoss", question, waitMs + answerMs);
      pauseMs = performance.now() - began > waitMs / 5 ? firstPauseMs : 2 * pauseMs;
      if (!loss) {
        turn++;
        pauseMs = Math.min(pauseMs, waitMs);
      } else if (loss.lost?.some((id: string) => ["", id].includes(this.#id)) && !(await this.#hears())) {
        for (const interrupt of [...this.#waits]) interrupt();
        pauseMs = firstPauseMs;
      } else pauseMs = Math.min(pauseMs, 1000);
    }
    this.#running = false;
  }

  /** Reports that anything comes from the node soon. A late status gives it more time at the next question. */
  async #hears(): Promise<boolean> {
    const began = performance.now();
    const asked = ask(this.server, "Cluster/Status", {}, answerMs).then((status) => {
      if (status) {
        this.#id = status.nodeId ?? "";
        this.#roundTripMs = performance.now() - began;
      }
    });
    // In steps, so that a program which blocks its thread does not use up the node's time.
    const stepMs = (statusMs + 2 * Math.max(this.#roundTripMs, this.server.roundTripMs)) / 5;
    for (let step = 0; step < 5 && this.server.heard < began; step++) await sleep(stepMs, undefined, { ref: false });
    if (this.server.heard >= began) await Promise.race([asked, sleep(stepMs, undefined, { ref: false })]);
    return this.server.heard >= began;
  }
}

/** Makes one call, and returns nothing if it fails. */
async function ask(server: Server, procedure: string, request: Message, ms: number): Promise<Message | undefined> {
  const path = "/edri.v1." + procedure;
  const body = JSON.stringify(request);
  const options = { headers: { "Content-Type": "application/json" }, silenceMs: ms, background: true };
  try {
    return JSON.parse(await join(server.exchange({ path, body, ...options, onDoubt() {}, mayRenew: () => false })));
  } catch {
    return undefined;
  }
}
