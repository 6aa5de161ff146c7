// Tells a step's code from workflow code that has left its turn. Only the step can take an error.

import hooks from "node:async_hooks";

/** The name of the step whose function has started the code that runs now. */
export const runningStep = new hooks.AsyncLocalStorage<string>();
