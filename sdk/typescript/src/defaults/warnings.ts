// The function that warns programmers. warning-codes.ts comes from the catalogue, and says which codes are mistakes.

import { env } from "node:process";
import { deepTypeError, placeOf, unguarded } from "../runtime/guards.js";
import { hasDefaults, type Judge } from "./judge.js";
import { errorFrom, type WarningCode } from "./warning-codes.js";

interface WarnOptions {
  /** EDRI_STRICT_VALUES=1 refuses this mistake too. */
  strict?: boolean;
  /** The mistake is not logged if the defaults allow it. */
  quiet?: boolean;
  /** The process logs only the first warning with this key. */
  once?: string;
  /** The log line begins with the program's file and line. */
  withPlace?: boolean;
  /** Replaces the message in the log line. The logger's second argument still has the message. */
  headline?: string;
  /** The logger's second argument, instead of an error with the message. */
  detail?: unknown;
}

const maxWarned = 2000;
const warned = new Set<string>();

/** The codes that any client or worker silences. They apply to definitions and values that belong to neither. */
export const silencedInProcess = new Set<string>();

/** Logs a warning with its code, or has the judge refuse a mistake that is an error. */
export function warn(judge: Judge, code: WarningCode, message: string, options: WarnOptions = {}): void {
  const { strict, quiet, once, withPlace, headline = message, detail } = options;
  if (isError(judge, code, strict)) return judge.refuse(withCode(message, code));
  if (errorFrom[code]) judge.mistakes?.push(withCode(placed(message, deepTypeError(message)), code));
  if (quiet || (judge.silence ? judge.silence.includes(code) : silencedInProcess.has(code))) return;
  if (once !== undefined) {
    if (warned.has(once) || warned.size >= maxWarned) return;
    warned.add(once);
  }
  unguarded(() => {
    const error = once || withPlace ? deepTypeError(message) : new Error(message);
    judge.warn(`edri: ${withCode(withPlace ? placed(headline, error) : headline, code)}`, detail ?? error);
  });
}

/** Warns once of each message, with the program's line. */
export function warnOnce(judge: Judge, code: WarningCode, message: string, options?: WarnOptions): void {
  warn(judge, code, message, { once: message, withPlace: true, ...options });
}

export function isError(judge: Judge, code: WarningCode, strict = false): boolean {
  const version = errorFrom[code];
  return (version !== undefined && hasDefaults(judge, version)) || (strict && env.EDRI_STRICT_VALUES === "1");
}

/** A refusal may pass through several judges. It keeps its first code. */
function withCode(message: string, code: WarningCode): string {
  return Object.keys(errorFrom).some((mistake) => message.endsWith(` [${mistake}]`)) ? message : `${message} [${code}]`;
}

function placed(message: string, error: Error): string {
  const place = placeOf(error, "");
  return place ? `${place}: ${message}` : message;
}
