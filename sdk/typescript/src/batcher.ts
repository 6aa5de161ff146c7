// Single operations that begin in one round of the event loop share a commit, in which each
// succeeds or fails by itself. So many calls cost one request.

import { setImmediate } from "node:timers";
import { EdriError, hasCode, NoToken } from "./errors.js";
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

  constructor(
    private readonly transport: Transport,
    private readonly commit: (ops: Message[], each: boolean, tries: Tries) => Promise<Message>,
  ) {}

  /** Returns the operation's edri.v1.OpResult. */
  add(op: Message): Promise<Message> {
    const [body] = Object.values(op);
    const bytes = (body.event?.binaryData ?? body.value ?? body.input ?? body.signal?.input ?? "").length;
    if (this.#batch.length === maxOps || this.#bytes + bytes > maxBytes) this.#flush();
    if (this.#batch.length === 0) setImmediate(() => this.#flush());
    this.#bytes += bytes;
    return new Promise((resolve, reject) => this.#batch.push({ op, resolve, reject }));
  }

  #flush(): void {
    if (this.#batch.length > 0) void this.#send(this.#batch, this.transport.timeoutMs);
    this.#batch = [];
    this.#bytes = 0;
  }

  async #send(batch: Waiting[], timeoutMs: number): Promise<void> {
    const tries = new Tries(timeoutMs);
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
      for (const waiting of batch) {
        if (apart) void this.#send([waiting], tries.leftMs);
        else waiting.reject(error);
      }
    }
  }
}
