// Leaves a node whose host is frozen, long before a call's own timeout.
//
// If a call has no answer after 200 ms, the client asks its node for the status. If that stays
// unanswered too, it asks the other nodes who leads. It moves to a node that names another leader, and
// breaks its requests to the silent node. To their callers, that is a lost answer: a commit is sent again
// with the same sequence, so nothing is doubled.

import { setTimeout as sleep } from "node:timers/promises";
import { join, type Server } from "./server.js";
import type { Message } from "./wire.js";

const suspectMs = 200;
// A long wait for an answer is checked this often.
const maxPauseMs = 1000;
const statusMs = 3000;

export class Lookout {
  #checking = false;

  constructor(
    private readonly servers: Server[],
    private readonly moveTo: (index: number) => void,
  ) {}

  /** Watches a request until the returned function is called. The node may be silent for idleMs. */
  watch(server: Server, idleMs: number): () => void {
    if (this.servers.length < 2) return () => {};
    let pauseMs = suspectMs;
    let waiting = true;
    const look = () => {
      void this.#check(server, () => waiting);
      timer = setTimeout(look, (pauseMs = Math.min(2 * pauseMs, maxPauseMs)));
    };
    let timer = setTimeout(look, suspectMs + Math.min(idleMs, 2 ** 30));
    return () => ((waiting = false), clearTimeout(timer));
  }

  async #check(server: Server, waiting: () => boolean): Promise<void> {
    if (this.#checking || performance.now() - server.heard < suspectMs) return;
    this.#checking = true;
    const [began, done] = [performance.now(), new AbortController()];
    const silent = () => server.heard < began && waiting() && performance.now() - began < statusMs;
    const own = status(server, done.signal);
    void own.then(() => server.heard >= began && done.abort());
    await Promise.race([own, sleep(suspectMs / 4)]);
    const ask = async (other: Server, index: number) => {
      while (other !== server && !done.signal.aborted && silent()) {
        const asked = performance.now();
        const { leaderId } = await status(other, done.signal);
        // Over a slow network, the silent node gets as much time again as the other node took.
        await Promise.race([own, sleep(performance.now() - asked)]);
        if (leaderId && leaderId !== server.leaderId && !done.signal.aborted && silent()) {
          done.abort();
          this.moveTo(index);
          return server.abandon();
        }
        await sleep(suspectMs / 4);
      }
    };
    await Promise.all(this.servers.map(ask));
    done.abort();
    this.#checking = false;
  }
}

/** Returns a node's status, or nothing. It does not retry. */
export async function status(server: Server, signal?: AbortSignal, silenceMs = statusMs): Promise<Message> {
  const request = { path: "/edri.v1.Cluster/Status", body: "{}", headers: { "Content-Type": "application/json" } };
  try {
    const pieces = server.exchange({ ...request, silenceMs, signal, onDoubt() {}, mayRenew: () => false });
    const answer: Message = JSON.parse(await join(pieces));
    if (answer.role === "leader") server.leaderId = answer.leaderId;
    return answer;
  } catch {
    return {};
  }
}
