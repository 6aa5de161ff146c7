// Rules for the arguments of public calls. Types do not exist at run time, and a run's input may hold anything.
//
// A rule returns a value in its declared type, or tells a judge why it cannot. A value that has that type stays the
// same, so ids and digests do not change. options.ts and each signatures.ts say which rule applies where.

import { type Duration, milliseconds } from "../values/duration.js";
import { ExactNumber } from "../values/exact-json.js";
import { type Judge, onConsole, type Rule, throwing } from "../warnings/judge.js";
import { doubt, lenient } from "./mistakes-stored.js";

export type { Rule };

/** A rule for each option of a type, so that the compiler asks for the rule of a new option. */
export type Fields<T> = Record<T extends unknown ? keyof T : never, Rule>;

type Members = Record<string, unknown>;

/** Makes a rule of a function that returns undefined for a value that it cannot convert. */
export function rule(remedy: string, convert: (value: unknown) => unknown): Rule {
  return (value, name, judge) => {
    const converted = convert(value);
    if (converted !== undefined) return converted;
    judge.refuse(`${name} is ${show(value)}: pass ${remedy}`);
    return value;
  };
}

export function suchThat(remedy: string, holds: (value: unknown) => unknown): Rule {
  return rule(remedy, (value) => (holds(value) ? value : undefined));
}

export function has(value: unknown, member: string): boolean {
  return (value as Members | null | undefined)?.[member] !== undefined;
}

export const having = (member: string, remedy: string) => suchThat(remedy, (value) => has(value, member));

/** A larger number may have lost digits. A Date, a URL or an id of a database counts by its JSON. */
export function asText(value: unknown): string | undefined {
  if (typeof value === "string") return value;
  if (typeof value === "bigint" || Number.isSafeInteger(value) || value instanceof String) return String(value);
  const json = has(value, "toJSON") ? (value as { toJSON(): unknown }).toJSON() : undefined;
  return typeof json === "string" ? json : undefined;
}

export function asNumber(value: unknown): number | undefined {
  if (typeof value === "number") return Number.isNaN(value) ? undefined : value;
  const isDigits = typeof value === "string" && value.trim() !== "" && Number.isFinite(Number(value));
  return isDigits || typeof value === "bigint" || value instanceof Number ? Number(value) : undefined;
}

export function asInteger(value: unknown): number | undefined {
  return Number.isSafeInteger(asNumber(value)) ? asNumber(value) : undefined;
}

/** A Date reaches a workflow as a string. Without a zone, its meaning would depend on the machine. */
export function asTime(value: unknown): Date | undefined {
  if (value instanceof Date) return Number.isNaN(value.getTime()) ? undefined : value;
  const written = asText(value) ?? "";
  return /^\d{4}-\d\d-\d\dT[\d:.]+(Z|[+-]\d\d:\d\d)$/.test(written) ? asTime(new Date(written)) : undefined;
}

export function asDuration(value: unknown): Duration | undefined {
  if (typeof value !== "string") return Number.isFinite(asNumber(value)) ? asNumber(value) : undefined;
  return Number.isFinite(Number(/^(.+?)(ms|s|m|h|d)$/.exec(value)?.[1])) ? (value as Duration) : undefined;
}

/** Returns the string that the cluster compares with an event's value. */
export function asCompared(value: unknown): string | undefined {
  const isFraction = typeof value === "number" && /^-?\d+\.\d+$/.test(String(value));
  return isFraction || typeof value === "boolean" || value instanceof ExactNumber ? String(value) : asText(value);
}

// Workflow code must not read the clock for a check, because its history records that.
const loadedAtMs = Date.now();
const yearMs = 365 * 24 * 3_600_000;

/** Refuses a duration whose number is a time within five years of today. */
export function noTimestamp(given: Rule): Rule {
  return (value, name, judge) => {
    if (Math.abs((asNumber(value) ?? 0) - loadedAtMs) < 5 * yearMs)
      doubt(judge, `${name} is a timestamp, which as a duration lasts decades: pass the difference to now, or days as in "20000d"`);
    return given(value, name, judge);
  };
}

export const anything: Rule = (value) => value;
export const text = rule("a string", asText);
export const number = rule("a number", asNumber);
export const integer = rule("an integer", asInteger);
export const time = rule("a Date", asTime);
export const duration = noTimestamp(rule('a duration: milliseconds, or ms, s, m, h or d as in "10s"', asDuration));
export const ms = noTimestamp(rule("milliseconds as a number", (value) => asNumber(value) ?? milliseconds(asDuration(value))));
export const callback = suchThat("a function, without calling it", (value) => typeof value === "function");
const boolean = rule("true or false", (value) => {
  if (value === true || value === 1 || value === "true" || value === "1") return true;
  return value === false || value === 0 || value === "false" || value === "0" ? false : undefined;
});
export const flag = lenient(boolean);

export function choice(...words: string[]): Rule {
  return rule(`one of "${words.join('", "')}"`, (value) => {
    const usual = asText(value)?.toLowerCase().replace("-", "_");
    return words.find((word) => word.toLowerCase() === usual);
  });
}

