// Reads a run's output. Several attempts of a step may write at the same time, so the reader counts their items apart.

import { EdriError, RunFailed } from "../errors.js";
import { readEvents } from "../reader.js";
import { wait } from "./runs.js";
import type { Transport } from "../transport.js";
import type { Recorded, Run } from "../types.js";
import { encodeRun, type Message } from "../wire.js";

/** A change to the output of one call of a step. */
export interface OutputPart<T = unknown> {
  /** Identifies the call. All attempts of the call have the same value. */
  call: string;
  /** The name of the step. */
  step: string;
  /** The items to add to the call's output. */
  items: T[];
  /** If true, discard the call's earlier items first. */
  replaces: boolean;
  /** The step has succeeded, and the call's output is complete. */
  done: boolean;
  /** Pass it as the option `after` to resume after this part. */
  position: string;
}

/** The options of Client.output. */
export interface OutputOptions {
  /** The position of the last part that you have. By default the output is read from its beginning. */
  after?: string;
  /** Aborts the read. The run goes on. */
  signal?: AbortSignal;
}

/** The first and last revisions of the pieces of a run's history. */
type Ranges = number[][];

interface Call {
  run: number;
  /** The revision of the step's result, or else the history's last revision when the call's attempt began. */
  revision: number;
  step: string;
  /** The position of each try's first event, and the number of its items. */
  tries: Map<string, { first: number; count: number }>;
  shown?: string;
  done: boolean;
}

const isOutput = ({ type, data }: Recorded<Message>): boolean =>
  (type === "output.part" || type === "output.done") && !!data?.try && !!data.origin?.history?.length;

const deleted = (call: Call) => new EdriError("compacted", `a part of the output of step ${call.step} has been deleted`);

export class OutputReader<T> {
  readonly #calls = new Map<string, Call>();
  /** The latest known run of the chain that continue-as-new, resets and retries make. */
  #run: Message = {};
  #firstRun = 0;
  #firstRevision = 0;
  #newestWriter = 0;
  #position = "";
  #nextEvent?: number;
  /** The caller already has the parts up to here. */
  #catchingUp: boolean;

  constructor(
    private readonly transport: Transport,
    private readonly options: OutputOptions,
  ) {
    this.#catchingUp = !!options.after;
  }

