// Values that JSON holds, but gives back as another type. Types do not exist at run time, so nothing restores them.

import { env } from "node:process";
import { deepTypeError, placeOf, unguarded } from "./guards.js";
import { ExactNumber, fromJSON, toJSON } from "./json.js";
import { unsendable } from "./unsendable.js";

interface Target {
  name: string;
  options?: { input?: unknown };
}

export type Warn = (message: string, error: unknown) => void;

/** Says why an object or a bigint would not arrive as it is, with the remedy, or returns "". */
type Fault = (value: object | bigint) => string;

// For an older target, TypeScript and esbuild replace the # with a call.
const usesPrivateField = /this\.#|__classPrivateFieldGet|__privateGet/;

const maxWarnings = 1000;
const warned = new Set<string>();

/** The value arrives in its JSON form, which a reader may expect. */
const changes: Fault = (value) => {
  if (typeof value === "bigint") {
    const stays = typeof fromJSON(String(value)) === "bigint";
    return stays ? "" : "this bigint would arrive as a number: send String(x) or Number(x)";
  }
  if (value instanceof Date) return "a Date would arrive as a string: send toISOString() or getTime()";
  if (!hasMethods(value) && !hasToJSON(value)) return "";
  return `a ${value.constructor?.name} would arrive without its methods: send its data as a plain value`;
};

/** None of the value's data arrives, as with private fields. */
const vanishes: Fault = (value) => {
  const isEmpty = typeof value === "object" && !hasToJSON(value) && Object.keys(value).length === 0;
  if (!isEmpty || !hasMethods(value)) return "";
  return `a ${value.constructor?.name} would arrive as {}, without its private fields: send its data as a plain value`;
};

/** The value's class has private fields, or none of its data is public. */
const hidesFields: Fault = (value) => {
  if (typeof value !== "object" || hasToJSON(value) || !hasMethods(value)) return "";
  for (let type = value.constructor; typeof type === "function"; type = Object.getPrototypeOf(type)) {
    if (usesPrivateField.test(Function.prototype.toString.call(type)))
      return `a ${value.constructor.name} is stored without its private fields: give it a method toJSON, or send a plain value`;
  }
  return vanishes(value);
};

/** Returns the first fault with its path, or "". toJSON refuses what JSON cannot hold. */
function find(fault: Fault, value: unknown, parents: object[] = []): string {
  if (typeof value !== "bigint" && typeof value !== "object") return "";
  if (value === null || value instanceof ExactNumber || ArrayBuffer.isView(value)) return "";
  const own = Array.isArray(value) ? "" : fault(value);
  if (own) return `: ${own}`;
  if (typeof value === "bigint" || hasToJSON(value) || parents.includes(value)) return "";
  parents.push(value);
  for (const key of Array.isArray(value) ? value.keys() : Object.keys(value)) {
    const found = find(fault, (value as Record<string, unknown>)[key], parents);
    if (found) return `/${key}${found}`;
  }
  parents.pop();
  return "";
}

/** Returns the message that refuses a changed value in the strict mode. Otherwise it warns once, and returns "". */
export function refusal(value: unknown, what: string, warn: Warn = (message) => console.warn(message)): string {
  const change = find(changes, value);
  if (!change) return "";
  const describe = (found: string) => what + (found.startsWith("/") ? ": " : "") + found;
  if (env.EDRI_STRICT_VALUES === "1") return describe(change);
  const loss = find(vanishes, value);
  const key = loss ? `${what} vanishes` : what; // the warning of a Date must not hide a later loss
  if (!warned.has(key) && warned.size < maxWarnings) {
    warned.add(key);
    const message = describe(loss || change);
    unguarded(() => warn(`edri: ${message}`, new TypeError(message)));
  }
  return "";
}

/** Logs a message once, with the program's line. */
export function warnOnce(message: string, warn: Warn = (text) => console.warn(text)): void {
  if (warned.has(message) || warned.size >= maxWarnings) return;
  warned.add(message);
  unguarded(() => {
    const error = deepTypeError(message);
    const place = placeOf(error, "");
    warn(`edri: ${place && place + ": "}${message}`, error);
  });
}

/** Encodes the data of an event, response or key. Lost private fields only cause a warning, since they may be caches. */
export function encodeStored(value: unknown): string {
  const json = toJSON(value);
  const found = find(hidesFields, value);
  if (found) warnOnce(found.slice(found.indexOf(": ") + 2)); // without the path, which may differ in each value
  return json;
}

/** Throws the refusal of a value as a TypeError. */
export function checkSent(value: unknown, what: string): void {
  const message = refusal(value, what);
  if (message) throw unsendable(new TypeError(message));
}

/** A schema may restore a start's input, and a workflow's name does not tell. */
export function checkStart(workflow: string | Target, input: unknown, signal?: { name: string; input?: unknown }): void {
  if (takesAsIs(workflow)) checkSent(input, `input of workflow ${workflow.name}`);
  if (signal) checkSent(signal.input, `input of signal ${signal.name}`);
}

/** Reports whether a workflow is known to have no schema for its input. */
export function takesAsIs(workflow: string | Target): workflow is Required<Target> {
  return typeof workflow !== "string" && workflow.options !== undefined && !workflow.options.input;
}

export function hasToJSON(value: object): boolean {
  return "toJSON" in value && typeof value.toJSON === "function";
}

/** Getters count too. The last prototype is Object's, of any realm. */
function hasMethods(value: object): boolean {
  if (Object.prototype.toString.call(value) !== "[object Object]") return false;
  let prototype = Reflect.getPrototypeOf(value);
  while (prototype && Reflect.getPrototypeOf(prototype)) {
    if (Reflect.ownKeys(prototype).some((key) => key !== "constructor")) return true;
    prototype = Reflect.getPrototypeOf(prototype);
  }
  return false;
}
