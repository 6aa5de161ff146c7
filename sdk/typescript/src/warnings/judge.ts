// The settings that decide about a wrong value: how it is refused, the silenced codes and the logger.
//
// Each client has a judge, which its worker shares. Workflow code and steps have a judge for their run.

import { deepTypeError, playsOlderRun } from "../runtime/guards.js";
import { unsendable } from "./refusals.js";

export interface Judge {
  silence?: readonly string[];
  /** A value that would lose data causes only a warning. This is set only for a run with older rules. */
  toleratesLoss?: boolean;
  /** See mistakes-stored.ts. This is set only for the workflow code of a run with older rules. */
  readonly toleratesMistakes?: boolean;
  /** If it returns, as in a replay, the value is used as it is. */
  refuse(message: string): void;
  warn(message: string, error: unknown): void;
}

/** Returns a value in the form that a call needs, or has the judge refuse it. See rules.ts. */
export type Rule = (value: unknown, name: string, judge: Judge) => unknown;

/** The judge outside a workflow, and of definitions. Workflow code may make a definition too, such as a queue. */
export const throwing: Judge = {
  get toleratesMistakes() {
    return playsOlderRun();
  },
  refuse(message) {
    throw unsendable(deepTypeError(message));
  },
  warn: (message) => console.warn(message),
};

/** Returns a judge with the same settings that throws its refusals, and warns on the console. */
export function onConsole(judge: Judge): Judge {
  return { ...judge, ...throwing };
}