  async *read(run: Run | string): AsyncGenerator<OutputPart<T>, void> {
    const { after } = this.options;
    if (after && !/^[1-9]\d*\/./.test(after)) throw new EdriError("invalid", `${after} is not the position of an output part`);
    await this.#get({ ...encodeRun(run), ...(after && { number: after.split("/")[0] }) });
    this.#firstRun = Number(this.#run.original ?? this.#run.first ?? this.#run.number);
    this.#firstRevision = this.#ranges("history")[0]?.[0];
    const known = Number(this.#run.number);
    yield* this.#readStream(false, this.options.signal);
    if (this.#catchingUp) throw new EdriError("compacted", `the output no longer has ${after}: read it again without after`);
    yield* this.#reach(known);
    while (this.#run.status === "RUNNING" || this.#run.next) {
      if (!this.#run.next) yield* this.#tail();
      await this.#findLatestRun();
    }
    yield* this.#readStream(false, this.options.signal);
    yield* this.#reach(Number(this.#run.number));
    if (this.#run.status === "COMPLETED") yield* this.#withdraw((call) => !call.done);
  }

  /** Follows the stream until the run ends. */
  async *#tail(): AsyncGenerator<OutputPart<T>, void> {
    const { signal } = this.options;
    signal?.throwIfAborted();
    const over = new AbortController();
    const stop = () => over.abort();
    signal?.addEventListener("abort", stop);
    const ended = wait(this.transport, { id: this.#run.id, number: Number(this.#run.number) }, over.signal);
    ended.then(stop, stop);
    try {
      yield* this.#readStream(true, over.signal);
    } catch (error) {
      signal?.throwIfAborted();
      if (!over.signal.aborted) throw error;
      await ended.catch((why: unknown) => why instanceof RunFailed || Promise.reject(why));
    } finally {
      signal?.removeEventListener("abort", stop);
      stop();
    }
  }

  async *#readStream(follow: boolean, signal?: AbortSignal): AsyncGenerator<OutputPart<T>, void> {
    const query = { stream: `output/${this.#run.id}`, start: this.#nextEvent, signal };
    for await (const event of readEvents<Message>(this.transport, query, follow)) {
      if (isOutput(event) && (await this.#isOfThisRun(event))) yield* this.#take(event);
      this.#nextEvent = event.position + 1;
    }
  }

  /** Runs that reuse an id share the stream, and a worker of a replaced run may still write to it. */
  async #isOfThisRun({ data }: Recorded<Message>): Promise<boolean> {
    const run = Number(data.origin.run);
    if (run < this.#firstRun && data.origin.history[0][0] !== this.#firstRevision) return false;
    if (run > Number(this.#run.number)) await this.#findLatestRun();
    return run <= Number(this.#run.number) && run >= this.#newestWriter && !this.#isUndone(data.origin.history[0][0]);
  }

  async *#take({ type, id, data, position: at }: Recorded<Message>): AsyncGenerator<OutputPart<T>, void> {
    const { origin, step, index = 0, items = [] } = data;
    const run = Number(origin.run);
    const revision = origin.history.at(-1)[1];
    yield* this.#reach(run, revision);
    let call = this.#calls.get(origin.call);
    if (call?.run !== run) {
      call = { run, revision, step, tries: new Map(), done: false };
      this.#calls.set(origin.call, call);
    }
    const isNew = !call.tries.has(data.try);
    const { first, count } = call.tries.get(data.try) ?? { first: at, count: 0 };
    if (call.done || index < count) return;
    if (index > count) throw deleted(call);
    const replaces = data.try !== call.shown;
    const wins = type === "output.done";
    // This comes before any change of the call, because #tail ignores a late error and the event is then taken again.
    const earlier = replaces && wins && index > 0 && !this.#catchingUp ? await this.#itemsOf(call, data.try, first, index) : [];
    call.tries.set(data.try, { first, count: count + items.length });
    call.done = wins;
    if (replaces && !isNew && !call.done) return;
    call.shown = data.try;
    if (call.done) {
      call.tries.clear();
      call.revision = revision;
    }
    const position = `${origin.run}/${id}`;
    this.#position = position;
    if (this.#catchingUp) this.#catchingUp = position !== this.options.after;
    else yield { call: origin.call, step, items: earlier.concat(items), replaces, done: call.done, position };
  }

  /** Reads the first items of a try again. The reader keeps no items, because an older try rarely wins. */
  async #itemsOf(call: Call, name: string, start: number, count: number): Promise<T[]> {
    const items: T[] = [];
    const query = { stream: `output/${this.#run.id}`, start, signal: this.options.signal };
    for await (const event of readEvents<Message>(this.transport, query, false)) {
      const { data } = event;
      if (!isOutput(event) || data.try !== name || (data.index ?? 0) !== items.length) continue;
      for (const item of data.items ?? []) items.push(item);
      if (items.length >= count) return items;
    }
    throw deleted(call);
  }

  /** Moves on to a later run. Withdraws the calls that a repair has discarded, and the calls without a result. */
  *#reach(run: number, now = Infinity): Generator<OutputPart<T>> {
    if (run <= this.#newestWriter) return;
    this.#newestWriter = run;
    yield* this.#withdraw((call) => !call.done || this.#isUndone(call.revision, now));
  }

  /** Reports whether a revision had been undone when the history reached the revision `now`. */
  #isUndone(revision: number, now = Infinity): boolean {
    return this.#ranges("undone").some(([from, to]) => from <= revision && revision <= to && to < now);
  }

  *#withdraw(selects: (call: Call) => boolean): Generator<OutputPart<T>> {
    for (const [name, call] of this.#calls) {
      if (!selects(call)) continue;
      this.#calls.delete(name);
      if (!this.#catchingUp) yield { call: name, step: call.step, items: [], replaces: true, done: false, position: this.#position };
    }
  }

  #ranges(name: "history" | "undone"): Ranges {
    return (this.#run[name] ?? []).map(({ from, to }: Message) => [Number(from), Number(to)]);
  }

  async #findLatestRun(): Promise<void> {
    do {
      await this.#get({ id: this.#run.id, number: this.#run.next ?? this.#run.number });
    } while (this.#run.next);
  }

  async #get(run: Message): Promise<void> {
    this.#run = await this.transport.call("Workflows/Get", run, { signal: this.options.signal });
  }
}
