// Calls the functions of steps. An attempt outlives its connection, and is kept until the host forgets it.

import { Buffer } from "node:buffer";
import type { Client } from "../client.js";
import { register, settingsOf } from "../connection/client-settings.js";
import { newSeen, type Seen, within } from "../connection/revisions.js";
import { describe, type EdriError, Failure, Reject, Retry } from "../errors.js";
import { canceled, encodeFailure, encodeValue } from "../operations/failures.js";
import { fromJSON, toJSON } from "../values/exact-json.js";
import type { Judge } from "../warnings/judge.js";
import { type Link, maxLineBytes } from "../host/link.js";
import { callInside, type Middleware } from "../deliveries/middleware.js";
import { OutputWriter } from "./output-writer.js";
import { hasEffects } from "../operations/returned-effects.js";
import { runningStep } from "../runtime/running-step.js";
import { stackOf } from "./stacks.js";
import { asFailure } from "../workflows/declared-errors.js";
import { hasOlderRules } from "../workflows/rules-stored.js";
import { executing } from "../connection/traces.js";
import { checkValue } from "../values/round-trip.js";
import { isUnsendable } from "../warnings/refusals.js";
import { warn } from "../warnings/warnings.js";
import type { Message } from "../wire.js";
import type { Copies } from "../workflows/copies.js";
import type { Attempt, Step } from "../workflows/step-definitions.js";
import type { Write } from "../types/write.js";
import { Writes } from "../host/effects.js";

// A step may call heartbeat for each row. Only the last of this time is sent.
const beatMs = 20;

// A slower step or a larger result gets no early turn. See docs/internals/host-turns.md#early-turns.
const maxEarlyMs = 1000;
const maxEarlyLength = 64 << 10;

// The names, codes and classes with which Node, axios, got and generated API clients report an aborted signal.
const abortNames = new Set<unknown>(["AbortError", "ABORT_ERR", "ERR_CANCELED", "ERR_ABORTED", "APIUserAbortError"]);
const maxCauses = 10;

class MissingInput extends Failure {}

/** An attempt as the SDK keeps it. */
class Kept {
  readonly began = performance.now();
  ended?: number;
  /** Its number in this connection, while the host waits for its result. */
  id?: number;
  /** The members of its result and of its last heartbeat, as JSON without braces. */
  result?: string;
  beat?: string;
  beatAt = -Infinity;
  /** The host's offer of an early turn. It ends with the connection, or when the attempt fails. */
  early?: Message;
  beatTimer?: number;
  /** The next host does not want it. */
  lost = false;
  /** How long it may run while no host is heard, and whether it was interrupted for that reason. */
  cutOffMs = Infinity;
  isCutOff = false;
  effectId = "";
  /** The function has read its effect id, or has made effects. */
  mayHaveEffects = false;
  #controller?: AbortController;

  get controller(): AbortController {
    return (this.#controller ??= new AbortController());
  }

  interrupt(reason: string): void {
    if (this.ended === undefined)
      this.controller.abort(new Failure(canceled, `the attempt was interrupted: ${reason}`));
  }
}

const keptKey = Symbol("kept");

function readEffectId(this: { [keptKey]: Kept }): string {
  this[keptKey].mayHaveEffects = true;
  return this[keptKey].effectId;
}

function readSignal(this: { [keptKey]: Kept }): AbortSignal {
  return this[keptKey].controller.signal;
}

/**
 * All attempts share their getters. V8 would keep a new getter, with all that it refers to, until a full collection.
 * They are own properties, so that `{ ...attempt }` has their values.
 */
function withGetters(kept: Kept, attempt: Omit<Attempt, "effectId" | "signal">): Attempt {
  Object.defineProperty(attempt, keptKey, { value: kept });
  Object.defineProperty(attempt, "effectId", { get: readEffectId, enumerable: true, configurable: true });
  Object.defineProperty(attempt, "signal", { get: readSignal, enumerable: true, configurable: true });
  return attempt as Attempt;
}

export class Attempts {
  readonly #steps = new Map<string, Step>();
  readonly #byKey = new Map<string, Kept>();
  readonly #byId = new Map<number, Kept>();

