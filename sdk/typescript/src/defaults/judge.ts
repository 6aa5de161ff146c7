// The settings that decide about a wrong value: the version of the defaults, the silenced codes and the logger.
//
// Each client has a judge, which its worker shares. Workflow code and steps have a judge with their run's defaults.

import asyncHooks from "node:async_hooks";
import { deepTypeError } from "../runtime/guards.js";
import { unsendable } from "./refusals.js";

export const newestDefaults = "0.7";
const versions = ["0.6", newestDefaults];

export interface Judge {
  /** The declared version of the defaults. */
  defaults?: string;
  silence?: readonly string[];
  /** The judge belongs to a worker's client. */
  hasWorker?: boolean;
  /** If it returns, as in a replay, the value is used as it is. */
  refuse(message: string): void;
  warn(message: string, error: unknown): void;
  /** Collects the mistakes of a definition, which does not know yet who will use it. */
  mistakes?: string[];
}

/** The judge outside a workflow, without a declaration. */
export const throwing: Judge = {
  refuse(message) {
    throw unsendable(deepTypeError(message));
  },
  warn: (message) => console.warn(message),
};

/** Returns a judge with the same defaults that throws its refusals, and warns on the console. */
export function onConsole(judge: Judge): Judge {
  return { ...judge, ...throwing };
}

/** Is set only in a step whose run has other defaults than its worker, because it slows every promise in older Node.js. */
const step = new asyncHooks.AsyncLocalStorage<{ worker?: string; run?: string }>();

/** Calls a step's function. The clients that share the worker's declaration follow the run's defaults there. */
export function followingRun<T>({ defaults: worker }: Judge, run: string | undefined, call: () => T): T {
  return (run ?? versions[0]) === (worker ?? versions[0]) ? call() : step.run({ worker, run }, call);
}

/** Reports whether a judge follows this version of the defaults, or a later version. */
export function hasDefaults({ defaults, hasWorker }: Judge, version: string): boolean {
  const inStep = step.getStore();
  const followsRun = inStep && defaults === inStep.worker && (hasWorker || defaults !== undefined);
  return versions.indexOf((followsRun ? inStep.run : defaults) ?? "") >= versions.indexOf(version);
}

/** Returns the version of a worker and its client. One declaration is enough. */
export function sharedDefaults(declared: string | undefined, ofClient: string | undefined): string | undefined {
  if (declared === undefined) return ofClient;
  if (!versions.includes(declared)) {
    throw new TypeError(`the defaults "${declared}" are unknown to this release of edri: declare "${newestDefaults}", or upgrade edri`);
  }
  if (ofClient !== undefined && ofClient !== declared) {
    throw new TypeError(`the worker declares the defaults "${declared}", but its client declares "${ofClient}": declare one version`);
  }
  return declared;
}
