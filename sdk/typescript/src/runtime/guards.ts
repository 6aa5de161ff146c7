// Gives workflow code the run's time and randomness, and notices code that starts work of its own.
//
// There is no sandbox. While a copy plays a turn, nothing else runs on the thread, so some globals are
// replaced for just that time. The exports of Node's modules cannot be replaced so often: their guards
// stay, and pass every call on outside of turns.

import nodeCrypto from "node:crypto";
import http from "node:http";
import https from "node:https";
import { syncBuiltinESMExports } from "node:module";
import process from "node:process";
import timers from "node:timers/promises";
import { tracking } from "./awaited-promises.js";
import { isOwnFrame } from "../location.js";
import { isDeno, realProcess } from "./requirements.js";

export interface Guarded {
  readonly judge: { readonly toleratesMistakes?: boolean; refuse(message: string): void };
  /** The run notes which of its promises the code waits for. See awaited-promises.ts. */
  readonly tracksInterest: boolean;
  readonly unfinished: {
    unhandled(reason: unknown, promise: object): void;
    handled(promise: object): void;
  };
  /** Returns the run's time in milliseconds, or undefined if the real clock applies. It never throws. */
  time(): number | undefined;
  /** Returns the run's random sequence, or undefined if real randomness applies. It never throws. */
  randomness(): { fraction(): number; uuid(): string } | undefined;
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

const random = "use ctx.random() or ctx.newId()";
const timer = "use ctx.sleep()";

// With fewer frames, a stack may end before the program's own line.
const minFrames = 50;
const stacks = Error as unknown as { stackTraceLimit: number };

let frames = 0;
let guarded: Guarded | undefined;
let installed = false;
/** A logger was called in this turn. It may send its line a few promise jobs later. */
let mayLog = false;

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

/** Replaces a function's result, unless answer returns undefined. An answer must not throw if an async hook may be the caller. */
function answered(owner: object, name: string, answer: Callable): Swap {
  const apply = (real: Callable, self: unknown, args: unknown[]) => answer(...args) ?? Reflect.apply(real, self, args);
  return swap(owner, name, (real) => new Proxy(real, { apply }));
}

/** Pauses the run, but lets the call pass. An error could break a library's pool of random bytes for the whole process. */
function randomSource(owner: object, what: string): Swap {
  return answered(owner, what.replace(/.*\./, ""), () => void guarded?.forbid(`workflow code must not call ${what}: ${random}`));
}

/** A replay lets the request pass, because its history may have gone on after it. */
function refuseRequest(): void {
  if (!guarded || mayLog || guarded.judge.toleratesMistakes) return;
  guarded.judge.refuse("workflow code must not send an HTTP request, which each replay would repeat: send it in a step, or log in ctx.log");
}

const now = () => guarded?.time();
const uuid = () => guarded?.randomness()?.uuid();

function nanoseconds(): bigint | undefined {
  const ms = now();
  return ms === undefined ? undefined : BigInt(ms) * 1_000_000n;
}

function hrtime(since: unknown): number[] | undefined {
  const ms = now();
  if (ms === undefined) return undefined;
  const earlier = Array.isArray(since) ? since : [0, 0];
  const seconds = Math.floor(ms / 1000) - earlier[0];
  const rest = (ms % 1000) * 1e6 - earlier[1];
  return rest < 0 ? [seconds - 1, rest + 1e9] : [seconds, rest];
}

/** Keeps workflow code from using a Client. Each replay would repeat the call. */
export function refuseClient(): void {
  refuse("a Client", "call it in a step");
}

/** Returns an id for a call of a Client. It never comes from a run's sequence. */
export function uniqueId(): string {
  refuseClient();
  return crypto.randomUUID();
}

function onRejection(reason: unknown, promise?: unknown): void {
  playing?.unhandled(reason);
  playing?.unfinished.unhandled(reason, promise as object);
}

function onHandled(promise: unknown): void {
  playing?.unfinished.handled(promise as object);
}

/** Deno reports rejections only to listeners. */
function listen(change: "on" | "off"): void {
  process[change]("unhandledRejection", onRejection);
  process[change]("rejectionHandled", onHandled);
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
  answered(Date, "now", now),
  answered(performance, "now", now),
  answered(process.hrtime, "bigint", nanoseconds),
  answered(process, "hrtime", hrtime),
  answered(Math, "random", () => guarded?.randomness()?.fraction()),
  answered(crypto, "randomUUID", uuid),
  randomSource(crypto, "crypto.getRandomValues"),
  forbidden(AbortSignal, "AbortSignal.timeout", "use ctx.withTimeout()"),
  ...["setTimeout", "setInterval", "setImmediate"].map((name) => forbidden(globalThis, name, timer)),
  forbidden(globalThis, "fetch", "call it in a step"),
  swap(globalThis, "Date", (real) => {
    return new Proxy(real, {
      apply: () => {
        const ms = now();
        return ms === undefined ? real() : String(Reflect.construct(real, [ms]));
      },
      construct: (_, args, target) => {
        const ms = args.length === 0 ? now() : undefined;
        return Reflect.construct(real, ms === undefined ? args : [ms], target);
      },
    });
  }),
  swap(globalThis, "queueMicrotask", catching),
  swap(realProcess, "nextTick", catching), // EventTarget throws the errors of its listeners there
  // A branch may fail before the code awaits it. That must not end the process.
  swap(realProcess, "emit", (real) => (event: unknown, ...args: unknown[]) => {
    if (event === "unhandledRejection") onRejection(args[0], args[1]);
    if (event === "rejectionHandled") onHandled(args[0]);
    return (
      (playing && (event === "unhandledRejection" || event === "rejectionHandled")) ||
      real.call(realProcess, event, ...args)
    );
  }),
];

const swapsWithCombinators = [
  ...swaps,
  ...["race", "any"].map((name) => swap(Promise, name, (real) => tracking(real, true))),
  ...["all", "allSettled"].map((name) => swap(Promise, name, (real) => tracking(real, false))),
];

let swapped = swaps;
let playing: Guarded | undefined;

/** Guards all code that runs until leave is called. */
export function enter(copy: Guarded): void {
  if (!installed) guardModules();
  if (isDeno) listen("on");
  guarded = playing = copy;
  mayLog = false;
  frames = stacks.stackTraceLimit;
  stacks.stackTraceLimit = Math.max(frames, minFrames);
  swapped = copy.tracksInterest ? swapsWithCombinators : swaps;
  for (const each of swapped) {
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
  if (isDeno) listen("off");
  stacks.stackTraceLimit = frames;
  for (const { owner, name, real } of swapped) owner[name] = real;
}

/** Returns an error whose stack reaches the program's own line, also outside a workflow. */
export function deepTypeError(message: string): TypeError {
  const limit = stacks.stackTraceLimit;
  stacks.stackTraceLimit = Math.max(limit, minFrames);
  const error = new TypeError(message);
  stacks.stackTraceLimit = limit;
  return error;
}

export function playsOlderRun(): boolean {
  return playing?.judge.toleratesMistakes ?? false;
}

export function isPlaying(copy: Guarded): boolean {
  return playing === copy;
}

/** Calls a function that needs the real clock, such as a logger. */
export function unguarded(call: () => void): void {
  const was = guarded;
  mayLog = true;
  guarded = undefined;
  try {
    call();
  } finally {
    guarded = was;
  }
}

function guardModules(): void {
  installed = true;
  const all = ["randomBytes", "randomInt"].map((name) => randomSource(nodeCrypto, name));
  for (const owner of [http, https]) all.push(answered(owner, "request", refuseRequest), answered(owner, "get", refuseRequest));
  for (const { owner, name, wrap } of [...all, answered(nodeCrypto, "randomUUID", uuid), forbidden(timers, "setTimeout", timer)])
    owner[name] = wrap(owner[name] as Callable);
  syncBuiltinESMExports();
}

/**
 * Returns FILE:LINE of the program's innermost call in a stack. It prefers the program's own files to its packages.
 * It returns the fallback, if given, for a stack without a call of the program.
 */
export function placeOf({ stack = "" }: { stack?: string }, fallback?: string): string {
  const frames = [...stack.matchAll(/^\s+at (?:async )?(?:.*? \()?(.+?):(\d+):\d+\)?$/gm)];
  const foreign = frames.filter(([, file]) => !isOwnFrame(file) && !/^(node:|eval at|<)/.test(file));
  if (foreign.length === 0 && fallback !== undefined) return fallback;
  const [, file, line] = foreign.find(([, file]) => !file.includes("node_modules")) ?? foreign[0] ?? frames[0] ?? [];
  if (!file) return "";
  const path = file.startsWith("file://") ? decodeURI(file.slice("file://".length)) : file;
  return `${path.replace(process.cwd() + "/", "")}:${line}`;
}
