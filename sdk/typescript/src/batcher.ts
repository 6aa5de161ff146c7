// Single operations that begin in one round of the event loop share a commit, in which each
// succeeds or fails by itself. So many calls cost one request.
//
// If a round needs several commits, its writes to the same stream, key or run keep their order.
// Commits of different rounds run in parallel.

import { setImmediate } from "node:timers";
import { EdriError, hasCode, NoToken } from "./errors.js";
import { refuseClient } from "./guards.js";
import { Order, targetsOf } from "./order.js";
import { decodeError } from "./server.js";
import { type Transport, Tries } from "./transport.js";
import type { Message } from "./wire.js";

// A session keeps 64 KiB of results, and a proxy may refuse requests of over 1 MiB.
const maxOps = 64;
const maxBytes = 256 << 10;

interface Waiting {
  op: Message;
  resolve(result: Message): void;
  reject(error: unknown): void;
}

export class Batcher {
  #batch: Waiting[] = [];
  #bytes = 0;
  readonly #targets = new Set<string>();
  #round?: Order;

  constructor(
    private readonly transport: Transport,
    private readonly commit: (ops: Message[], each: boolean, tries: Tries) => Promise<Message>,
  ) {}

  /** Returns the operation's edri.v1.OpResult. */
  add(op: Message): Promise<Message> {
    const [body] = Object.values(op);
    const bytes = (body.event?.binaryData ?? body.value ?? body.input ?? body.signal?.input ?? "").length;
    if (this.#batch.length === maxOps || this.#bytes + bytes > maxBytes) this.#flush();
    this.#joinRound();
    for (const target of targetsOf(op)) this.#targets.add(target);
    this.#bytes += bytes;
    return new Promise((resolve, reject) => this.#batch.push({ op, resolve, reject }));
  }

  /** Sends operations in a commit of their own, and returns its edri.v1.CommitResult. */
  addCommit(ops: Message[]): Promise<Message> {
    refuseClient();
    const targets = ops.flatMap(targetsOf);
    if (targets.some((target) => this.#targets.has(target))) this.#flush();
    return this.#joinRound().run(targets, () => this.commit(ops, false, new Tries(this.transport.timeoutMs)));
  }

  #joinRound(): Order {
    if (!this.#round) {
      setImmediate(() => {
        this.#flush();
        this.#round = undefined;
      });
      this.#round = new Order();
    }
    return this.#round;
  }

  #flush(): void {
    const batch = this.#batch;
    if (batch.length === 0) return;
    this.#joinRound()
      .run([...this.#targets], () => this.#send(batch))
      .catch((error: unknown) => batch.forEach(({ reject }) => reject(error)));
    this.#targets.clear();
    this.#batch = [];
    this.#bytes = 0;
  }

  async #send(batch: Waiting[]): Promise<void> {
    const tries = new Tries(this.transport.timeoutMs);
    try {
      const ops = batch.map(({ op }) => op);
      const { results = [] } = await this.commit(ops, batch.length > 1, tries);
      for (const [i, { resolve, reject }] of batch.entries()) {
        if (results[i]?.error) reject(decodeError(results[i].error));
        else resolve(results[i] ?? {});
      }
    } catch (error) {
      // One invalid or forbidden operation makes the node refuse the commit, which then had no effect.
      const refused = error instanceof TypeError || (error instanceof EdriError && !(error instanceof NoToken));
      const apart = refused && batch.length > 1 && !hasCode(error, "unavailable");
      if (!apart) throw error;
      const order = new Order();
      const sendAlone = (waiting: Waiting) =>
        order.run(targetsOf(waiting.op), () => this.#send([waiting])).catch(waiting.reject);
      await Promise.all(batch.map(sendAlone));
    }
  }
}
