// Turns the calls of a workflow's code into commands. context.ts describes each call.

import { setMaxListeners } from "node:events";
import type { Awaited } from "./branches.js";
import type {
  Cancelable,
  Checking,
  ChildOptions,
  Context,
  EventOptions,
  RequestOptions,
  RunInfo,
  SpawnOptions,
  WaitOptions,
} from "./context.js";
import { accept, badSignals, type Copy, Scope, type Waiter } from "./copy.js";
import { type Defined, type Named, nameOf, parse, type Schema } from "./definitions.js";
import { type Duration, milliseconds } from "./duration.js";
import { describe, Failure } from "./errors.js";
import { canceled, encodeValue, failureOf, timedOut } from "./failures.js";
import { type ErrorClass, errorOf } from "./thrown.js";
import { unguarded } from "./guards.js";
import { fromJSON } from "./json.js";
import { decode } from "./reader.js";
import type { NewEvent, Recorded } from "./types.js";
import { takesAsIs } from "./unchanged.js";
import type { Message } from "./wire.js";
import { encodeOptions, encodeRetry, type Step, type StepOptions } from "./workflow.js";

/** Ends a wait with the result of a function, or with its error. */
type Settle = (result: () => unknown) => void;

/** Begins a wait. It returns the function that cancels it, which reports whether the wait is over at once. */
type Begin = (settle: Settle) => (error: Failure) => boolean;

function encodeStart(workflow: { name: string } | string, value: unknown, options: SpawnOptions): Message {
  const { id, conflict, attributes, memo, priority } = options;
  const name = typeof workflow === "string" ? workflow : workflow.name;
  const times = { delayMs: milliseconds(options.delay), timeoutMs: milliseconds(options.timeout) };
  return { name, value, id, reuse: options.reuse?.replace("_", "-"), conflict, ...times, attributes, memo, priority };
}

/** Implements Context. */
export class Calls implements Record<keyof Context, unknown> {
  readonly #copy: Copy;
  readonly #scope: Scope;
  #controller?: AbortController;

  constructor(copy: Copy, scope: Scope) {
    this.#copy = copy;
    this.#scope = scope;
  }

  get info(): RunInfo {
    const { id, workflow, version, parent, memo, scheduledFor, position = 0 } = this.#copy.start;
    const { events = 0, replay: replaying = false } = this.#copy.turn;
    const scheduled = scheduledFor ? new Date(scheduledFor) : undefined;
    return {
      id,
      workflow,
      version,
      parent,
      memo,
      scheduledFor: scheduled,
      position: Number(position),
      events,
      replaying,
    };
  }

