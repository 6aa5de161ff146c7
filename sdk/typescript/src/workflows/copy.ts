// One execution of a run's code. docs/internals/host-turns.md describes turns and looks.
//
// The code gets one input at a time, and runs until all of it waits. So the history decides each race.
// Histories depend on the order in which play and #rest wake the code: never change that order.

import { Branches } from "./branches.js";
import { parse } from "../operations/event-types.js";
import { describe, Failure } from "../errors.js";
import { canceled, checkLength, encodeFailure, encodeValue, failureOf, shorten } from "../operations/failures.js";
import { type Guarded, isPlaying, placeOf } from "../runtime/guards.js";
import { runningStep } from "../runtime/running-step.js";
import { CopyInputs } from "../host/kept-inputs.js";
import { fromJSON, toJSON } from "../values/exact-json.js";
import type { Judge } from "../warnings/judge.js";
import type { Link } from "../host/link.js";
import { GlobalRandom, Random } from "./random.js";
import { hasOlderRules, rulesThatAdopt } from "./rules-stored.js";
import { Scope, type Waiter } from "./scope.js";
import { checkSent, checkValue } from "../values/round-trip.js";
import { Unfinished } from "./unfinished.js";
import { warnOnce } from "../warnings/warnings.js";
import type { Message } from "../wire.js";

const maxCommands = 10_000;
const maxReports = 100;
const maxReportLength = 1000;
const maxLineLength = 2 << 20;
const valuesMark = "edri.values";

export interface UpdateHandler {
  validate(input: unknown): unknown;
  run(input: unknown): unknown;
}

/** The program that a copy executes. */
export interface Program {
  place: string;
  /** The workflow has a schema for its input. */
  parsesInput: boolean;
  recordsInputs: boolean;
  /** Returns the command that ends the code. */
  run(copy: Copy): Promise<Message>;
}

/** The names of signals that could not be decoded, by their errors. */
export const badSignals = new WeakMap<object, string>();

export class Copy implements Guarded {
  readonly root = new Scope();
  readonly branches = new Branches(this);
  readonly inputs = new CopyInputs(this);
  readonly mailbox: { name: string; input?: unknown }[] = [];
  readonly waiters = new Set<Waiter>();
  readonly operations = new Map<number, (news: Message) => void>();
  readonly queries = new Map<string, (input: unknown) => unknown>();
  readonly updates = new Map<string, UpdateHandler>();
  readonly versions = new Map<string, number>();
  readonly compensations: { name: string; call(): Promise<unknown> }[] = [];
  readonly unfinished = new Unfinished();
  runningUpdates = 0;
  /** The latest turn. */
  turn: Message = {};
  /** The answer, during a look. */
  looking?: Message;
  /** The sequence of ctx.random and ctx.newId. */
  readonly random: Random;
  /** Ends the code with the command continue. */
  onContinue?: (command: Message) => void;
  readonly judge: Judge;
  /** A wait takes a signal only while the code awaits it. This is false in a run with older rules. */
  readonly tracksInterest: boolean;
  /** The run waits for its open work when it ends. This is false in a run with older rules. */
  readonly settles: boolean;
  /** The run has exceeded its timeout, so its function cannot succeed any more. */
  timedOut = false;

  readonly #globalRandom: GlobalRandom;
  /** A turn has begun and is not answered yet. An async hook may run before the turn begins. */
  #turnIsOpen = false;
  #seq = 0;
  #commands: string[] = [];
  readonly #undecoded: Message[] = [];
  readonly #said = new Set<string>();
  /** The command that ends the code. It goes last, so that handlers that end in the same moment still answer. */
  #last?: string;
  #crashed = false;
  #ended = false;
  #mailboxIsClosed = false;

