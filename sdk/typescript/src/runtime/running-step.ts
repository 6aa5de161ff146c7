// Tells a step's code from workflow code that has left its turn. Only the step can take an error.

import hooks from "node:async_hooks";

interface RunningStep {
  name: string;
  /** Its timers and promises can outlive an attempt. */
  attempt: { readonly ended?: number };
}

/** The step whose function has started the code that runs now. */
export const runningStep = new hooks.AsyncLocalStorage<RunningStep | undefined>();
