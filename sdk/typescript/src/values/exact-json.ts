// JSON that never changes a value. JSON.parse rounds numbers, and JSON.stringify makes null of NaN and {} of a Map.

import { unsendable } from "../warnings/refusals.js";

/**
 * A number that was read, is no integer, and that a `number` would round. It calculates as a number.
 * String() returns all its digits, and the client writes them back.
 */
export class ExactNumber extends Number {
  constructor(readonly digits: string) {
    super(digits);
    if (!/^-?(0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?$/.test(digits)) throw new TypeError(`${digits} is no number of JSON`);
  }

  override toString(): string {
    return this.digits;
  }
}

// Only a number with 16 digits, or with a long exponent, can be rounded. Ids and seeds have such digits too,
// but a number follows a colon, a comma, a bracket or a space.
const mayRound = /(?:^|[:,[\s])-?(?:[\d.]{16}|[\d.]+[eE][+-]?\d{3})/;

/** Like JSON.parse. But a number that would change becomes a bigint or an ExactNumber. */
export function fromJSON(text: string): unknown {
  if (!mayRound.test(text)) return JSON.parse(text);
  return JSON.parse(text, (_, value: unknown, { source = "" }: { source?: string } = {}) => {
    if (typeof value !== "number" || fits(source)) return value;
    return isInteger(source) ? BigInt(source) : new ExactNumber(source);
  });
}

/** Like JSON.stringify, also for a bigint. But it throws TypeError for a value that JSON cannot hold. */
export function toJSON(value: unknown): string {
  return isPlain(value, 0) ? JSON.stringify(value) : encode(value, "", new Set());
}

/** Reports whether JSON.stringify, which is much faster than encode, keeps the value. */
function isPlain(value: unknown, depth: number): boolean {
  if (typeof value === "string" || typeof value === "boolean" || value === null) return true;
  if (typeof value === "number") return Number.isFinite(value) && !Object.is(value, -0);
  if (typeof value !== "object" || depth > 32 || "toJSON" in value) return false;
  if (Array.isArray(value)) {
    for (let i = 0; i < value.length; i++) if (!isPlain(value[i], depth + 1)) return false;
    return true;
  }
  if (Object.getPrototypeOf(value) !== Object.prototype || Symbol.toStringTag in value) return false;
  for (const name in value) {
    const item = (value as Record<string, unknown>)[name];
    if (item !== undefined && !isPlain(item, depth + 1)) return false;
  }
  return true;
}

function isInteger(digits: string): boolean {
  return /^-?\d+$/.test(digits);
}

/** Reports whether a `number` would be written back as the same number. */
function fits(digits: string): boolean {
  if (!mayRound.test(digits)) return true;
  const written = String(Number(digits));
  return isInteger(digits) ? written === digits : significant(written) === significant(digits);
}

/** Returns the digits of a number from the first to the last that is not 0. */
function significant(number: string): string {
  if (number.endsWith("Infinity")) return number;
  const digits = number.split(/e/i)[0].replace(".", "");
  return /[1-9](?:\d*[1-9])?/.exec(digits)?.[0] ?? "";
}

/** key is the value's name or index in its parent. */
function encode(given: unknown, key: string, parents: Set<unknown>): string {
  const refuse = (what: string) =>
    unsendable(new TypeError(`JSON cannot hold ${what}${key && ` at "${key}"`}: convert it first`));
  if (ArrayBuffer.isView(given)) throw refuse(`a ${given.constructor.name}`); // a Buffer's toJSON makes an object of it
  if (given instanceof Date && Number.isNaN(given.getTime())) throw refuse("an invalid Date");
  const convert = (given as { toJSON?: unknown } | null | undefined)?.toJSON;
  const value: unknown = typeof convert === "function" ? convert.call(given, key) : given;

  if (value === null || typeof value === "boolean" || typeof value === "string") return JSON.stringify(value);
  if (typeof value === "bigint" || value instanceof ExactNumber) return value.toString();
  if (typeof value === "number") {
    if (!Number.isFinite(value)) throw refuse(String(value));
    return Object.is(value, -0) ? "-0" : String(value);
  }
  const kind = Object.prototype.toString.call(value).slice("[object ".length, -1);
  if (kind === "Number" || kind === "String" || kind === "Boolean") return encode(value?.valueOf(), key, parents);
  if (kind !== "Object" && kind !== "Array") throw refuse(`a value of type ${kind}`);
  if (parents.has(value)) throw refuse("a value that contains itself");

  parents.add(value);
  const parts: string[] = [];
  if (Array.isArray(value)) {
    for (let i = 0; i < value.length; i++) parts.push(encode(value[i], String(i), parents));
  } else {
    for (const [name, item] of Object.entries(value as object)) {
      // A property that is left out is undefined again when it is read.
      if (item !== undefined) parts.push(`${JSON.stringify(name)}:${encode(item, name, parents)}`);
    }
  }
  parents.delete(value);
  return kind === "Array" ? `[${parts.join(",")}]` : `{${parts.join(",")}}`;
}
