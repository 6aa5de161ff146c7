// Combines the options of a step with the options of one of its calls.

import { doubt } from "../checks/mistakes-stored.js";
import { withoutUndefined } from "../checks/rules.js";
import type { Judge } from "../warnings/judge.js";
import type { Removable, RetryPolicy, StepOptions, StepOverrides } from "../types/step-options.js";
import type { Step } from "./step-definitions.js";

/** Returns the options with which a call runs a step. */
export function overridden({ name, options: own }: Step, given: StepOverrides, judge: Judge): StepOptions {
  const { retry, queueTimeout, slotTimeout = queueTimeout, ...others } = given;
  const base = { ...own, queueTimeout: undefined, slotTimeout: own.slotTimeout ?? own.queueTimeout };
  if (given.queue === null) base.key = undefined;
  const all = changed<StepOptions>(base, { ...others, slotTimeout });
  if (retry === undefined) return all;
  if (own.retry?.attempts === 1 && retry?.attempts === undefined) {
    doubt(judge, `step ${name} runs at most once, so retry in a call must set attempts: pass 1, a higher limit, or Infinity`);
    // A replay compares whether a step runs at most once. This is the policy with which such a call was recorded.
    return { ...all, retry: retry ? changed<RetryPolicy>({}, retry) : own.retry };
  }
  return { ...all, retry: retry ? changed(own.retry ?? {}, retry) : undefined };
}

/** Returns a call's own policy if it has inherited a limit. The host needs it to replay the calls of 0.7.0. */
export function namedPolicy({ retry: merged }: StepOptions, { retry }: StepOverrides): RetryPolicy | undefined {
  const named = retry ? changed<RetryPolicy>({}, retry) : undefined;
  return named && (named.attempts !== merged?.attempts || named.pause !== merged?.pause) ? named : undefined;
}

function changed<T extends object>(own: T, given: Removable<T>): T {
  const entries = Object.entries({ ...own, ...withoutUndefined(given) });
  return Object.fromEntries(entries.filter(([, value]) => value !== null && value !== undefined)) as T;
}
