// The errors that workflow code gets for failed work: declared classes and timeouts. Each is a Failure too.
//
// A step records a declared error with its classes and fields in the failure's details. So the history decides
// what a replay catches, and a later declaration does not change a recorded failure.

import { isDeepStrictEqual } from "node:util";
import type { Copy } from "./copy.js";
import { doubt } from "../checks/mistakes-stored.js";
import { isPlaying } from "../runtime/guards.js";
import { Failure } from "../errors.js";
import { decodeFailure, encodeFailure, recorded, timedOut } from "../operations/failures.js";
import { fromJSON, toJSON } from "../values/exact-json.js";
import type { ErrorClass } from "../types/step-options.js";
import type { Message } from "../wire.js";

const maxFieldLength = 64 << 10;
const declaredKey = "edri.declared";
/** Code that prints or inspects any error reads these fields, so they may be missing. */
const readByLoggers = ["cause", "errors", "message", "stack"];

// By the host's message.
const options = new Map([
  ["start_to_close", "timeout"],
  ["schedule_to_close", "totalTimeout"],
  ["schedule_to_start", "slotTimeout"],
  ["heartbeat", "heartbeat"],
  ["request", "timeout"],
  ["the run took longer than it may", "timeout"],
]);

/** A wait took too long. Every Failure of the type "edri.timeout" is an instance. */
export class TimeoutError extends Failure {
  override name = "TimeoutError";
  /** For a step, a child or a request: the option that set the limit, such as "totalTimeout". */
  option?: string;

  static override [Symbol.hasInstance](value: unknown): boolean {
    return value instanceof Failure && value.type === timedOut;
  }
}

/** Throws if the classes cannot travel. */
export function checkClasses(classes: readonly ErrorClass[] = []): void {
  if (!Array.isArray(classes) || classes.some((c) => !(c?.prototype instanceof Error) || c === Failure))
    throw new TypeError("throws must be a list of specific error classes");
  if (new Set(classes.map(({ name }) => name)).size < new Set(classes).size)
    throw new TypeError("throws has two classes with one name, which a history cannot tell apart");
}

/** Returns the final failure that records a declared error. Any other error is returned as it is. */
export function asFailure(error: unknown, classes: readonly ErrorClass[]): unknown {
  if (!(error instanceof Error) || !classes.some((c) => error instanceof c)) return error;
  const names: string[] = [];
  for (let c = error.constructor; c?.name && c !== Error; c = Object.getPrototypeOf(c)) names.push(c.name);
  const fields: Message = { name: error.name };
  const lost: string[] = [];
  const known = error instanceof Failure ? ["type", "details", "final"] : [];
  for (const [name, value] of Object.entries(error)) {
    if (value === undefined || known.includes(name)) continue;
    if (comesBack(value)) fields[name] = value;
    else if (!readByLoggers.includes(name)) lost.push(name);
  }
  const { type, message, details } = encodeFailure(error);
  const declared = { classes: names, fields, details, lost: lost.length > 0 ? lost : undefined };
  return new Failure(type === "Error" ? names[0] : type, message, { details: { [declaredKey]: declared }, final: true });
}

function comesBack(value: unknown): boolean {
  try {
    const text = toJSON(value);
    return text.length <= maxFieldLength && isDeepStrictEqual(fromJSON(text), value);
  } catch {
    return false;
  }
}

/** Returns the error that the code gets for a failed command. In an older history a timeout has no other name. */
export function errorOf(copy: Copy, command: Message, error: Message, classes: readonly ErrorClass[] = []): Failure {
  const { type, message, details } = error;
  const declared = details?.[declaredKey];
  if (declared?.classes) return rebuild(copy, { ...error, details: declared.details }, declared, classes);
  const option = options.get(details?.timeout ?? message);
  if (type !== timedOut || !copy.adopts("edri.timeouts")) return decodeFailure(error);
  const own = options.has(message); // else it has happened inside a child
  const text = own ? `${command.op} ${command.name} exceeded its option ${option}` : message;
  return Object.assign(new TimeoutError(type, text, { details }), { option });
}

/** Calls no code of the class, since its constructor may take anything. */
function rebuild(copy: Copy, error: Message, declared: Message, classes: readonly ErrorClass[]): Failure {
  const failure = decodeFailure(error);
  const [nearest] = declared.classes.flatMap((name: string) => classes.filter((c) => c.name === name));
  if (!nearest) return failure;
  recorded.set(failure, decodeFailure(error));
  Object.defineProperties(failure, Object.getOwnPropertyDescriptors(declared.fields ?? {}));
  for (const name of declared.lost ?? []) Object.defineProperty(failure, name, lostField(copy, nearest.name, name));
  return Object.setPrototypeOf(failure, nearest.prototype);
}

/** Pauses the run if its code reads a field that the history could not store. Most code never reads such a field. */
function lostField(copy: Copy, className: string, name: string): PropertyDescriptor {
  const remedy = "store plain JSON of at most 64 KiB in that field and reset the run, or do not read the field";
  return {
    configurable: true,
    get() {
      if (isPlaying(copy)) doubt(copy.judge, `the step's error ${className} has lost its field ${name}: ${remedy}`);
      return undefined;
    },
    set(value: unknown) {
      Object.defineProperty(this, name, { value, writable: true, enumerable: true });
    },
  };
}
