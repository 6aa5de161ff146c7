// Starts thread.ts. Both files stay at the top of the package, because a bundled program finds the thread by its path.

import { Worker } from "node:worker_threads";

export function startThread(shared: Int32Array): Worker {
  try {
    // Some bundlers recognize exactly this expression. The program's loaders and inspector flags are not for this thread.
    return new Worker(new URL("./thread.js", import.meta.url), { workerData: shared, execArgv: [], env: {} });
  } catch (error) {
    throw missingThread(error);
  }
}

/** Explains why the thread of thread.ts could not be loaded. */
export function missingThread(cause: unknown): Error {
  const advice = "if the program is bundled, mark the package edri as external (in Next.js, list it in serverExternalPackages)";
  return new Error(`edri: the worker cannot load its file thread.js: ${advice}`, { cause });
}
