// Applies rules to the parameters of methods. client/signatures.ts and workflows/signatures.ts have the rules.

import type { Judge } from "../warnings/judge.js";
import { lenient } from "./mistakes-stored.js";
import * as is from "./rules.js";
import { type Fields, optional, type Rule } from "./rules.js";

/** The rule of each parameter of a method, in their order. */
export type Signature = Record<string, Rule>;
type Method = (...args: unknown[]) => unknown;
type MethodName<T> = { [Name in keyof T]: T[Name] extends (...args: never[]) => unknown ? Name : never }[keyof T];

/**
 * Makes methods convert their arguments first. Those in `throws` throw a refusal, and the others reject with it.
 * The compiler asks for a signature for each public method, and for no other name.
 */
export function checkMethods<T extends Record<Name, unknown>, Name extends string>(
  prototype: T,
  signatures: Record<Name, Signature> & NoInfer<Record<MethodName<T>, Signature>>,
  judgeOf: (self: T) => Judge,
  throws: readonly string[] = Object.keys(signatures),
): void {
  const methods = prototype as Record<string, Method>;
  for (const [call, signature] of Object.entries<Signature>(signatures)) {
    const method = methods[call];
    const rules = Object.values(signature);
    const names = Object.keys(signature).map((name) => `${name} of ${call}`);
    if (rules.length === 0) continue;
    methods[call] = function (this: T, ...args: unknown[]) {
      const judge = judgeOf(this);
      const last = args.length - 1; // an earlier undefined may only hold its place
      try {
        is.checkWritten(rules[last], args[last], names[last], judge);
        for (let i = 0; i < rules.length; i++) args[i] = rules[i](args[i], names[i], judge);
      } catch (error) {
        if (throws.includes(call)) throw error;
        return Promise.reject(error);
      }
      return method.apply(this, args);
    };
  }
}

/** If a replay or an older run lets a value pass that is no object, that value sets no option. */
export function options<T = Signature>(fields: NoInfer<Fields<T>>): Rule {
  const given = lenient(is.shape<T>(fields), (value) => !is.isObject(value));
  return optional((...args) => {
    const taken = given(...args);
    return Object(taken) === taken ? taken : {};
  });
}