  constructor(
    readonly id: number,
    readonly start: Message,
    readonly program: Program,
    private readonly send: (line: string) => void,
    warn: Judge["warn"],
    readonly host: Pick<Link, "inputs" | "queues">,
    silence?: Judge["silence"],
  ) {
    const isOlder = hasOlderRules(start);
    this.judge = { toleratesLoss: isOlder, toleratesMistakes: isOlder, silence, warn, refuse: (message) => this.#refuse(message) };
    this.tracksInterest = !isOlder;
    this.settles = !isOlder;
    this.random = new Random(BigInt(start.seed ?? 0));
    this.#globalRandom = new GlobalRandom(this.random);
  }

  /** Plays a turn. At each yield, the code runs until all of it waits. */
  *play(turn: Message): Generator<void, void> {
    this.turn = turn;
    this.#turnIsOpen = true;
    if (this.#said.size > 0) this.#said.clear();
    const signals: Message[] = turn.signals ?? [];
    let delivered = this.#deliver(signals, 0, undefined);
    if (turn.marks) this.inputs.readMarks(turn.marks);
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
      else if (news.cancel) this.#cancel(news.cancel);
      else this.#endOperation(news);
      delivered = this.#deliver(signals, delivered, news.seq);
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
      if (kind === "update" && value === false) throw new Failure("edri.invalid", `the validator of update ${name} returned false`);
      if (kind !== "query") return;
      checkSent(value, `result of query ${name}`, this.judge);
      answer.value = fromJSON(encodeValue(value ?? null));
    };
    ask().then(
      () => (answer.error = undefined),
      (error) => (answer.error = encodeFailure(error)),
    );
    yield;
  }

  /** Answers the turn or look that was played. */
  answer(): void {
    this.#turnIsOpen = false;
    if (this.looking) {
      this.send(toJSON({ did: { copy: this.id, ...this.looking } }));
      this.looking = undefined;
      return;
    }
    if (this.#last) {
      this.#commands.push(this.#last);
      this.#ended = true;
    }
    this.#last = undefined;
    let part: string[] = [];
    let length = 0;
    for (const command of this.#commands.splice(0)) {
      length += command.length;
      if (part.length === maxCommands || length > maxLineLength) {
        this.send(`{"did":{"copy":${this.id},"do":[${part.join(",")}],"more":true}}`);
        part = [];
        length = command.length;
      }
      part.push(command);
    }
    const awaits = this.#ended || this.waiters.size === 0 ? "" : `,"awaits":${JSON.stringify(this.#awaited())}`;
    const undecoded = this.#undecoded.length > 0 ? `,"undecoded":${JSON.stringify(this.#undecoded.splice(0))}` : "";
    this.send(`{"did":{"copy":${this.id},"do":[${part.join(",")}]${awaits}${undecoded}${this.unfinished.take()}}}`);
  }

  /** Tells the host of a value that does not fit its schema. It pauses the run if earlier code took the value. */
  reportUndecoded(message: string): void {
    if (this.looking || this.#undecoded.length >= maxReports) return;
    const of = ["signal", "update"].find((kind) => message.startsWith(`${kind} `));
    this.#undecoded.push({ of, message: message.replace(/^the /, "").slice(0, maxReportLength) });
  }

  /** Reports whether the code runs in its own turn or look. If not, it has waited for something else. */
  inTurn(): boolean {
    if (isPlaying(this)) return true;
    this.crash("the code went on outside its turn, after a promise that does not come from its context", new Error());
    return false;
  }

  /** Throws if a step calls the context. That fails the step's attempt, and leaves the workflow's code as it is. */
  refuseStep(): void {
    const step = isPlaying(this) ? undefined : runningStep.getStore();
    if (!step || step.attempt.ended !== undefined) return; // nothing would catch the error, so the process would exit
    throw new Error(`step ${step.name} must not use its workflow's context: make that call in the workflow's code`);
  }

  /** Throws unless the code may change the run. */
  mayChange(): void {
    this.refuseStep();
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
    this.#seq++;
    this.#globalRandom.reseed(this.#seq, "begin");
    return this.#seq;
  }

  /** The number of the latest operation. */
  get seq(): number {
    return this.#seq;
  }

  /** Gives the code a cancellation at once, if it is among the news of this turn. */
  takePendingCancel(): void {
    const cancel = this.turn.news?.find((news: Message) => news.cancel)?.cancel;
    if (cancel && !this.branches.runCanceled) this.#cancel(cancel);
  }

  /** Hides all signals from the branches of a function that has succeeded. The result or the next run would miss them. */
  closeMailbox(): void {
    this.#mailboxIsClosed = true;
    this.mailbox.length = 0;
  }

  /** Reports whether the run follows a change of this SDK. Call it only if the behaviour differs here. */
  adopts(name: string): boolean {
    if (!this.versions.has(name) && !this.looking) {
      const isNew = this.start.rules >= rulesThatAdopt && !this.turn.replay;
      const is = isNew || Object.hasOwn(this.turn.marks ?? {}, name) ? 1 : 0;
      if (is) this.command({ op: "version", name, is, min: 0, max: 1 });
      this.versions.set(name, is);
    }
    return this.versions.get(name) === 1;
  }

  /** Says that the code reads the time or the mailbox. */
  reads(op: "clock" | "peek"): void {
    this.refuseStep();
    if (this.looking || this.#said.has(op)) return;
    this.mayChange();
    this.#said.add(op); // first, because formatting the command's stack may read the clock
    this.command({ op });
  }

  time(): number | undefined {
    if (!this.#turnIsOpen && !this.looking) return undefined;
    this.reads("clock");
    return this.turn.now;
  }

  /** A query is not replayed, so it must not advance the sequence. */
  randomness(): Random | undefined {
    return this.#turnIsOpen ? this.#globalRandom.current : undefined;
  }

  /** The run is paused even if the code catches the error. */
  forbid(message: string): Error {
    const error = new Error(message);
    if (!this.looking) this.crash(message, error);
    return error;
  }

  /** Pauses the run if a value is refused. A replay lets it pass, and a run with older rules at most warns. */
  mustArrive(value: unknown, what: string): void {
    if (!this.start.rules || this.turn.replay) return;
    const refuse = (message: string) => {
      throw this.forbid(message);
    };
    checkValue(value, what, { ...this.judge, refuse });
  }

  unhandled(reason: unknown): void {
    if (!failureOf(reason) && !this.looking) this.#thrown(reason);
  }

  crash(text: string, error?: unknown): void {
    if (this.#crashed || this.#ended) return;
    this.#crashed = true;
    const stack = error instanceof Error && typeof error.stack === "string" ? error.stack : undefined;
    const message = shorten(`${placeOf({ stack }, this.program.place)}: ${text}`);
    const crash = { message, stack: stack && shorten(stack) };
    this.#last = toJSON({ op: "crash", ...crash, signal: error instanceof Error ? badSignals.get(error) : undefined });
    if (isPlaying(this)) return;
    // If the host has no use for this message, the next turn pauses the run.
    this.send(toJSON({ crash: { copy: this.id, ...crash } }));
    this.judge.warn(`edri: run ${this.start.id} cannot go on: ${message}`, error ?? new Error(message));
  }

  /** Pauses the run for a wrong option. A replay repeats what an earlier SDK has let pass: that turn has no mark. */
  #refuse(message: string): void {
    if (!this.looking) {
      if (this.turn.replay && !Object.hasOwn(this.turn.marks ?? {}, valuesMark)) return;
      this.command({ op: "version", name: valuesMark, is: 1, min: 0, max: 1 });
    }
    throw this.forbid(message);
  }

  #endOperation(news: Message): void {
    this.inputs.release(news.seq);
    const end = this.operations.get(news.seq);
    if (!end) return;
    this.#globalRandom.reseed(news.seq, "end");
    end(news);
  }

  #awaited(): string[] {
    return [...new Set([...this.waiters].flatMap((waiter) => waiter.signals ?? []))];
  }

  #cancel({ reason, timedOut = false }: Message): void {
    if (this.#mailboxIsClosed && !timedOut) return; // the function has succeeded earlier in this turn
    this.branches.runCanceled = true;
    this.timedOut = timedOut;
    this.root.cancel(new Failure(canceled, reason || "the run was canceled"));
  }

  #thrown(error: unknown): void {
    if (error instanceof Failure) this.#finish({ op: "fail", error: encodeFailure(error) });
    else this.crash(describe(error), error);
  }

  #finish(command: Message): void {
    if (!isPlaying(this)) return this.crash("the workflow ended after a promise that does not come from its context");
    if (command.op === "return") this.mustArrive(command.value, `result of workflow ${this.start.workflow}`);
    const [unawaited] = this.unfinished.unawaited.values();
    // It only warns, because correct code may begin a wait early, and then not need it.
    if (unawaited && command.op !== "fail") {
      const message = `the run ends, but never awaited its ${unawaited}: check for a missing await`;
      warnOnce(this.judge, "missing-await", `workflow ${this.start.workflow}: ${message}`);
    }
    this.#last ??= this.#encode({ at: this.start.trace && this.program.place, ...command }, false);
  }

