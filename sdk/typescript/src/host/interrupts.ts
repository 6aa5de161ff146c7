// Ends a turn that is stuck, so that the worker's other runs and steps go on.
//
// The inspector ends the promise job that runs, and drops the waiting jobs. All of them are the stuck copy's.
// Node does not survive that outside of a promise job, or with async hooks.

import { writeSync } from "node:fs";
import process from "node:process";
import { slots } from "./thread-messages.js";

/** The value of the slot `copy` from an interrupt to the end of its turn. */
const interrupted = -1;
const arrivalMs = 500;

/** Is for the watchdog's thread. It does nothing if the copy's turn has ended. */
export async function interrupt(shared: Int32Array, copy: number, reason: string): Promise<void> {
  const session = new (await import("node:inspector")).Session();
  if (Atomics.compareExchange(shared, slots.copy, copy, interrupted) !== copy) return;
  writeSync(2, `edri: interrupting a workflow: ${reason}\n`);
  session.connectToMainThread();
  session.post("Runtime.terminateExecution", {}, () => session.disconnect());
}

/** Is for the program's thread. If the code has stopped just in time, the interrupt arrives here, and not in other code. */
export function isInterrupted(shared: Int32Array): boolean {
  if (Atomics.load(shared, slots.copy) !== interrupted) return false;
  Atomics.wait(shared, slots.copy, interrupted, arrivalMs);
  // A stream that was interrupted in a write would never write again.
  if (process.stdout.writableLength + process.stderr.writableLength > 0) endProcess("it was writing to the console");
  return true;
}

export function endProcess(reason: string): void {
  writeSync(2, `edri: ending the process, because a workflow blocks its thread: ${reason}\n`); // the console would wait
  process.kill(process.pid, "SIGKILL");
}
