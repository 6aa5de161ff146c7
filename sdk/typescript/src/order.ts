// Sends commits in call order if they share a target: a stream, a key or a run. Other commits run in parallel.

import { EdriError, hasCode, NoToken, OutcomeUnknown } from "./errors.js";
import type { Message } from "./wire.js";

export class Order {
  /** The last commit of each target. Its result is true if an outage has ended the commit. */
  readonly #last = new Map<string, Promise<boolean>>();

  /** Calls send after the earlier commits to the targets have ended. */
  run<T>(targets: string[], send: () => Promise<T>): Promise<T> {
    const earlier = targets.flatMap((target) => this.#last.get(target) ?? []);
    const result = earlier.length === 0 ? send() : sendAfter(earlier, send);
    const ended = result.then(() => false, isOutage);
    for (const target of targets) this.#last.set(target, ended);
    return result;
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

async function sendAfter<T>(earlier: Promise<boolean>[], send: () => Promise<T>): Promise<T> {
  // Without this check, each waiting commit would add its own timeout during an outage.
  if ((await Promise.all(earlier)).includes(true)) {
    throw new EdriError("unavailable", "not sent, because an earlier write to the same stream, key or run got no answer");
  }
  return send();
}

function isOutage(error: unknown): boolean {
  return error instanceof OutcomeUnknown || error instanceof NoToken || hasCode(error, "unavailable");
}
