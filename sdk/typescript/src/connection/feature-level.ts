// Checks that a cluster has the feature level that the declared defaults need.

import { setTimeout as sleep } from "node:timers/promises";
import { EdriError } from "../errors.js";
import { hasDefaults, type Judge } from "../defaults/judge.js";
import type { Tries } from "./tries.js";

const neededLevel = 7;
// A new cluster needs a moment to reach its level.
const patienceMs = 5000;
const pollMs = 100;

export class LevelTooLow extends EdriError {}

export class LevelCheck {
  #hasPassed = false;
  /** All calls share the patience, so that calls that wait for each other do not add it up. */
  #deadline?: number;

  constructor(
    private readonly judge: Judge,
    private readonly changeNode: () => void,
  ) {}

  get isDue(): boolean {
    return !this.#hasPassed && hasDefaults(this.judge, "0.7");
  }

  /** Comes before an attempt of a call, and fails as that attempt. */
  async run(tries: Tries, readStatus: () => Promise<string>): Promise<void> {
    try {
      await this.#poll(readStatus);
    } catch (error) {
      tries.inDoubt = false; // the call itself was not sent
      if (!(error instanceof SyntaxError)) throw error;
      this.changeNode();
      throw new EdriError("unavailable", "the status is not JSON");
    }
  }

  /** Polls the status until the level is reached. It changes the node each time, because one node may be behind. */
  async #poll(readStatus: () => Promise<string>): Promise<void> {
    for (;;) {
      const { featureLevel = 0, epoch } = JSON.parse(await readStatus());
      this.#hasPassed ||= featureLevel >= neededLevel;
      if (this.#hasPassed) return;
      this.changeNode();
      if (!epoch) throw new EdriError("unavailable", "the node has not joined a cluster");
      this.#deadline ??= performance.now() + patienceMs;
      if (performance.now() >= this.#deadline) {
        const problem = `the defaults ${this.judge.defaults} need feature level ${neededLevel}, and the cluster has level ${featureLevel}`;
        throw new LevelTooLow("invalid", `${problem}: finish the upgrade of all nodes, or remove the option defaults`);
      }
      await sleep(pollMs);
    }
  }
}
