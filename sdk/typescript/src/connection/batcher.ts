// Single operations that begin in one round of the event loop share a commit, in which each
// succeeds or fails by itself. So many calls cost one request.
//
// If a round needs several commits, its writes to the same stream, key or run keep their order, and
// the commits that must wait share requests. Commits of different rounds run in parallel.

import { setImmediate } from "node:timers";
import { own } from "./revisions.js";
import type { Outcome } from "./commit-many.js";
import { EdriError, hasCode, NoToken } from "../errors.js";
import { refuseClient } from "../runtime/guards.js";
import { isOutage, notSent, Order, targetsOf, type Write } from "./write-order.js";
import { decodeError } from "../server.js";
import { type Transport, Tries } from "../transport.js";
import type { Message } from "../wire.js";

// A session keeps 64 KiB of results, and a proxy may refuse requests of over 1 MiB.
const maxWrites = 64;
const maxOps = 128;
const maxBytes = 256 << 10;

type CommitMany = (commits: Message[][]) => Promise<Outcome[]>;

export class Batcher {
  #batch: Write[] = [];
  #bytes = 0;
  readonly #targets = new Set<string>();
  #round?: Order;

  /** Without commitMany, each commit has its own request. */
  constructor(
    private readonly transport: Transport,
    private readonly commit: (ops: Message[], each: boolean, tries: Tries) => Promise<Message>,
    private readonly commitMany?: CommitMany,
  ) {}

  /** Returns the operation's edri.v1.OpResult. */
  add(op: Message): Promise<Message> {
    return this.#write([op], true);
  }

  /** Sends operations in a commit of their own, and returns its edri.v1.CommitResult. */
  addCommit(ops: Message[]): Promise<Message> {
    refuseClient();
    return this.#write(ops, false);
  }

  #write(ops: Message[], plain: boolean): Promise<Message> {
    own(ops);
    return new Promise((resolve, reject) => {
      const write = { ops, plain, targets: ops.flatMap(targetsOf), bytes: sum(ops, bytesOf), resolve, reject };
      const round = this.#joinRound();
      if (!plain) {
        if (write.targets.some((target) => this.#targets.has(target))) this.#flush();
        void round.add([write]);
        return;
      }
      if (this.#batch.length === maxWrites || this.#bytes + write.bytes > maxBytes) this.#flush();
      for (const target of write.targets) this.#targets.add(target);
      this.#bytes += write.bytes;
      this.#batch.push(write);
    });
  }

  #joinRound(): Order {
    if (!this.#round) {
      setImmediate(() => {
        this.#flush();
        this.#round = undefined;
      });
      this.#round = new Order((writes) => this.#send(writes), this.commitMany && fitInOneRequest);
    }
    return this.#round;
  }

  #flush(): void {
    if (this.#batch.length === 0) return;
    void this.#joinRound().add(this.#batch);
    this.#targets.clear();
    this.#batch = [];
    this.#bytes = 0;
  }

  async #send(writes: Write[]): Promise<void> {
    if (writes.every(({ plain }) => plain)) await this.#commitTogether(writes);
    else if (writes.length > 1 && this.commitMany) await this.#commitSeparately(writes, this.commitMany);
    else writes[0].resolve(await this.commit(writes[0].ops, false, new Tries(this.transport.timeoutMs)));
  }

  async #commitTogether(batch: Write[]): Promise<void> {
    const tries = new Tries(this.transport.timeoutMs);
    try {
      const ops = batch.map((write) => write.ops[0]);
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
      const order = new Order((alone) => this.#commitTogether(alone));
      if ((await Promise.all(batch.map((write) => order.add([write])))).includes(true)) throw notSent();
    }
  }

  /** Gives each write a commit of its own. */
  async #commitSeparately(writes: Write[], commitMany: CommitMany): Promise<void> {
    let window = writes.length;
    while (writes.length > 0) {
      const outcomes = await commitMany(writes.slice(0, window).map(({ ops }) => ops));
      for (const [i, outcome] of outcomes.entries()) {
        if ("error" in outcome) writes[i].reject(outcome.error);
        else writes[i].resolve(writes[i].plain ? (outcome.result.results?.[0] ?? {}) : outcome.result);
      }
      if (outcomes.some((outcome) => "error" in outcome && isOutage(outcome.error))) throw notSent();
      writes = writes.slice(outcomes.length);
      window = 2 * outcomes.length; // a node that refuses many commits does not get the whole rest each time
    }
  }
}

function fitInOneRequest(writes: Write[]): boolean {
  return (
    writes.length <= maxWrites &&
    sum(writes, ({ ops }) => ops.length) <= maxOps &&
    sum(writes, ({ bytes }) => bytes) <= maxBytes
  );
}

function bytesOf(op: Message): number {
  const [body] = Object.values(op);
  return (body.event?.binaryData ?? body.value ?? body.input ?? body.signal?.input ?? "").length;
}

function sum<T>(items: T[], measure: (item: T) => number): number {
  return items.reduce((total, item) => total + measure(item), 0);
}
