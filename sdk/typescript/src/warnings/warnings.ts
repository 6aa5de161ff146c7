// The function that warns programmers. warning-codes.ts comes from the catalogue.

import { deepTypeError, placeOf, unguarded } from "../runtime/guards.js";
import type { Judge } from "./judge.js";
import type { WarningCode } from "./warning-codes.js";

interface WarnOptions {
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

/** Logs a warning with its code. */
export function warn(judge: Judge, code: WarningCode, message: string, options: WarnOptions = {}): void {
  const { once, withPlace, headline = message, detail } = options;
  if (judge.silence?.includes(code)) return;
  if (once !== undefined) {
    if (warned.has(once) || warned.size >= maxWarned) return;
    warned.add(once);
  }
  unguarded(() => {
    const error = once || withPlace ? deepTypeError(message) : new Error(message);
    judge.warn(`edri: ${withPlace ? placed(headline, error) : headline} [${code}]`, detail ?? error);
  });
}

/** Warns once of each message, with the program's line. */
export function warnOnce(judge: Judge, code: WarningCode, message: string): void {
  warn(judge, code, message, { once: message, withPlace: true });
}

function placed(message: string, error: Error): string {
  const place = placeOf(error, "");
  return place ? `${place}: ${message}` : message;
}
