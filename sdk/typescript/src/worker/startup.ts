// The calls that a worker makes before it takes work, and after a restore.

import { setTimeout as sleep } from "node:timers/promises";
import { describe, hasCode, NoToken, OutcomeUnknown } from "../errors.js";
import type { Settings } from "../connection/client-settings.js";
import { NodeTooOld } from "../connection/node-version.js";
import type { Message } from "../wire.js";

const retryMs = 1000;

/** Waits for a node that is new enough, and then sets the code's limits of the queues. */
export async function startUp({ transport, sessions }: Settings, queues: Map<string, Message>, stop: AbortSignal): Promise<void> {
  let lastReason = "";
  while (!stop.aborted) {
    try {
      await transport.checkVersion(stop);
      for (const [name, limits] of queues) {
        await sessions.commit([{ declareQueue: { name, limits } }]).catch((error: unknown) => {
          if (!hasCode(error, "denied")) throw error;
        });
      }
      return;
    } catch (error) {
      if (stop.aborted) return;
      if (!mayPass(error)) throw error;
      const reason = describe(error);
      if (reason !== lastReason) transport.warn(`edri: the worker waits for its cluster: ${reason}`, error);
      lastReason = reason;
    }
    await sleep(retryMs, undefined, { signal: stop }).catch(() => {});
  }
}

function mayPass(error: unknown): boolean {
  return [NodeTooOld, NoToken, OutcomeUnknown].some((type) => error instanceof type) || hasCode(error, "unavailable", "no_space");
}
