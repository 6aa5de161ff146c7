// Turns the calls of a workflow's code into commands. context.ts describes each call.

import type {
  BatchOptions,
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
import { accept, type Copy } from "./copy.js";
import { type Defined, nameOf, parse } from "../operations/event-types.js";
import type { Named, Schema } from "../types/schema.js";
import { type Duration, milliseconds } from "../values/duration.js";
import { Failure } from "../errors.js";
import { canceled, encodeValue, failureOf, timedOut } from "../operations/failures.js";
import { unguarded } from "../runtime/guards.js";
import { isAwaited } from "../runtime/awaited-promises.js";
import { fromJSON } from "../values/exact-json.js";
import { encodePassSignal } from "../operations/pass-signal.js";
import { decode } from "../reader.js";
import { receive } from "./signals.js";
import { doubt } from "../checks/mistakes-stored.js";
import { mustFit } from "./schema-checks.js";
import { Scope } from "./scope.js";
import { BatchWaiter, undecodedSignal } from "./signal-batches.js";
import { checkMethods } from "../checks/signatures.js";
import { ofContext } from "./signatures.js";
import type { NewEvent, Recorded } from "../types.js";
import { checkStored, takesAsIs } from "../values/round-trip.js";
import { Waits } from "./waits.js";
import type { Message } from "../wire.js";
import { encodeOptions, encodeRetry, type Step } from "./step-definitions.js";
import type { StepOverrides } from "../types/step-options.js";
import { namedPolicy, overridden } from "./step-overrides.js";

/** Reports whether a function cannot read any argument. Its length alone does not tell, because of rest parameters. */
function takesNothing(code: object): boolean {
  const source = Function.prototype.toString.call(code);
  return /^(async\s*)?(function\b[^(]*)?\(\s*\)/.test(source) && !/\barguments\b|\[native code\]/.test(source);
}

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
  readonly #waits: Waits;
  #controller?: AbortController;

  static {
    checkMethods(this.prototype, ofContext, (calls) => calls.#copy.judge);
  }

  constructor(copy: Copy, scope: Scope) {
    this.#copy = copy;
    this.#scope = scope;
    this.#waits = new Waits(copy, scope);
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

  run(step: Step, value?: unknown, options: StepOverrides & Cancelable = {}) {
    const { name, options: own } = step;
    this.#copy.mustArrive(value, `input of step ${name}`);
    const all = overridden(step, options, this.#copy.judge);
    if (options.queue && !this.#copy.turn.replay) this.#copy.host.queues.add(options.queue);
    const named = namedPolicy(all, options);
    const command = { op: "step", name, value, ...(Object.keys(all).length > 0 && encodeOptions(all)), ...(named && { namedRetry: encodeRetry(named) }) };
    return this.#waits.operation(command, options, undefined, own.throws);
  }

  sleep(time: Duration | Date, options: Cancelable = {}) {
    const ms = time instanceof Date ? time.getTime() - this.now().getTime() : milliseconds(time);
    return this.#waits.operation({ op: "timer", ms: Math.max(0, ms) }, options);
  }

  child(workflow: { name: string } | string, value?: unknown, options: ChildOptions = {}) {
    this.#checkInput(workflow, value);
    return this.#waits.operation(
      { op: "child", ...encodeStart(workflow, value, options), onClose: options.onClose },
      options,
    );
  }

  spawn(workflow: { name: string } | string, value?: unknown, options: SpawnOptions = {}) {
    this.#checkInput(workflow, value);
    this.#copy.mustArrive(options.firstSignal?.input, `input of signal ${options.firstSignal?.name}`);
    const passSignal = encodePassSignal({ ...options, signal: options.firstSignal });
    const read = (run: unknown) => ({ id: (run as Message).id, number: Number((run as Message).number) });
    return this.#waits.operation(
      { op: "spawn", ...encodeStart(workflow, value, options), with: options.firstSignal, passSignal },
      {},
      read,
    );
  }

  signalRun(id: string, name: string, value?: unknown) {
    this.#copy.mustArrive(value, `input of signal ${name}`);
    return this.#waits.operation({ op: "signal", id, name, value }, {});
  }

  emitAt(time: Date, stream: string, { type, data, schema }: NewEvent) {
    mustFit(this.#copy, schema, data, `event ${type} of emitAt`);
    checkStored(data, this.#copy.judge);
    return this.#waits.operation({ op: "emit", name: type, value: data, stream, atMs: time.getTime() }, {});
  }

  request(type: string | { type: string; response?: Schema }, value?: unknown, options: RequestOptions = {}) {
    const { stream, subject, retry, timeout, signal } = options;
    checkStored(value, this.#copy.judge);
    const command = { op: "request", name: nameOf(type), value, stream, subject, timeoutMs: milliseconds(timeout) };
    const schema = typeof type === "string" ? undefined : type.response;
    const read = (data: unknown) => (schema ? accept(this.#copy, schema, data, "the response") : data);
    return this.#waits.operation({ ...command, retry: encodeRetry(retry) }, { signal }, read);
  }

  nextEvent(type: Named, options: EventOptions = {}) {
    const { match, streamPrefix, filter, after } = options;
    const command = { op: "event", name: nameOf(type), match, streamPrefix, filter, after: after?.toString() };
    const read = async (value: unknown): Promise<Recorded> => {
      const event = decode(value as Message);
      return { ...event, data: await accept(this.#copy, (type as Defined).schema, event.data, event.type) };
    };
    return this.#waits.wait(options.signal, options.timeout, `event ${command.name}`, this.#waits.begins(command, read));
  }

  receive(name: string, { schema, ...options }: WaitOptions & Checking<unknown> = {}) {
    // The stack of the call names the line if the signal is wrong.
    const wrong = schema && new TypeError();
    const check = async (input: unknown, error: TypeError) => {
      try {
        return await parse(schema, input, `signal ${name}`);
      } catch (why) {
        throw undecodedSignal(this.#copy, name, error, why);
      }
    };
    return receive(this.#copy, this.#waits, [name], options, ({ input }) => (wrong ? check(input, wrong) : input));
  }

  receiveBatch(name: string, options: BatchOptions & Checking<unknown> = {}) {
    if ((options.max ?? 1) < 1) throw new TypeError(`max in options of receiveBatch is ${options.max}: pass 1 or more`);
    const { tracksInterest } = this.#copy;
    const mayTake = (): boolean => !tracksInterest || isAwaited(promise);
    const promise = this.#waits.wait(options.signal, undefined, "", (settle) => {
      const waiter = new BatchWaiter(this.#copy, this.#waits, name, options, settle, mayTake);
      this.#copy.reads("peek");
      if (tracksInterest || !waiter.wake()) this.#copy.waiters.add(waiter);
      return () => waiter.stop();
    });
    return promise;
  }

  receiveAny(names: readonly string[], options: WaitOptions = {}) {
    return receive(this.#copy, this.#waits, [...names], options, ({ name, input }) => ({ name, input }));
  }

  tryReceive(name: string) {
    this.#copy.reads("peek");
    const signal = this.#waits.take([name]);
    return signal && { input: signal.input };
  }

  until(condition: () => unknown, options: WaitOptions = {}) {
    return this.#waits.waitFor(options, "condition", undefined, () => {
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
    options: Checking<unknown> & { validate?(input: unknown): unknown } = {},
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

  compensate(undo: Step | ((ctx: Calls) => Promise<unknown>), input?: unknown, options?: StepOverrides): void {
    this.#copy.mayChange();
    this.#copy.mustArrive(input, `input of step ${undo.name}`);
    if (typeof undo === "function" && (input !== undefined || options !== undefined))
      doubt(this.#copy.judge, "compensate passes no input or options to a function: pass a step, or use them inside the function");
    const ctx = this.withoutCancel();
    const value = input === undefined ? input : fromJSON(encodeValue(input));
    const call = async () => (typeof undo === "function" ? undo(ctx) : ctx.run(undo, value, options));
    this.#copy.compensations.push({ name: undo.name, call });
    this.#copy.unfinished.count("compensation_owed", undo.name, 1);
  }

  async withTimeout(time: Duration, code: (ctx: Calls) => Promise<unknown>) {
    if (takesNothing(code))
      doubt(this.#copy.judge, "withTimeout cannot stop code that uses the outer context: write withTimeout(time, (ctx) => ...)");
    const scope = new Scope();
    const parent = this.#scope;
    if (parent.error) throw parent.error;
    const cancel = (error: Failure) => scope.cancel(error);
    let timeout: Failure | undefined;
    const stopTimer = this.#waits.timer(time, () => {
      timeout = new Failure(timedOut, `the time of ${time} is over`);
      this.#copy.unfinished.waitCanceled(timeout);
      cancel(timeout);
    });
    parent.listeners.add(cancel);
    try {
      return await code(new Calls(this.#copy, scope));
    } catch (error) {
      const stopped = scope.error && failureOf(error)?.type === canceled;
      const thrown = stopped && (error instanceof Failure || this.#copy.adopts("edri.cleanup")) ? scope.error : error;
      // The timeout only cancels the waits inside. The caller gets an error of its own, which it must read.
      throw timeout && thrown === timeout && this.#copy.settles ? new Failure(timedOut, timeout.message) : thrown;
    } finally {
      parent.listeners.delete(cancel);
      stopTimer();
      cancel(new Failure(canceled, "the code of withTimeout has ended"));
    }
  }

  withSignal(signal: AbortSignal): Calls {
    const scope = new Scope();
    const error = this.#waits.canceled(signal);
    if (error) scope.cancel(error);
    else this.#waits.onCancel(signal, (error) => scope.cancel(error));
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
    this.#copy.mayChange();
    return this.#copy.random.fraction();
  }

  newId(): string {
    this.#copy.mayChange();
    return this.#copy.random.uuid();
  }

  log(...values: unknown[]): void {
    const [first] = values;
    if (!this.#copy.turn.replay) unguarded(() => (typeof first === "function" ? first() : console.log(...values)));
  }

  #checkInput(workflow: { name: string } | string, value: unknown): void {
    if (takesAsIs(workflow)) this.#copy.mustArrive(value, `input of workflow ${workflow.name}`);
  }
}