  constructor(
    steps: readonly Step[],
    private readonly link: Link,
    private readonly copies: Copies,
    private readonly client: Client,
    private readonly judge: Judge,
    private readonly around: readonly Middleware[] = [],
  ) {
    for (const step of steps) {
      if ((this.#steps.get(step.name) ?? step) !== step) throw new TypeError(`two steps have the name ${step.name}`);
      this.#steps.set(step.name, step);
    }
  }

  get held(): Message[] {
    return [...this.#byKey].map(([key, { began, ended }]) => {
      return { key, ageMs: Math.round((ended ?? performance.now()) - began), done: ended !== undefined };
    });
  }

  step(message: Message): void {
    const { id, key, attach } = message;
    if (!attach) this.forget(key);
    const kept = this.#byKey.get(key) ?? new Kept();
    if (attach && !this.#byKey.has(key)) {
      kept.result = failed(
        new Failure("edri.outcome_unknown", "the worker does not have the attempt", { final: true }),
      );
    } else this.#byKey.set(key, kept);
    kept.id = id;
    kept.early = message.early;
    kept.cutOffMs = message.cutOffMs ?? Infinity;
    this.#byId.set(id, kept);
    if (!attach) return void this.#run(kept, message);
    if (kept.beat !== undefined) this.#beat(kept);
    this.#report(kept);
  }

  cancel({ id, reason }: Message): void {
    const kept = this.#byId.get(id);
    if (kept && (reason === "gone" || reason === "shutdown")) kept.lost = true;
    kept?.interrupt(reason);
  }

  forget(key: string): void {
    this.#byKey.get(key)?.interrupt("gone");
    this.#byKey.delete(key);
  }

  disconnected(): void {
    for (const kept of this.#byId.values()) kept.id = undefined;
    this.#byId.clear();
    for (const [key, kept] of this.#byKey) if (kept.lost) this.#byKey.delete(key);
  }

  /** Stops the attempts that another worker may have taken over, because no host has been heard for this time. */
  silent(ms: number): void {
    for (const kept of this.#byKey.values()) {
      if (ms < kept.cutOffMs || kept.controller.signal.aborted) continue;
      kept.isCutOff = true;
      kept.interrupt("the worker reaches no node");
    }
  }

  close(): void {
    for (const key of this.#byKey.keys()) this.forget(key);
  }

  async #run(kept: Kept, message: Message): Promise<void> {
    const { name, memo, attempt: number, effectId, run: runId, workflow, heartbeat: details } = message;
    // A refusal would come after the step's side effect, so a run with older rules keeps its tolerance.
    const judge = { ...this.judge, toleratesLoss: hasOlderRules(message) };
    const writes = new Writes(judge);
    const seen = newSeen(this.link.epoch);
    kept.effectId = effectId;
    let hasReturned = false;
    let output: OutputWriter | undefined;
    let takesOutput = true;
    const putBlob: Attempt["putBlob"] = (data, options) => {
      const signal = options?.signal ? AbortSignal.any([options.signal, kept.controller.signal]) : kept.controller.signal;
      return this.client.putBlob(data, { ...options, name: options?.name ?? runId, signal });
    };
    const attempt = withGetters(kept, {
      number,
      runId,
      workflow,
      details,
      memo,
      client: withPut(this.client, putBlob),
      commit: (...effects: Write[]) => {
        if (kept.ended !== undefined) return this.#warnOfLateCommit(name, runId);
        writes.add(effects);
        kept.mayHaveEffects = true;
      },
      output: (item: unknown) => {
        if (!takesOutput) return this.#warnOfLateCommit(name, runId);
        output ??= new OutputWriter(this.client, message);
        output.add(item);
      },
      putBlob,
      heartbeat: (details?: unknown) => {
        kept.beat = details === undefined ? (kept.beat ?? "") : `,"details":${encodeDetails(details)}`;
        if (performance.now() - kept.beatAt >= beatMs) this.#beat(kept);
        else kept.beatTimer ??= setTimeout(() => this.#beat(kept), beatMs);
      },
    });
    try {
      const value = await within(seen, () => this.#call(message, attempt, kept));
      takesOutput = false;
      if (output) writes.add([await output.finish()]);
      const effects = await writes.fields();
      hasReturned = true;
      if (hasEffects(value)) {
        kept.mayHaveEffects = true;
        refuseResult(`step ${name} returns effects, which would not be committed: pass them to attempt.commit, or wrap them in an object if they are data`);
      }
      if (message.rules) checkValue(value, `result of step ${name}`, { ...judge, refuse: refuseResult });
      checkRevisions(seen, effects);
      kept.result = succeeded(value, effects);
    } catch (thrown) {
      takesOutput = false;
      kept.early = undefined;
      output?.discard();
      try {
        this.#fail(kept, message, thrown, hasReturned && kept.mayHaveEffects);
      } catch {
        // A getter of the error has thrown, or the program's logger.
        kept.result ??= failed(thrown instanceof Failure ? thrown : describe(thrown));
      }
    }
    seen?.end();
    kept.ended = performance.now();
    if (kept.beatTimer !== undefined) this.#beat(kept);
    this.#report(kept);
  }

  /** Calls a step's function inside its span and the middleware. */
  #call(message: Message, attempt: Attempt, kept: Kept): unknown {
    const { name, run, memo, ref } = message;
    const step = this.#steps.get(name);
    if (!step) throw new Failure("edri.not_found", `the worker has no step ${name}: list it in the option steps of work`);
    const json = ref && this.link.inputs.get(ref);
    if (ref && !json) throw new MissingInput("edri.not_found", `the worker has lost the input of step ${name}`, { final: true });
    const input: unknown = ref ? fromJSON(json) : message.input;
    const work = { name, run, memo };
    const call = () => runningStep.run({ name, attempt: kept }, () => step.run(input as never, attempt));
    return executing(message, this.around.length > 0 ? () => callInside(this.around, work, call) : call);
  }

  /** Sets the result of a failed attempt. hasWorked says that its function has returned, and may have had effects. */
  #fail(kept: Kept, message: Message, thrown: unknown, hasWorked: boolean): void {
    const { name, attempt: number, run: runId, maxAttempts } = message;
    const options = this.#steps.get(name)?.options;
    let error = asFailure(thrown, options?.throws ?? []);
    const verdict = error;
    if (verdict instanceof Retry || (verdict instanceof Reject && !isUnsendable(verdict))) {
      error = new Failure(verdict.name, verdict.message, { final: verdict instanceof Reject });
    }
    const listed = options?.retry?.nonRetryable;
    if (error instanceof Error && !(error instanceof Failure) && listed?.includes(error.constructor.name) && !listed.includes(error.name)) {
      error = new Failure(error.constructor.name, encodeFailure(error).message); // the class has not set its name
    }
    const cannotPass = !(error instanceof Failure) && isUnsendable(error);
    if (cannotPass) error = new Failure("edri.invalid", `step ${name}: ${describe(error)}`, { final: true });
    const { aborted, reason } = kept.controller.signal;
    const gaveUp = aborted && isAbort(error, reason);
    const isDeclared =
      error instanceof Failure ? !String(error.type).startsWith("edri.") : error instanceof Error && listed?.includes(error.name);
    const expected = gaveUp || isDeclared || error === reason;
    kept.result = failed(gaveUp ? reason : error, stackOf(thrown));
    if (gaveUp && kept.isCutOff) kept.result += ',"cutOff":true';
    if (verdict instanceof Retry && Number.isFinite(verdict.delayMs)) kept.result += members({ retryMs: verdict.delayMs });
    // The code would not compensate a step that has failed, and expects no failure of a step with unlimited attempts.
    const isRefused = error instanceof Failure && error.type === "edri.invalid";
    if ((isRefused && hasWorked) || (cannotPass && !maxAttempts) || error instanceof MissingInput) kept.result += ',"pause":true';
    if (!expected) this.judge.warn(`edri: step ${name} of run ${runId}: attempt ${number} failed`, error);
  }

  /** Does not throw: nothing awaits the caller, so Node would exit with all other steps. */
  #warnOfLateCommit(step: string, run: string): void {
    const message = `step ${step} of run ${run} has ended, so these effects are lost: await this code in the step`;
    warn(this.judge, "ignored-effects", message, { withPlace: true });
  }

  /** Sends the last heartbeat. It needs no timer for that, since the step may keep the thread busy. */
  #beat(kept: Kept): void {
    clearTimeout(kept.beatTimer);
    kept.beatTimer = undefined;
    kept.beatAt = performance.now();
    if (kept.id === undefined) return;
    this.link.send(`{"beat":{"id":${kept.id}${kept.beat}}}`);
    this.link.flush();
  }

  #report(kept: Kept): void {
    if (kept.id === undefined || kept.result === undefined) return;
    const { early, result } = kept;
    const tookMs = performance.now() - kept.began;
    if (early && tookMs < maxEarlyMs && result.length < maxEarlyLength && this.copies.mayPlayEarly(early)) {
      const nowUs = early.nowUs + Math.floor(tookMs * 1000);
      this.link.send(`{"result":{"id":${kept.id},"earlyUs":${nowUs}${result}}}`);
      const news = fromJSON(`{"seq":${early.seq}${result}}`);
      this.copies.turn({ copy: early.copy, now: Math.floor(nowUs / 1000), events: early.events, news: [news] });
    } else {
      this.link.send(`{"result":{"id":${kept.id}${result}}}`);
    }
    this.#byId.delete(kept.id);
    kept.id = undefined;
  }
}

/** Reports whether an error or one of its causes comes from an aborted signal. A step's own Failure keeps its meaning. */
function isAbort(error: unknown, reason: unknown, depth = maxCauses): boolean {
  if (!(error instanceof Error) || depth === 0) return false;
  if (error instanceof Failure) return error === reason || error.name === "AbortError";
  const names = [error.name, (error as { code?: unknown }).code, error.constructor.name];
  return names.some((name) => abortNames.has(name)) || isAbort(error.cause, reason, depth - 1);
}

/** Fails the attempt as the cluster's refusal would, if its effects expect a revision that may be from before a restore. */
function checkRevisions(seen: Seen | undefined, effects: Message): void {
  try {
    seen?.checkEffects(effects);
  } catch (error) {
    const { code, detail, message } = error as EdriError;
    throw new Failure("edri.refused", `the effects of the step cannot be committed: ${message}`, { details: { code, message: detail } });
  }
}

function refuseResult(message: string): never {
  throw new Failure("edri.invalid", message, { final: true });
}

function members(message: Message): string {
  const text = toJSON(message).slice(1, -1);
  return text && "," + text;
}

function failed(error: unknown, stack?: string): string {
  return members({ error: encodeFailure(error), stack });
}

/** A result that cannot be sent is final: another attempt would repeat the work, and fail in the same way. */
function succeeded(value: unknown, effects: Message): string {
  let text;
  try {
    text = members({ value, ...effects });
  } catch (error) {
    throw new Failure("edri.invalid", `the step's result: ${describe(error)}`, { final: true });
  }
  if (Buffer.byteLength(text) < maxLineBytes) return text;
  throw new Failure("edri.too_large", "the step's result and effects have over 8 MiB", { final: true });
}

function encodeDetails(details: unknown): string {
  const text = encodeValue(details);
  if (Buffer.byteLength(text) > 64 << 10)
    throw new Failure("edri.too_large", "a heartbeat's details have over 64 KiB", { final: true });
  return text;
}

/** Returns a client whose puts end with an attempt. The run may be erased by then, and nothing would delete the blob. */
function withPut(client: Client, putBlob: Client["putBlob"]): Client {
  const proxy = new Proxy(client, {
    get(_, key): unknown {
      if (key === "putBlob") return putBlob;
      const value: unknown = Reflect.get(client, key);
      return typeof value === "function" && key !== "constructor" ? value.bind(client) : value; // a proxy has no private fields
    },
  });
  register(proxy, settingsOf(client));
  return proxy;
}
