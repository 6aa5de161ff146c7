// Values that JSON holds, but gives back as another type. Types do not exist at run time, so nothing restores them.

import { ExactNumber, fromJSON } from "./json.js";

/** The type in which a value arrives without a schema. A Date becomes a string. */
export type Json<T> = unknown extends T
  ? T
  : T extends string | number | boolean | Uint8Array | ExactNumber
    ? T
    : T extends { toJSON(): infer Written }
      ? Written
      : T extends (infer Item)[]
        ? Item[] extends T
          ? Json<Item>[]
          : { [K in keyof T]: Json<T[K]> }
        : T extends object
          ? { [K in keyof T]: Json<T[K]> }
          : T;

interface Target {
  name: string;
  options?: { input?: unknown };
}

/** Returns the path of a part that would arrive changed, with the remedy, or "". toJSON refuses other faults. */
function findChange(value: unknown, parents: object[] = []): string {
  if (typeof value === "bigint" && typeof fromJSON(String(value)) !== "bigint") {
    return ": this bigint would arrive as a number: send String(x) or Number(x)";
  }
  if (typeof value !== "object" || value === null || value instanceof ExactNumber || parents.includes(value)) return "";
  if (value instanceof Date) return ": a Date would arrive as a string: send toISOString() or getTime()";
  if (!Array.isArray(value)) {
    if (Object.prototype.toString.call(value) === "[object Object]" ? hasMethods(value) : hasToJSON(value)) {
      return `: a ${value.constructor.name} would arrive without its methods: send its data as a plain value`;
    }
    if (ArrayBuffer.isView(value)) return "";
  }
  parents.push(value);
  for (const key of Array.isArray(value) ? value.keys() : Object.keys(value)) {
    const change = findChange((value as Record<string, unknown>)[key], parents);
    if (change) return `/${key}${change}`;
  }
  parents.pop();
  return "";
}

/** Returns the message that refuses a value, or "" if it arrives as it is. `what` names the value. */
export function refusal(value: unknown, what: string): string {
  const change = findChange(value);
  return change && what + (change.startsWith("/") ? ": " : "") + change;
}

/** Throws TypeError for an input that would change. A schema may restore it, and a name does not tell. */
export function checkInput(workflow: string | Target, input: unknown): void {
  const message = takesAsIs(workflow) && refusal(input, `input of workflow ${workflow.name}`);
  if (message) throw new TypeError(message);
}

/** Reports whether a workflow is known to have no schema for its input. */
export function takesAsIs(workflow: string | Target): workflow is Required<Target> {
  return typeof workflow !== "string" && workflow.options !== undefined && !workflow.options.input;
}

function hasToJSON(value: object): boolean {
  return "toJSON" in value && typeof value.toJSON === "function";
}

/** Getters count too. The last prototype is Object's, of any realm. */
function hasMethods(value: object): boolean {
  let prototype = Reflect.getPrototypeOf(value);
  while (prototype && Reflect.getPrototypeOf(prototype)) {
    if (Reflect.ownKeys(prototype).some((key) => key !== "constructor")) return true;
    prototype = Reflect.getPrototypeOf(prototype);
  }
  return hasToJSON(value);
}
