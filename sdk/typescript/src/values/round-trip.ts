// Values that JSON holds, but gives back as another type. Types do not exist at run time, so nothing restores them.

import { ExactNumber, fromJSON, toJSON } from "./exact-json.js";
import { type Judge, onConsole } from "../warnings/judge.js";
import { warn, warnOnce } from "../warnings/warnings.js";

interface Target {
  name: string;
  options?: { input?: unknown };
}

/** The values that the start of a run sends. */
interface Start {
  workflow: string | Target;
  input?: unknown;
  signal?: { name: string; input?: unknown };
}

/** Says why an object or a bigint would not arrive as it is, with the remedy, or returns "". */
type Fault = (value: object | bigint) => string;

// For an older target, TypeScript and esbuild replace the # with a call. A private method holds no data.
const usesPrivateField = /this\.#[\w$]+(?![\w$(])|__classPrivateFieldGet|__privateGet/;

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
  if (hasPrivateFields(value))
    return `a ${value.constructor.name} would be stored without its private fields: give it a method toJSON, or send a plain value`;
  return vanishes(value);
};

/** Reports whether the code of the value's class, or of a base class, uses private fields. */
export function hasPrivateFields(value: object): boolean {
  for (let type = value.constructor; typeof type === "function" && type !== Object; type = Object.getPrototypeOf(type)) {
    if (usesPrivateField.test(Function.prototype.toString.call(type))) return true;
  }
  return false;
}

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

/** Tells the judge of a value that would not arrive as it is. */
export function checkValue(value: unknown, what: string, judge: Judge): void {
  const change = find(changes, value);
  if (!change) return;
  const describe = (found: string) => what + (found.startsWith("/") ? ": " : "") + found;
  if (!judge.toleratesLoss) return judge.refuse(describe(change));
  const loss = find(vanishes, value);
  const once = loss ? `${what} vanishes` : what; // the warning of a Date must not hide a later loss
  warn(judge, "lossy-value", describe(loss || change), { once });
}

/** Tells the judge if the data of an event, response or key would lose private fields. */
export function checkStored(value: unknown, judge: Judge): void {
  const found = find(hidesFields, value);
  if (!found) return;
  // The message leaves out the path, which may differ in each value.
  const message = found.slice(found.indexOf(": ") + 2);
  if (judge.toleratesLoss) warnOnce(judge, "lossy-value", message);
  else judge.refuse(message);
}

/** Encodes the data of an event, response or key. */
export function encodeStored(value: unknown, judge: Judge): string {
  const json = toJSON(value);
  checkStored(value, onConsole(judge));
  return json;
}

/** Throws the refusal of a value as a TypeError. */
export function checkSent(value: unknown, what: string, judge: Judge): void {
  checkValue(value, what, onConsole(judge));
}

/** A schema may restore a start's input, and a workflow's name does not tell. */
export function checkStart({ workflow, input, signal }: Start, judge: Judge): void {
  if (takesAsIs(workflow)) checkSent(input, `input of workflow ${workflow.name}`, judge);
  if (signal) checkSent(signal.input, `input of signal ${signal.name}`, judge);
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
