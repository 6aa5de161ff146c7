// One execution of a run's code. docs/host-protocol.md describes turns, looks and commands.
//
// The code gets one input at a time, and runs until all of it waits. So the history decides each race.
// Histories depend on the order in which play and #rest wake the code: never change that order.

import { parse } from "./definitions.js";
import { describe, Failure } from "./errors.js";
import { canceled, decodeFailure, encodeFailure, encodeValue, shorten } from "./failures.js";
import { type Guarded, isPlaying, placeOf } from "./guards.js";
import { fromJSON, toJSON } from "./json.js";
import type { Message } from "./wire.js";

const maxCommands = 10_000;
const maxLineLength = 2 << 20;

/** A wait for a signal or a condition. */
export interface Waiter {
  signals?: readonly string[];
  /** Ends the wait if it can, and reports whether it did. */
  wake(): boolean;
}

export interface UpdateHandler {
  validate(input: unknown): unknown;
  run(input: unknown): unknown;
}

/** The program that a copy executes. */
export interface Program {
  place: string;
  /** Returns the command that ends the code. */
  run(copy: Copy): Promise<Message>;
}

/** The waits that are canceled together. */
export class Scope {
  error?: Failure;
  readonly listeners = new Set<(error: Failure) => void>();

  cancel(error: Failure): void {
    if (this.error) return;
    this.error = error;
    for (const listener of [...this.listeners]) if (this.listeners.delete(listener)) listener(error);
  }
}

/** The names of signals that could not be decoded, by their errors. */
export const badSignals = new WeakMap<object, string>();

export class Copy implements Guarded {
  readonly root = new Scope();
  readonly mailbox: { name: string; input?: unknown }[] = [];
  readonly waiters = new Set<Waiter>();
  readonly operations = new Map<number, (news: Message) => void>();
  readonly queries = new Map<string, (input: unknown) => unknown>();
  readonly updates = new Map<string, UpdateHandler>();
  readonly versions = new Map<string, number>();
  readonly compensations: (() => Promise<unknown>)[] = [];
  runningUpdates = 0;
  /** The latest turn. */
  turn: Message = {};
  /** The answer, during a look. */
  looking?: Message;
  randomState: bigint;
  /** Ends the code with the command continue. */
  onContinue?: (command: Message) => void;

  #seq = 0;
  #commands: string[] = [];
  readonly #said = new Set<string>();
  /** The command that ends the code. It goes last, so that handlers that end in the same moment still answer. */
  #last?: string;
  #crashed = false;
  #ended = false;

  constructor(
    readonly id: number,
    readonly start: Message,
    readonly program: Program,
    private readonly send: (line: string) => void,
    private readonly warn: (message: string, error: unknown) => void,
  ) {
    this.randomState = BigInt(start.seed ?? 0);
  }

