// Sends writes in call order if they share a target: a stream, a key or a run. Other writes run in parallel.
// A write that must wait joins the group that it follows, if that group is still waiting too.

import { EdriError, hasCode, NoToken, OutcomeUnknown } from "../errors.js";
import type { Message } from "../wire.js";

export interface Write {
  ops: Message[];
  /** A transaction needs a commit of its own, as does a write with an idempotency key. Other writes are plain. */
  plain: boolean;
  targets: string[];
  bytes: number;
  resolve(result: Message): void;
  reject(error: unknown): void;
}

/** Writes that are sent together. */
interface Group {
  number: number;
  writes: Write[];
  /** The groups that it still waits for. They have lower numbers, so there is no cycle. */
  after: Set<Group>;
  /** True if an outage has ended the group. */
  ended?: Promise<boolean>;
}

export class Order {
  /** The last group of each target. */
  readonly #last = new Map<string, Group>();
  #groups = 0;

  /** If send throws, the writes without an outcome get that error. fit reports whether writes may form one group. */
  constructor(
    private readonly send: (writes: Write[]) => Promise<void>,
    private readonly fit: (writes: Write[]) => boolean = () => false,
  ) {}

  /** Sends writes together, after the earlier writes to their targets. Reports whether an outage has ended them. */
  add(writes: Write[]): Promise<boolean> {
    const targets = writes.flatMap((write) => write.targets);
    const earlier = targets.flatMap((target) => this.#last.get(target) ?? []).sort((a, b) => a.number - b.number);
    let group = earlier.at(-1);
    if (!group?.after.size || !this.fit([...group.writes, ...writes])) {
      group = { number: this.#groups++, writes: [], after: new Set() };
    }
    group.writes.push(...writes);
    for (const other of earlier) if (other !== group) group.after.add(other);
    for (const target of targets) this.#last.set(target, group);
    group.ended ??= this.#sendInTurn(group);
    return group.ended;
  }

  async #sendInTurn({ writes, after }: Group): Promise<boolean> {
    let outage = false;
    for (const earlier of after) if (await earlier.ended) outage = true;
    after.clear();
    try {
      if (outage) throw notSent();
      await this.send(writes);
      return false;
    } catch (error) {
      for (const write of writes) write.reject(error);
      return isOutage(error);
    }
  }
}

export function targetsOf(op: Message): string[] {
  const [[kind, body]] = Object.entries(op);
  if (kind === "append" || kind === "checkStream") {
    // An append without a stream goes to the stream that the event's subject or source names.
    return [`stream ${body.stream || body.event?.attributes?.subject?.ceString || body.event?.source}`];
  }
  if (kind.endsWith("Key")) return [`key ${body.bucket}/${body.key}`];
  return kind.endsWith("Run") ? [`run ${body.id}`] : [];
}

/** The error of a write that has waited through an outage. Otherwise each write would add its own timeout. */
export function notSent(): EdriError {
  return new EdriError("unavailable", "not sent, because an earlier write to the same stream, key or run got no answer");
}

export function isOutage(error: unknown): boolean {
  return error instanceof OutcomeUnknown || error instanceof NoToken || hasCode(error, "unavailable");
}