/** Takes null for undefined. */
export function optional(given: Rule): Rule {
  const present = lenient(given, (value) => !value || value === Infinity);
  return (value, name, judge) => (value === undefined || value === null ? undefined : present(value, name, judge));
}

/** Is optional for an option in which null has a meaning, or is a part of a digest. */
export function nullable(given: Rule): Rule {
  const other = optional(given);
  return (value, name, judge) => (value === null ? null : other(value, name, judge));
}

const conditions = new WeakSet<Rule>();

/** Is optional for a member without which a call selects or changes more. If it is written, it must have a value. */
export function condition(given: Rule): Rule {
  const made = nullable(given);
  conditions.add(made);
  return made;
}

/** Is for a value that the program has written, and not left out. */
export function checkWritten(given: Rule, value: unknown, name: string, judge: Judge): void {
  if ((value === undefined || value === null) && conditions.has(given))
    doubt(judge, `${name} is ${value}: that sets no condition, so pass a value or leave it out`);
}

/** Refuses an empty string, list or record, which would select everything. */
export function nonEmpty(given: Rule): Rule {
  return (value, name, judge) => {
    const taken = given(value, name, judge);
    const isEmpty = taken === "" || ((Array.isArray(taken) || isObject(taken)) && Object.keys(taken).length === 0);
    if (isEmpty) refuseEmpty(judge, name);
    return taken;
  };
}

export function refuseEmpty(judge: Judge, name: string): void {
  doubt(judge, `${name} is empty: that sets no condition, so pass a value or leave it out`);
}

/** A single item stands for a list of one. */
export function listOf(item: Rule): Rule {
  return (value, name, judge) => {
    const isList = typeof value === "object" && value && Symbol.iterator in value && !ArrayBuffer.isView(value);
    if (isList) return Array.from(value as Iterable<unknown>, (each) => item(each, `an item of ${name}`, judge));
    const single = item(value, name, judge);
    return single || single === 0 || single === "" ? [single] : value;
  };
}

/** special has the rules of single names. */
export function recordOf(item: Rule, special = new Map<string, Rule>()): Rule {
  return (value, name, judge) => {
    if (!isObject(value)) return object(value, name, judge);
    let taken = value;
    for (const key of Object.keys(value)) {
      const converted = (special.get(key) ?? item)(value[key], `${key} in ${name}`, judge);
      if (converted !== value[key]) taken = { ...taken, [key]: converted };
    }
    return taken;
  };
}

/** Takes an object with these members, and perhaps others. */
export function including(fields: Record<string, Rule>): Rule {
  const keys = Object.keys(fields);
  return (value, name, judge) => {
    if (!isObject(value)) return object(value, name, judge);
    let taken = value;
    for (const key of keys) {
      const given = value[key];
      const title = `${key} in ${name}`;
      if (key in value) checkWritten(fields[key], given, title, judge);
      const converted = fields[key](given, title, judge);
      if (Object.is(converted, given)) continue;
      if (taken === value) taken = { ...value, ...only(fields, value) }; // a spread leaves out getters of a class
      taken[key] = converted;
    }
    return taken;
  };
}

/** Is including for options. An unknown option would have no effect. */
export function shape<T = Members>(fields: NoInfer<Fields<T>>): Rule {
  const known = including(fields);
  return (value, name, judge) => {
    // An attempt or a delivery is passed only for its signal.
    for (const key of isObject(value) && !("effectId" in value) ? Object.keys(value) : []) {
      if (!(key in fields) && has(value, key))
        doubt(judge, `${key} in ${name} is unknown, and has no effect: pass only ${Object.keys(fields).join(", ")}`);
    }
    return known(value, name, judge);
  };
}

/** Leaves out undefined members, which would erase the defaults in a spread. */
export function withoutUndefined<T extends object>(options: T): Partial<T> {
  return Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined)) as Partial<T>;
}

/** Returns the options that have one of these rules and a value. */
export function only<T extends object>(fields: Record<string, Rule>, options: T): Partial<T> {
  const given = Object.keys(fields).filter((key) => has(options, key));
  return Object.fromEntries(given.map((key) => [key, (options as Members)[key]])) as Partial<T>;
}

/** Applies a rule outside a workflow. */
export function checked<T>(given: Rule, value: T, name: string, judge: Judge = throwing): T {
  return given(value, name, onConsole(judge)) as T;
}

const object = suchThat("a plain object", isObject);

/** An AbortController or a Request may stand for options, since it has a signal. */
export function isObject(value: unknown): value is Members {
  return kindOf(value) === "Object" || kindOf(value) === "Module" || has(value, "signal");
}

function kindOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice("[object ".length, -1);
}

/** It shows only simple values, since others may hold a secret. */
function show(value: unknown): string {
  if (typeof value === "string") return JSON.stringify(value.slice(0, 60));
  if (value instanceof Date && Number.isNaN(value.getTime())) return "an invalid Date";
  return Object(value) === value ? `of the type ${kindOf(value)}` : String(value);
}
