// The types in which values arrive.

import type { ExactNumber } from "./exact-json.js";

/** The type in which a value arrives without a schema. A Date becomes a string. */
export type Json<T> = unknown extends T
  ? T
  : T extends string | number | boolean | Uint8Array | ExactNumber
    ? T
    : T extends { toJSON(): infer Written }
      ? Written
      : T extends readonly (infer Item)[]
        ? Item[] extends T
          ? T extends unknown[]
            ? Json<Item>[]
            : readonly Json<Item>[]
          : { [K in keyof T]: Json<T[K]> }
        : T extends (...args: never[]) => unknown
          ? undefined
          : T extends object
            ? { [K in keyof T]: Json<T[K]> }
            : T;

/** Is Json<T> if that differs from T. Generic code, which does not know yet, can use it as a T. */
export type Arrived<T> = Choose<([T] extends [Json<T>] ? "same" : "json") extends infer Form extends string ? Form : never, T>;

// While Form is unknown, the compiler tries its constraint, which is string.
type Choose<Form, T> = Form extends string ? (string extends Form ? T : Form extends "json" ? Json<T> : T) : never;
