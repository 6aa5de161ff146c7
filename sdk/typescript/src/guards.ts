// Notices workflow code that reads the clock, uses randomness or starts work of its own.
//
// There is no sandbox. While a copy plays a turn, nothing else runs on the thread, so some globals are
// replaced for just that time. The exports of Node's modules cannot be replaced so often: their guards
// stay, and pass every call on outside of turns.

import nodeCrypto from "node:crypto";
import { syncBuiltinESMExports } from "node:module";
import process from "node:process";
import timers from "node:timers/promises";
import type { Unfinished } from "./unfinished.js";

export interface Guarded {
  readonly unfinished: Unfinished;
  /** Returns the error to throw for a forbidden call. */
  forbid(message: string): Error;
  /** Takes the error of a promise or callback that the code has not handled in this turn. */
  unhandled(reason: unknown): void;
}

type Callable = (...args: unknown[]) => unknown;
type Swap = {
  owner: Record<string, unknown>;
  name: string;
  guard?: unknown;
  real?: unknown;
  wrap(real: Callable): unknown;
};

const clock = "use ctx.now()";
const random = "use ctx.random() or ctx.newId()";
const timer = "use ctx.sleep()";
const ownFolder = new URL(".", import.meta.url).href;

// With fewer frames, a stack may end before the program's own line.
const minFrames = 50;
const stacks = Error as unknown as { stackTraceLimit: number };

let frames = 0;
let guarded: Guarded | undefined;
let installed = false;

function swap(owner: object, name: string, wrap: Swap["wrap"]): Swap {
  return { owner: owner as Record<string, unknown>, name, wrap };
}

function refuse(what: string, advice: string): void {
  if (guarded) throw guarded.forbid(`workflow code must not call ${what}: ${advice}`);
}

function forbidden(owner: object, what: string, advice: string): Swap {
  const apply = (real: Callable, self: unknown, args: unknown[]) => {
    refuse(what, advice);
    return Reflect.apply(real, self, args);
  };
  return swap(owner, what.replace(/.*\./, ""), (real) => new Proxy(real, { apply }));
}

/** An error in a callback belongs to the copy. Node would exit for it, again in each worker that replays the run. */
function catching(schedule: Callable): unknown {
  return (callback: Callable, ...args: unknown[]) =>
    schedule(() => {
      try {
        callback(...args);
      } catch (error) {
        if (!playing) throw error;
        playing.unhandled(error);
      }
    });
}

const swaps = [
  forbidden(Date, "Date.now", clock),
  forbidden(performance, "performance.now", clock),
  forbidden(process, "process.hrtime", clock),
  forbidden(Math, "Math.random", random),
  forbidden(crypto, "crypto.randomUUID", random),
  forbidden(crypto, "crypto.getRandomValues", random),
  forbidden(AbortSignal, "AbortSignal.timeout", "use ctx.withTimeout()"),
  ...["setTimeout", "setInterval", "setImmediate"].map((name) => forbidden(globalThis, name, timer)),
  forbidden(globalThis, "fetch", "call it in a step"),
  swap(globalThis, "Date", (real) => {
    return new Proxy(real, {
      apply: () => {
        refuse("Date()", clock);
        return real();
      },
      construct: (_, args, target) => {
        if (args.length === 0) refuse("new Date()", clock);
        return Reflect.construct(real, args, target);
      },
    });
  }),
  swap(globalThis, "queueMicrotask", catching),
  swap(process, "nextTick", catching), // EventTarget throws the errors of its listeners there
  // A branch may fail before the code awaits it. That must not end the process.
  swap(process, "emit", (real) => (event: unknown, ...args: unknown[]) => {
    if (event === "unhandledRejection") {
      playing?.unhandled(args[0]);
      playing?.unfinished.unhandled(args[0], args[1] as object);
    }
    if (event === "rejectionHandled") playing?.unfinished.handled(args[0] as object);
    return (
      (playing && (event === "unhandledRejection" || event === "rejectionHandled")) ||
      real.call(process, event, ...args)
    );
  }),
];

let playing: Guarded | undefined;

/** Guards all code that runs until leave is called. */
export function enter(copy: Guarded): void {
  if (!installed) guardModules();
  guarded = playing = copy;
  frames = stacks.stackTraceLimit;
  stacks.stackTraceLimit = Math.max(frames, minFrames);
  for (const each of swaps) {
    const real = each.owner[each.name];
    if (real !== each.real) {
      each.real = real;
      each.guard = typeof real === "function" ? each.wrap(real as Callable) : real;
    }
    each.owner[each.name] = each.guard;
  }
}

export function leave(): void {
  guarded = playing = undefined;
  stacks.stackTraceLimit = frames;
  for (const { owner, name, real } of swaps) owner[name] = real;
}

export function isPlaying(copy: Guarded): boolean {
  return playing === copy;
}

/** Calls a function that may read the clock, such as a logger. */
export function unguarded(call: () => void): void {
  const was = guarded;
  guarded = undefined;
  try {
    call();
  } finally {
    guarded = was;
  }
}

function guardModules(): void {
  installed = true;
  const all = ["randomUUID", "randomBytes", "randomInt"].map((name) => forbidden(nodeCrypto, name, random));
  for (const { owner, name, wrap } of [...all, forbidden(timers, "setTimeout", timer)])
    owner[name] = wrap(owner[name] as Callable);
  syncBuiltinESMExports();
}

/** Returns FILE:LINE of the program's innermost call in a stack. It prefers the program's own files to its packages. */
export function placeOf({ stack = "" }: { stack?: string }): string {
  const frames = [...stack.matchAll(/^\s+at (?:async )?(?:.*? \()?(.+?):(\d+):\d+\)?$/gm)];
  const foreign = frames.filter(([, file]) => !file.startsWith(ownFolder) && !/^(node:|eval at|<)/.test(file));
  const [, file, line] = foreign.find(([, file]) => !file.includes("node_modules")) ?? foreign[0] ?? frames[0] ?? [];
  if (!file) return "";
  const path = file.startsWith("file://") ? decodeURI(file.slice("file://".length)) : file;
  return `${path.replace(process.cwd() + "/", "")}:${line}`;
}
