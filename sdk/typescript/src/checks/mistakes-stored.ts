// The workflow code of a run with older rules may pass some wrong options. Such a run finishes as it has begun.

import type { Judge, Rule } from "../warnings/judge.js";

/** Refuses a value with which a call may still work. An older run uses the value as it is. */
export function doubt(judge: Judge, message: string): void {
  if (!judge.toleratesMistakes) judge.refuse(message);
}

/** Lets an older run pass the wrong values with which a call may still work. By default, these are all wrong values. */
export function lenient(given: Rule, mayWork: (value: unknown) => boolean = () => true): Rule {
  return (value, name, judge) => given(value, name, judge.toleratesMistakes && mayWork(value) ? { ...judge, refuse() {} } : judge);
}