  #encode(command: Message, trace = this.start.trace): string {
    if (trace) command = { ...command, at: placeOf(new Error()) };
    const text = toJSON(command);
    // Code can catch the error of any other command, so a replay needs that message unchanged.
    const advice = command.op === "return" ? "; store the value as a blob in a step, and return its reference" : "";
    return checkLength(command.op === "step" ? this.inputs.shrink(this.#seq + 1, command, text) : text, advice);
  }

  /** Delivers the next signals if they came after this timer, or after none. Returns the index of the rest. */
  #deliver(signals: Message[], from: number, timer: number | undefined): number {
    let next = from;
    for (; next < signals.length && signals[next].after === timer; next++) {
      if (!this.#mailboxIsClosed) this.mailbox.push({ name: signals[next].name, input: signals[next].input });
    }
    return next;
  }

  /** Wakes the waits that can end, one at a time, the oldest first. */
  *#rest(): Generator<void, void> {
    while (this.waiters.size > 0 && !this.#last && this.#wakeOldest()) yield;
  }

  #wakeOldest(): boolean {
    for (const waiter of this.waiters) if (waiter.wake()) return true;
    return false;
  }

  async #update({ id, name, input }: Message): Promise<void> {
    this.runningUpdates++;
    try {
      const handler = this.updates.get(name);
      if (!handler) throw new Failure("edri.not_found", `the run has no handler of the update ${name}`);
      const value = await handler.run(input);
      this.mustArrive(value, `result of update ${name}`);
      if (this.inTurn()) this.command({ op: "answer", id, value });
    } catch (error) {
      const failure = failureOf(error);
      const leftToEnd = failure?.type === canceled && this.branches.stopping && !this.branches.runCanceled;
      if (!failure) this.crash(describe(error), error);
      else if (!leftToEnd && this.inTurn()) this.command({ op: "answer", id, error: encodeFailure(failure) });
    }
    this.runningUpdates--;
  }
}

/** Like parse, for input that somebody else has sent. */
export async function accept<T>(copy: Copy, ...[schema, input, what]: Parameters<typeof parse<T>>): Promise<T> {
  try {
    return await parse(schema, input, what);
  } catch (error) {
    const message = error instanceof Error ? error.message : describe(error);
    copy.reportUndecoded(message);
    throw new Failure("edri.invalid", message);
  }
}
