// What a worker needs from its JavaScript runtime.

import process from "node:process";
import { setImmediate } from "node:timers";
import { runInThisContext } from "node:vm";

/** The process that emits unhandled rejections. Jest gives each test file a copy, which emits none. */
export const realProcess = process.env.JEST_WORKER_ID ? (runInThisContext("process") as typeof process) : process;

const isBun = "Bun" in globalThis;
export const isDeno = "Deno" in globalThis;

/** Throws if this runtime cannot run workflow code safely. */
export async function checkRuntime(): Promise<void> {
  if (isBun) {
    const reason = "it reports unhandled rejections too late, so a failed step could end the process";
    throw new Error(`edri: Bun cannot run workflows safely, because ${reason}: run the worker with Node.js`);
  }
  if (isDeno) await checkCallbackOrder();
}

/** Throws unless callbacks run in the order on which workflows/copies.ts relies. Another order would make replays differ. */
async function checkCallbackOrder(): Promise<void> {
  let order = "";
  const play = async (round: number) => {
    order += "(";
    await undefined;
    if (round < 3) process.nextTick(() => void play(round + 1));
    for (let i = 0; i < 10; i++) await undefined;
    order += ")";
  };
  const seen = await new Promise<string>((resolve) => {
    setImmediate(() => void play(1));
    setImmediate(() => resolve(order));
  });
  if (seen === "()()()") return;
  const reason = "it runs promises, process.nextTick and setImmediate in a different order than Node.js";
  throw new Error(`edri: this version of Deno cannot run workflows, because ${reason}: run the worker with Node.js`);
}