  get signal(): AbortSignal {
    if (this.#controller) return this.#controller.signal;
    const controller = (this.#controller = new AbortController());
    if (this.#scope.error) controller.abort(this.#scope.error);
    else this.#scope.listeners.add((error) => controller.abort(error));
    return controller.signal;
  }

  run({ name, options: own }: Step, value?: unknown, options: StepOptions & Cancelable = {}) {
    this.#copy.mustArrive(value, `input of step ${name}`);
    const all = { ...own, ...("queueTimeout" in options && { slotTimeout: undefined }), ...options };
    const command = { op: "step", name, value, ...encodeOptions(all) };
    return this.#operation(command, options, undefined, own.throws);
  }

  sleep(time: Duration | Date, options: Cancelable = {}) {
    const ms = time instanceof Date ? time.getTime() - this.now().getTime() : milliseconds(time);
    return this.#operation({ op: "timer", ms: Math.max(0, ms) }, options);
  }

  child(workflow: { name: string } | string, value?: unknown, options: ChildOptions = {}) {
    this.#checkInput(workflow, value);
    return this.#operation(
      { op: "child", ...encodeStart(workflow, value, options), onClose: options.onClose },
      options,
    );
  }

  spawn(workflow: { name: string } | string, value?: unknown, options: SpawnOptions = {}) {
    this.#checkInput(workflow, value);
    this.#copy.mustArrive(options.firstSignal?.input, `input of signal ${options.firstSignal?.name}`);
    const read = (run: unknown) => ({ id: (run as Message).id, number: Number((run as Message).number) });
    return this.#operation(
      { op: "spawn", ...encodeStart(workflow, value, options), with: options.firstSignal },
      {},
      read,
    );
  }

  signalRun(id: string, name: string, value?: unknown) {
    this.#copy.mustArrive(value, `input of signal ${name}`);
    return this.#operation({ op: "signal", id, name, value }, {});
  }

  emitAt(time: Date, stream: string, { type, data }: NewEvent) {
    return this.#operation({ op: "emit", name: type, value: data, stream, atMs: time.getTime() }, {});
  }

  request(type: string | { type: string; response?: Schema }, value?: unknown, options: RequestOptions = {}) {
    const { stream, subject, retry, timeout, signal } = options;
    const command = { op: "request", name: nameOf(type), value, stream, subject, timeoutMs: milliseconds(timeout) };
    const schema = typeof type === "string" ? undefined : type.response;
    const read = (data: unknown) => (schema ? accept(this.#copy, schema, data, "the response") : data);
    return this.#operation({ ...command, retry: encodeRetry(retry) }, { signal }, read);
  }

  nextEvent(type: Named, options: EventOptions = {}) {
    const { match, streamPrefix, filter, after } = options;
    const command = { op: "event", name: nameOf(type), match, streamPrefix, filter, after: after?.toString() };
    const read = async (value: unknown): Promise<Recorded> => {
      const event = decode(value as Message);
      return { ...event, data: await accept(this.#copy, (type as Defined).schema, event.data, event.type) };
    };
    return this.#wait(options.signal, options.timeout, `event ${command.name}`, this.#begins(command, read));
  }

  receive(name: string, { schema, ...options }: WaitOptions & Checking<unknown> = {}) {
    // The stack of the call names the line if the signal is wrong.
    const wrong = schema && new TypeError();
    const check = async (input: unknown, error: TypeError) => {
      try {
        return await parse(schema, input, `signal ${name}`);
      } catch (why) {
        badSignals.set(error, name);
        const message = why instanceof Error ? why.message : describe(why);
        this.#copy.reportUndecoded(message);
        throw Object.assign(error, { message });
      }
    };
    return this.#receive([name], options, ({ input }) => (wrong ? check(input, wrong) : input));
  }

  receiveAny(names: readonly string[], options: WaitOptions = {}) {
    return this.#receive([...names], options, ({ name, input }) => ({ name, input }));
  }

  tryReceive(name: string) {
    this.#copy.reads("peek");
    const signal = this.#take([name]);
    return signal && { input: signal.input };
  }

  until(condition: () => unknown, options: WaitOptions = {}) {
    return this.#waitFor(options, "condition", undefined, () => {
      const holds = condition();
      if (holds instanceof Promise && this.#copy.adopts("edri.until")) {
        throw new TypeError("the condition of until cannot wait: make it a plain function that returns a boolean");
      }
      return holds ? () => undefined : undefined;
    });
  }

  onQuery(name: string, handler: (input: unknown) => unknown, { schema }: Checking<unknown> = {}): void {
    this.#copy.mayChange();
    this.#copy.queries.set(name, async (input) => handler(await accept(this.#copy, schema, input, `query ${name}`)));
  }

  onUpdate(
    name: string,
    handler: (input: unknown) => unknown,
    options: Checking<unknown> & { validate?(input: unknown): void } = {},
  ): void {
    this.#copy.mayChange();
    const read = (input: unknown) => accept(this.#copy, options.schema, input, `update ${name}`);
    const validate = (input: unknown) => read(input).then(options.validate);
    this.#copy.updates.set(name, { validate, run: (input) => read(input).then(handler) });
  }

  drainUpdates() {
    this.#copy.command({ op: "drain" });
    return this.until(() => this.#copy.runningUpdates === 0);
  }

  compensate(undo: Step | ((ctx: Calls) => Promise<unknown>), input?: unknown, options?: StepOptions): void {
    this.#copy.mayChange();
    this.#copy.mustArrive(input, `input of step ${undo.name}`);
    const ctx = this.withoutCancel();
    const value = input === undefined ? input : fromJSON(encodeValue(input));
    this.#copy.compensations.push(async () => (typeof undo === "function" ? undo(ctx) : ctx.run(undo, value, options)));
  }

  async withTimeout(time: Duration, code: (ctx: Calls) => Promise<unknown>) {
    const scope = new Scope();
    const parent = this.#scope;
    if (parent.error) throw parent.error;
    const cancel = (error: Failure) => scope.cancel(error);
    const stopTimer = this.#timer(time, () => cancel(new Failure(timedOut, `the time of ${time} is over`)));
    parent.listeners.add(cancel);
    try {
      return await code(new Calls(this.#copy, scope));
    } catch (error) {
      const stopped = scope.error && failureOf(error)?.type === canceled;
      throw stopped && (error instanceof Failure || this.#copy.adopts("edri.cleanup")) ? scope.error : error;
    } finally {
      parent.listeners.delete(cancel);
      stopTimer();
      cancel(new Failure(canceled, "the code of withTimeout has ended"));
    }
  }

  withSignal(signal: AbortSignal): Calls {
    const scope = new Scope();
    const error = this.#canceled(signal);
    if (error) scope.cancel(error);
    else this.#onCancel(signal, (error) => scope.cancel(error));
    return new Calls(this.#copy, scope);
  }

  withoutCancel(): Calls {
    return new Calls(this.#copy, new Scope());
  }

  continueAsNew(value?: unknown, { version }: { version?: number } = {}): Promise<never> {
    this.#copy.mayChange();
    if (!version && !this.#copy.program.parsesInput) this.#copy.mustArrive(value, "input to continue with");
    this.#copy.onContinue?.(fromJSON(encodeValue({ op: "continue", value, version })) as Message);
    return new Promise(() => {});
  }

  version(name: string, min: number, max: number): number {
    const { versions, turn } = this.#copy;
    let is = versions.get(name);
    if (is !== undefined) return is;
    is = Object.hasOwn(turn.marks ?? {}, name) ? Number(turn.marks[name]) : turn.replay ? min : max;
    this.#copy.command({ op: "version", name, is, min, max });
    versions.set(name, is);
    return is;
  }

  upsert(attributes: object): void {
    this.#copy.command({ op: "upsert", attributes });
  }

  now(): Date {
    this.#copy.reads("clock");
    return new Date(this.#copy.turn.now);
  }

  random(): number {
    return Number(this.#bits() >> 11n) / 2 ** 53;
  }

  newId(): string {
    const hex = [this.#bits(), this.#bits()].map((bits) => bits.toString(16).padStart(16, "0")).join("");
    const variant = "89ab"[parseInt(hex[16], 16) % 4];
    return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-4${hex.slice(13, 16)}-${variant}${hex.slice(17, 20)}-${hex.slice(20)}`;
  }

  log(...values: unknown[]): void {
    const [first] = values;
    if (!this.#copy.turn.replay) unguarded(() => (typeof first === "function" ? first() : console.log(...values)));
  }

  #checkInput(workflow: { name: string } | string, value: unknown): void {
    if (takesAsIs(workflow)) this.#copy.mustArrive(value, `input of workflow ${workflow.name}`);
  }

  /** SplitMix64. Histories depend on it. */
  #bits(): bigint {
    this.#copy.mayChange();
    let z = (this.#copy.randomState = BigInt.asUintN(64, this.#copy.randomState + 0x9e3779b97f4a7c15n));
    z = BigInt.asUintN(64, (z ^ (z >> 30n)) * 0xbf58476d1ce4e5b9n);
    z = BigInt.asUintN(64, (z ^ (z >> 27n)) * 0x94d049bb133111ebn);
    return z ^ (z >> 31n);
  }

  #operation(command: Message, { signal }: Cancelable, read = (value: unknown) => value, throws?: readonly ErrorClass[]) {
    return this.#wait(signal, undefined, "", this.#begins(command, read, throws));
  }

  #begins(command: Message, read: (value: unknown) => unknown, throws?: readonly ErrorClass[]): Begin {
    const copy = this.#copy;
    const outcome = ({ value, error }: Message): unknown => {
      if (error) throw errorOf(copy, command, error, throws);
      return value;
    };
    return (settle) => {
      const seq = copy.begin(command);
      const awaited: Awaited = { op: command.op, onClose: command.onClose };
      const forget = () => copy.branches.awaited.delete(seq) && copy.operations.delete(seq);
      copy.branches.awaited.set(seq, awaited);
      copy.operations.set(seq, (news) => {
        forget();
        settle(() => read(outcome(news)));
      });
      return ({ type, message }) => {
        if (["spawn", "signal", "emit"].includes(command.op)) return false;
        if (copy.branches.spares(awaited)) {
          awaited.release = () => copy.operations.get(seq)?.({ error: { type, message } });
          return false;
        }
        awaited.canceled = true;
        copy.command({ op: "cancel", seq, message, timedOut: type === timedOut || undefined });
        // A step or child is only asked to end, and the code gets its outcome.
        return command.op !== "step" && command.op !== "child" && forget();
      };
    };
  }

  #receive(names: string[], options: WaitOptions, read: (signal: Message) => unknown): Promise<unknown> {
    return this.#waitFor(options, `signal ${names.join(" or ")}`, names, () => {
      const signal = this.#take(names);
      return signal && (() => read(signal));
    });
  }

  #take(names: string[]): Message | undefined {
    const { mailbox } = this.#copy;
    const index = mailbox.findIndex(({ name }) => names.includes(name));
    if (index < 0) return undefined;
    this.#copy.command({ op: "take", name: mailbox[index].name });
    return mailbox.splice(index, 1)[0];
  }

  /** Waits until poll returns a function, which then gives the result. */
  #waitFor(options: WaitOptions, what: string, signals: string[] | undefined, poll: () => (() => unknown) | undefined) {
    const copy = this.#copy;
    return this.#wait(options.signal, options.timeout, what, (settle) => {
      const wake = () => {
        let result;
        try {
          result = poll();
        } catch (error) {
          result = () => Promise.reject(error);
        }
        if (!result) return false;
        copy.waiters.delete(waiter);
        settle(result);
        return true;
      };
      const waiter: Waiter = { signals, wake };
      if (signals) copy.reads("peek");
      if (!wake()) copy.waiters.add(waiter);
      return () => copy.waiters.delete(waiter);
    });
  }

  #wait(signal: AbortSignal | undefined, timeout: Duration | undefined, what: string, begin: Begin): Promise<unknown> {
    if (!this.#copy.inTurn()) return new Promise(() => {});
    this.#copy.mayChange();
    return new Promise((resolve, reject) => {
      const early = this.#canceled(signal);
      if (early) return this.#copy.branches.abandons() || reject(early);
      let over = false;
      const cleanups: (() => void)[] = [];
      const settle: Settle = (result) => {
        over = true;
        for (const cleanup of cleanups) cleanup();
        try {
          resolve(result());
        } catch (error) {
          reject(error);
        }
      };
      const cancel = begin(settle);
      if (over) return;
      this.#copy.branches.count(1);
      cleanups.push(() => this.#copy.branches.count(-1));
      const stop = (error: Failure) => cancel(error) && settle(() => Promise.reject(error));
      cleanups.push(this.#onCancel(signal, stop));
      if (timeout !== undefined)
        cleanups.push(this.#timer(timeout, () => stop(new Failure(timedOut, `no ${what} within ${timeout}`))));
    });
  }

  /** Starts a timer that no scope cancels, and returns the function that stops it. */
  #timer(time: Duration, onDue: () => void): () => void {
    const { operations } = this.#copy;
    const seq = this.#copy.begin({ op: "timer", ms: Math.max(0, milliseconds(time)) });
    operations.set(seq, () => {
      operations.delete(seq);
      onDue();
    });
    return () => operations.delete(seq) && this.#copy.command({ op: "cancel", seq });
  }

  #canceled(signal?: AbortSignal): Failure | undefined {
    if (this.#scope.error || !signal?.aborted) return this.#scope.error;
    return signal.reason instanceof Failure ? signal.reason : new Failure(canceled, "the wait was canceled");
  }

  /** Calls a listener once, when the scope or the signal cancels. Returns the function that removes it. */
  #onCancel(signal: AbortSignal | undefined, listener: (error: Failure) => void): () => void {
    const remove = () => {
      this.#scope.listeners.delete(fire);
      signal?.removeEventListener("abort", fire);
    };
    const fire = () => {
      remove();
      const error = this.#canceled(signal);
      if (error && this.#copy.inTurn() && !this.#copy.looking) listener(error);
    };
    this.#scope.listeners.add(fire);
    if (signal) setMaxListeners(0, signal);
    signal?.addEventListener("abort", fire);
    return remove;
  }
}
