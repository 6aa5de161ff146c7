// Remembers the mistakes in definitions. A program makes its steps, queues and handlers before it declares its defaults.

import { hasDefaults, type Judge, throwing } from "./judge.js";

const remembered = new WeakMap<object, string[]>();

/** Returns a judge for the arguments of one definition. */
export function collecting(judge: Judge = throwing): Judge {
  return { ...judge, mistakes: [] };
}

/** Links a definition to the mistakes that its judge has collected. */
export function remember<T extends object>(judge: Judge, definition: T): T {
  if (judge.mistakes?.length) remembered.set(definition, judge.mistakes);
  return definition;
}

/** Refuses a definition with a mistake if the judge's defaults do. A definition that contains it inherits the mistake. */
export function checkDefinition(judge: Judge, value: unknown): void {
  const mistakes = remembered.get(value as object);
  if (!mistakes) return;
  if (hasDefaults(judge, "0.7")) judge.refuse(mistakes[0]);
  else judge.mistakes?.push(...mistakes);
}