  /** Plays a turn. At each yield, the code runs until all of it waits. */
  *play(turn: Message): Generator<void, void> {
    this.turn = turn;
    this.#said.clear();
    for (const signal of turn.signals ?? []) this.mailbox.push(signal);
    if (this.#ended || this.#last) return;
    if (turn.start) {
      const finish = (command: Message) => this.#finish(command);
      this.program
        .run(this)
        .then(finish)
        .catch((error) => this.#thrown(error));
      yield;
    }
    yield* this.#rest();
    for (const news of turn.news ?? []) {
      if (this.#last) return;
      if (news.update) void this.#update(news.update);
      else if (news.cancel) this.root.cancel(new Failure(canceled, news.cancel.reason || "the run was canceled"));
      else this.operations.get(news.seq)?.(news);
      yield;
      yield* this.#rest();
    }
    if (!this.#last && this.operations.size + this.waiters.size + this.updates.size + this.root.listeners.size === 0) {
      this.crash("the workflow waits for a promise that does not come from its context: move that work into a step");
    }
  }

  *look({ kind, name, input }: Message): Generator<void, void> {
    const answer: Message = { error: { type: "edri.invalid", message: `${kind} ${name} must not wait` } };
    this.looking = answer;
    const ask = async () => {
      if (kind === "result") return; // a step's result has no schema
      const handler = kind === "query" ? this.queries.get(name) : this.updates.get(name)?.validate;
      if (!handler) throw new Failure("edri.not_found", `the run has no handler of the ${kind} ${name}`);
      const value = await handler(input);
      if (kind === "query") answer.value = fromJSON(encodeValue(value ?? null));
    };
    ask().then(
      () => (answer.error = undefined),
      (error) => (answer.error = encodeFailure(error)),
    );
    yield;
  }

  /** Answers the turn or look that was played. */
  answer(): void {
    if (this.looking) {
      this.send(toJSON({ did: { copy: this.id, ...this.looking } }));
      this.looking = undefined;
      return;
    }
    if (this.#last) this.#commands.push(this.#last);
    [this.#ended, this.#last] = [this.#ended || !!this.#last, undefined];
    let [part, length] = [[] as string[], 0];
    for (const command of this.#commands.splice(0)) {
      if (part.length === maxCommands || (length += command.length) > maxLineLength) {
        this.send(`{"did":{"copy":${this.id},"do":[${part.join(",")}],"more":true}}`);
        [part, length] = [[], command.length];
      }
      part.push(command);
    }
    const awaits = this.#ended ? [] : [...new Set([...this.waiters].flatMap((waiter) => waiter.signals ?? []))];
    this.send(`{"did":{"copy":${this.id},"do":[${part.join(",")}],"awaits":${JSON.stringify(awaits)}}}`);
  }

  /** Reports whether the code runs in its own turn or look. If not, it has waited for something else. */
  inTurn(): boolean {
    if (isPlaying(this)) return true;
    this.crash("the code went on outside its turn, after a promise that does not come from its context", new Error());
    return false;
  }

  /** Throws unless the code may change the run. */
  mayChange(): void {
    if (!this.inTurn()) throw new Error("a workflow's context works only in that workflow's code");
    if (this.looking) throw new Error("a query or validator must not change the run");
  }

  command(command: Message): void {
    this.mayChange();
    const text = this.#encode(command);
    if (!this.#ended && !this.#crashed) this.#commands.push(text);
  }

  /** Sends a command that begins an operation, and returns the operation's number. */
  begin(command: Message): number {
    this.command(command);
    return ++this.#seq;
  }

  /** Says that the code reads the time or the mailbox. */
  reads(op: "clock" | "peek"): void {
    if (this.looking || this.#said.has(op)) return;
    this.command({ op });
    this.#said.add(op);
  }

  /** The run is paused even if the code catches the error. */
  forbid(message: string): Error {
    const error = new Error(message);
    if (!this.looking) this.crash(message, error);
    return error;
  }

  unhandled(reason: unknown): void {
    if (!(reason instanceof Failure) && !this.looking) this.#thrown(reason);
  }

  crash(text: string, error?: unknown): void {
    if (this.#crashed || this.#ended) return;
    this.#crashed = true;
    const stack = error instanceof Error ? error.stack : undefined;
    const message = shorten(`${placeOf({ stack }) || this.program.place}: ${text}`);
    const crash = { message, stack: stack && shorten(stack) };
    this.#last = toJSON({ op: "crash", ...crash, signal: error instanceof Error ? badSignals.get(error) : undefined });
    if (isPlaying(this)) return;
    // If the host has no use for this message, the next turn pauses the run.
    this.send(toJSON({ crash: { copy: this.id, ...crash } }));
    this.warn(`edri: run ${this.start.id} cannot go on: ${message}`, error ?? new Error(message));
  }

  #thrown(error: unknown): void {
    if (error instanceof Failure) this.#finish({ op: "fail", error: encodeFailure(error) });
    else this.crash(describe(error), error);
  }

  #finish(command: Message): void {
    if (!isPlaying(this)) return this.crash("the workflow ended after a promise that does not come from its context");
    this.#last ??= this.#encode({ at: this.start.trace && this.program.place, ...command }, false);
  }

  #encode(command: Message, trace = this.start.trace): string {
    return encodeValue(trace ? { ...command, at: placeOf(new Error()) } : command);
  }

  /** Wakes the waits that can end, one at a time, the oldest first. */
  *#rest(): Generator<void, void> {
    while (this.waiters.size > 0 && !this.#last && [...this.waiters].some((waiter) => waiter.wake())) yield;
  }

  async #update({ id, name, input }: Message): Promise<void> {
    this.runningUpdates++;
    try {
      const handler = this.updates.get(name);
      if (!handler) throw new Failure("edri.not_found", `the run has no handler of the update ${name}`);
      const value = await handler.run(input);
      if (this.inTurn()) this.command({ op: "answer", id, value });
    } catch (error) {
      if (!(error instanceof Failure)) this.crash(describe(error), error);
      else if (this.inTurn()) this.command({ op: "answer", id, error: encodeFailure(error) });
    }
    this.runningUpdates--;
  }
}

/** Returns the value of an operation's news, or throws its error. */
export function outcome({ value, error }: Message): unknown {
  if (error) throw decodeFailure(error);
  return value;
}

/** Like parse, for input that somebody else has sent. */
export async function accept<T>(...[schema, input, what]: Parameters<typeof parse<T>>): Promise<T> {
  try {
    return await parse(schema, input, what);
  } catch (error) {
    throw new Failure("edri.invalid", error instanceof Error ? error.message : describe(error));
  }
}
