import type { Arrived } from "./values/decoded-types.js";
import { Batcher } from "./connection/batcher.js";
import { SharingSessions } from "./connection/commit-many.js";
import { deleteBlob, putBlob, readBlob } from "./client/blobs.js";
import { entries, readKeys } from "./client/buckets.js";
import { eraseOwner, showOwner, waitErased } from "./client/owners.js";
import { type OpenedTunnel, openTunnel, type TunnelOptions } from "./tunnels/caller-end.js";
import { connectionOf } from "./connection/addresses.js";
import { Consumer } from "./consumer.js";
import * as definitions from "./operations/event-types.js";
import { withDefaultId } from "./operations/delayed.js";
import { hasCode } from "./errors.js";
import { existed } from "./client/delete-result.js";
import { follow } from "./client/follow-reads.js";
import { uniqueId } from "./runtime/guards.js";
import { register } from "./connection/client-settings.js";
import type { Judge } from "./warnings/judge.js";
import { commitOnce } from "./operations/idempotency.js";
import * as rules from "./checks/options.js";
import { warnOnConsole } from "./connection/outage.js";
import { type OutputOptions, type OutputPart, OutputReader } from "./client/output.js";
import { encodePassSignal } from "./operations/pass-signal.js";
import { decodeQueue, encodeSet, type QueueState } from "./client/queues.js";
import type { Blob, BlobData, BlobOptions, EraseOptions, KeyLimits, Limits, OwnerErasure, OwnerOptions, OwnerReport } from "./types/public.js";
import { readBatches, readEvents } from "./reader.js";
import { type RepairPreview, Repairs, type ResetOptions, type RetryOptions } from "./client/repairs.js";
import { call } from "./client/requests.js";
import { checked, shape, withoutUndefined } from "./checks/rules.js";
import * as runs from "./client/runs.js";
import { setSchedule, triggerSchedule } from "./client/schedules.js";
import { checkMethods } from "./checks/signatures.js";
import { iterators, ofClient } from "./client/signatures.js";
import { subscribe, waitHandled, warnOfMembers } from "./client/subscribe.js";
import { sending } from "./connection/traces.js";
import { Transport } from "./transport.js";
import type {
  Appended,
  Batch,
  BucketOptions,
  CallOptions,
  Change,
  ClientOptions,
  ConsumeOptions,
  Delivery,
  Due,
  Entry,
  Expected,
  Handler,
  InBucket,
  Later,
  NewEvent,
  Once,
  Op,
  PutOptions,
  Query,
  ReadQuery,
  Recorded,
  Resume,
  Run,
  RunState,
  Schedule,
  StartOptions,
  SubscribeOptions,
  WatchOptions,
} from "./types.js";
import { readUpload, type Upload } from "./deliveries/uploads.js";
import { watch } from "./client/key-watch.js";
import * as wire from "./wire.js";

/** A client of one cluster. Calls throw EdriError if they fail. Writes may also throw OutcomeUnknown. */
export class Client {
  readonly #judge: Judge;
  readonly #transport: Transport;
  readonly #sessions: SharingSessions;
  readonly #batcher: Batcher;
  readonly #repairs: Repairs;
  readonly #source: string;
  readonly #closed = new AbortController();

  static {
    checkMethods(this.prototype, ofClient, (client) => client.#judge, iterators);
  }

  constructor(options: ClientOptions = {}) {
    const judge = rules.judgeOf(options);
    options = checked(shape(rules.client), options, "options of Client", judge);
    this.#judge = { ...judge, warn: options.warn ?? warnOnConsole };
    const { nodes, hosts } = connectionOf(options);
    this.#transport = new Transport(nodes, options.timeoutMs ?? 30_000, this.#judge);
    this.#sessions = new SharingSessions(this.#transport);
    this.#batcher = new Batcher(
      this.#transport,
      (ops, each, tries) => this.#sessions.commit(ops, each, tries),
      (commits) => this.#sessions.commitMany(commits),
    );
    this.#repairs = new Repairs(this.#transport, this.#sessions);
    register(this, { hosts, judge: this.#judge, transport: this.#transport, sessions: this.#sessions });
    this.#source = options.source ?? "/typescript";
  }

  /** Ends watches, sessions and connections. Call it after all other calls have ended. */
  async close(): Promise<void> {
    this.#closed.abort();
    this.#transport.watches.end();
    await this.#sessions.close();
    this.#transport.close();
  }

  /**
   * Executes all operations or none. Returns the history's last position after them.
   * A repeat with an idempotency key returns the position of the earlier commit's first event.
   * A commit that has a duplicate event and other changes than appends fails.
   */
  async commit(ops: readonly Op[], { idempotencyKey }: Once = {}): Promise<number> {
    const checking = definitions.checkOps(ops);
    if (checking) await checking;
    const encoded = ops.map((op) => wire.encodeOp(op, this.#source, this.#judge));
    const { position } = await sending(encoded, (traced) =>
      idempotencyKey === undefined
        ? this.#batcher.addCommit(traced)
        : commitOnce(this.#batcher, idempotencyKey, ops, traced),
    );
    return Number(position ?? 0);
  }

  /** Appends an event to a stream. */
  async append(stream: string, event: NewEvent, options: Expected & Once = {}): Promise<Appended> {
    const { appended } = await this.#execute({ ...options, op: "append", stream, event }, options.idempotencyKey);
    const { position, revision = 0, duplicate = false } = appended;
    return { position: Number(position), revision: Number(revision), duplicate };
  }

  /** Appends an event at a later time. */
  async appendLater(stream: string, event: NewEvent, due: Due): Promise<Later> {
    const name = { source: event.source || this.#source, id: event.id || uniqueId() };
    const { appendsLater } = await this.#execute({ ...due, op: "appendLater", stream, event: withDefaultId(event, name.id) });
    return { ...name, at: wire.decodeTime(appendsLater.at) ?? new Date(0) };
  }

  /** Takes a delayed event back, and reports whether it was still waiting. */
  cancelLater({ source, id }: Pick<Later, "source" | "id">): Promise<boolean> {
    return existed(this.#batcher.add({ cancelLater: { source, id } }));
  }

  /** Yields the matching events, including all that were acknowledged before. */
  read<T = unknown>(query: ReadQuery = {}): AsyncGenerator<Recorded<T>, void> {
    return readEvents(this.#transport, query, false);
  }

  /** Like read, and then waits for new events. It reconnects for as long as the cluster is unavailable. */
  follow<T = unknown>(query: Query = {}): AsyncGenerator<Recorded<T>, void> {
    return follow(this.#transport, query, readEvents<T>);
  }

  /** Like read, in batches with cursors. */
  readBatches<T = unknown>(query: ReadQuery & Resume = {}): AsyncGenerator<Batch<T>, void> {
    return readBatches(this.#transport, query, false);
  }

  /** Like follow, in batches with cursors. While no event matches, an empty batch comes every 5 s. */
  followBatches<T = unknown>(query: Query & Resume = {}): AsyncGenerator<Batch<T>, void> {
    return follow(this.#transport, query, readBatches<T>);
  }

  /** Returns a key, or undefined if it does not exist. A missing bucket fails with "not_found". */
  async get<T = unknown>(key: string, { bucket = "default" }: InBucket = {}): Promise<Entry<T> | undefined> {
    const message = await readKeys(this.#transport, "Keys/Get", { bucket, key });
    return message && wire.decodeEntry(message);
  }

  /** Yields the keys with a prefix, in order. It reads them in pages, so they are not one snapshot. */
  entries<T = unknown>(prefix = "", { bucket = "default" }: InBucket = {}): AsyncGenerator<Entry<T>, void> {
    return entries(this.#transport, bucket, prefix);
  }

  /** Sets a key and returns its new revision. A string is stored as text, a Uint8Array as it is, the rest as JSON. */
  async put(key: string, value: unknown, options: PutOptions = {}): Promise<number> {
    return Number((await this.#execute({ ...options, op: "put", key, value })).keyChanged.revision);
  }

  /** Deletes a key and reports whether it existed. */
  async delete(key: string, options: InBucket & Expected = {}): Promise<boolean> {
    return "revision" in (await this.#execute({ ...options, op: "delete", key })).keyChanged;
  }

  /** Yields each change of the keys with a prefix, until the client is closed. It reconnects during an outage. */
  watch<T = unknown>(prefix = "", options: WatchOptions = {}): AsyncGenerator<Change<T>, void> {
    return watch(this.#transport, prefix, options);
  }

  /** Creates a bucket, or changes these settings of it. A setting that is left out stays. */
  async createBucket(name: string, options: BucketOptions = {}): Promise<void> {
    const { history, maxValueBytes, maxKeys } = options;
    const times = { ttl: wire.nanoseconds(options.ttlMs), keepDeleted: wire.nanoseconds(options.keepDeletedMs) };
    const { config: was } = await this.#stored("Keys/GetBucket", name);
    const config = { ...was, ...withoutUndefined({ history, maxValueBytes, maxKeys, ...times }) };
    await this.#sessions.commit([{ createBucket: { name, config, ensure: true } }]);
  }

  /** Deletes a bucket with all its keys, and reports whether it existed. */
  deleteBucket(name: string): Promise<boolean> {
    return existed(this.#sessions.commit([{ deleteBucket: { name } }]));
  }

  /** Stores up to 1 GiB. The same name and bytes give the same blob, so a put that has failed can be repeated. */
  putBlob(data: BlobData, options: BlobOptions): Promise<Blob> {
    return putBlob(this.#transport, data, options);
  }

  /** Yields the bytes of a blob in pieces, until the `signal` aborts. The last piece comes only if the digest is right. */
  readBlob(blob: Pick<Blob, "id"> | string, { signal }: { signal?: AbortSignal } = {}): AsyncGenerator<Uint8Array, void> {
    return readBlob(this.#transport, blob, signal);
  }

  /** Deletes a blob, if it exists. */
  deleteBlob(blob: Pick<Blob, "id"> | string): Promise<void> {
    return deleteBlob(this.#transport, blob);
  }

  /** Counts the data whose name is the owner, such as "customer/c-3", or begins with the owner and a slash. */
  showOwner(owner: string, options: OwnerOptions = {}): Promise<OwnerReport> {
    return showOwner(this.#transport, owner, options);
  }

  /** Erases the data that showOwner counts from the disks of all nodes, and returns the receipt. */
  eraseOwner(owner: string, options: EraseOptions = {}): Promise<OwnerErasure> {
    return eraseOwner(this.#transport, owner, options);
  }

  /** Waits for the receipt of an owner's latest erasure, until the `signal` aborts. Fails with "check_failed" if it needs a person. */
  waitErased(owner: string, { signal }: { signal?: AbortSignal } = {}): Promise<OwnerErasure> {
    return waitErased(this.#transport, owner, signal);
  }

  /** Creates a schedule, or changes it. An option that is left out stays, and a paused schedule stays paused. */
  async schedule(name: string, schedule: Schedule): Promise<void> {
    const before = await this.#stored("Schedules/Get", name);
    await setSchedule(this.#sessions, this.#transport, name, before, schedule, this.#source);
  }

  /** Stops a schedule from firing. The note tells operators why. */
  async pauseSchedule(name: string, note = ""): Promise<void> {
    await this.#sessions.commit([{ pauseSchedule: { name, note, paused: true } }]);
  }

  /** Lets a paused schedule go on with the times after now. */
  async resumeSchedule(name: string): Promise<void> {
    await this.#sessions.commit([{ pauseSchedule: { name } }]);
  }

  /** Fires a schedule now, even a paused one. Returns false if the overlap policy or the action's conditions skip the fire. */
  async triggerSchedule(name: string): Promise<boolean> {
    return triggerSchedule(this.#sessions, name);
  }

  /** Deletes a schedule, and reports whether it existed. */
  deleteSchedule(name: string): Promise<boolean> {
    return existed(this.#sessions.commit([{ deleteSchedule: { name } }]));
  }

  /**
   * Replaces a set of event types in the cluster. A change that refuses earlier events needs a `breakReason`.
   * `closed` lists the prefixes under which unregistered types are refused.
   */
  async applyTypes(
    set: string,
    types: readonly definitions.Defined[],
    { closed, breakReason }: { closed?: readonly string[]; breakReason?: string } = {},
  ): Promise<void> {
    const file = wire.toBase64(new TextEncoder().encode(definitions.typesFile(set, types, closed)));
    await this.#transport.call("Types/Apply", { file, name: set, breakReason });
  }

  /**
   * Creates a subscription, or sets these settings of it. An option that is left out gets its default.
   * Settings without an option stay as they are. The call is refused if it lacks a stored ordering key, unless it raises the version.
   */
  subscribe(name: string, options: SubscribeOptions = {}): Promise<void> {
    return subscribe(this.#transport, this.#sessions, name, options);
  }

  /** Deletes a subscription, and reports whether it existed. */
  async unsubscribe(name: string): Promise<boolean> {
    await warnOfMembers(this.#transport, name);
    return existed(this.#sessions.commit([{ deleteSubscription: { name } }]));
  }

  /**
   * Waits until a subscription has handled all events up to a position, by default the last.
   * Returns the positions of the dead letters among them, of the events that these hold back, and of any lost events.
   * Each list has at most 100 positions. The `signal` aborts the wait.
   */
  waitHandled(
    name: string,
    position = 0,
    { signal }: { signal?: AbortSignal } = {},
  ): Promise<{ dead: number[]; held: number[]; lost?: number[] }> {
    return waitHandled(this.#transport, name, position, signal);
  }

  /**
   * Calls the handler for each event until the signal aborts. The effects that the handler returns are
   * committed with the acknowledgement, exactly once. If it throws, the event is delivered again.
   */
  consume<T = unknown>(subscription: string, handler: Handler<T>, options: ConsumeOptions = {}): Promise<void> {
    const { concurrency = 1, timeoutMs = 30_000, signal } = options;
    return new Consumer(this.#transport, subscription, handler, timeoutMs).run(concurrency, signal);
  }

  /**
   * Sends a request and returns its response. Throws Problem for a negative answer.
   * Throws an error named TimeoutError if nobody answered in time. A handler may still act on the request.
   * A requestType sets the event's `response`, which is the schema of the answer.
   */
  call<T = unknown>(
    event: NewEvent & { response?: definitions.Schema<unknown, T> },
    options: CallOptions = {},
  ): Promise<Recorded<T>> {
    return call(this.#transport, this.#source, event, options);
  }

  /**
   * Yields a file of a handler's request, in pieces. The last piece comes only if the digest is right.
   * Throws Reject if the request came without files.
   */
  readUpload(delivery: Delivery, file: Upload): AsyncGenerator<Uint8Array, void> {
    return readUpload(this.#transport, delivery, file);
  }

  /** Opens a tunnel with its opening event. A tunnelType sets the schemas in `messages`. Close the tunnel when you are done. */
  async openTunnel<In = unknown, Out = unknown>(
    event: NewEvent & { messages?: definitions.Messages<In, Out> },
    options: TunnelOptions = {},
  ): Promise<OpenedTunnel<In, Out>> {
    await definitions.checkOps([{ event }]);
    const opening = wire.encodeEvent(
      { ...event, attributes: { ...event.attributes, edrikind: "tunnel" } },
      this.#source,
      this.#judge,
    );
    return openTunnel(this.#transport, opening, { ...event.messages, ...withoutUndefined(options) }, this.#closed.signal);
  }

  /** Takes the place of the caller of a tunnel, who gets "stale_token". */
  attachTunnel<In = unknown, Out = unknown>(key: string, { after = 0, onRestart }: Pick<TunnelOptions, "after" | "onRestart"> = {}): Promise<OpenedTunnel<In, Out>> {
    return openTunnel(this.#transport, undefined, { key, after, onRestart }, this.#closed.signal);
  }

  /** Starts a run, by default with a new id. Fails with "exists" while a run with this id is under way. */
  start<In, Out>(workflow: runs.Startable<In, Out>, input: In, options?: StartOptions): Promise<Run<Out>>;
  start<Out>(workflow: runs.Startable<void, Out>): Promise<Run<Out>>;
  start(workflow: string, input?: unknown, options?: StartOptions): Promise<Run>;
  async start(workflow: string | runs.Startable<never, unknown>, input?: unknown, options: StartOptions = {}) {
    encodePassSignal(options); // before the start gets a default id
    const op = { ...options, op: "start" as const, workflow, input, id: wire.runId(options) };
    if (typeof workflow !== "string" && workflow.options.input)
      await definitions.check(workflow.options.input, input, workflow.name);
    const { runStarted } = await this.#execute(op).catch(async (error: unknown) => {
      if (typeof workflow === "string" || !hasCode(error, "not_found")) throw error;
      await runs.define(this.#transport, workflow); // the first worker may come later
      return this.#execute(op);
    });
    return runs.started(this.#transport, op.id, runStarted);
  }

  /** Sends a signal to a run, or to the last run with an id. */
  async signal(run: Run | string, name: string, input?: unknown): Promise<void> {
    await this.#execute({ op: "signal", run, name, input });
  }

  /** Reads the state of a run. Throws Failure if the run's code refuses. */
  query<T = unknown>(run: Run | string, name: string, input?: unknown, options: runs.QueryOptions = {}): Promise<Arrived<T>> {
    return runs.query(this.#transport, run, name, input, options);
  }

  /** Changes a run and returns its answer, or throws Failure. A repeat with the same id gets the same answer. */
  update<T = unknown>(
    run: Run | string,
    name: string,
    input?: unknown,
    options: runs.UpdateOptions = {},
  ): Promise<Arrived<T>> {
    return runs.update(this.#transport, run, name, input, options);
  }

  /** Asks a run to clean up and end. */
  async cancel(run: Run | string, reason?: string): Promise<void> {
    await this.#execute({ op: "cancel", run, reason });
  }

  /** Ends a run at once. */
  async terminate(run: Run | string, reason?: string): Promise<void> {
    await this.#execute({ op: "terminate", run, reason });
  }

  /** Returns the result of a run, or throws RunFailed. If the `signal` aborts the wait, the run goes on. */
  wait<T = unknown>(
    run: Run<T> | Omit<Run, "~result"> | string,
    { signal }: { signal?: AbortSignal } = {},
  ): Promise<Arrived<T>> {
    return runs.wait(this.#transport, run, signal);
  }

  /** Yields the output of a run's steps as they write it. It ends when the run ends, even if the run fails. */
  output<T = unknown>(run: Run | string, options: OutputOptions = {}): AsyncGenerator<OutputPart<T>, void> {
    return new OutputReader<T>(this.#transport, options).read(run);
  }

  /** Returns a run as it stands, or undefined if it is unknown. */
  async describe(run: Run | string): Promise<RunState | undefined> {
    const found = await this.#find("Workflows/Get", wire.encodeRun(run));
    return found && runs.decodeRun(found);
  }

  /** Yields the runs that match a filter, such as `status = "paused"`, the last started first. */
  runs(filter = ""): AsyncGenerator<RunState, void> {
    return runs.list(this.#transport, filter);
  }

  /** Yields the events of one run, with those that it has kept of an earlier run after a retry or reset. */
  history<T = unknown>(run: Run | string): AsyncGenerator<Recorded<T>, void> {
    return this.#repairs.history(run);
  }

  /** Keeps a run from going on. Its signals and results wait. */
  async pause(run: Run | string, note?: string): Promise<void> {
    await this.#sessions.commit([{ pauseRun: { ...wire.encodeRun(run), paused: true, note } }]);
  }

  /** Lets a paused run go on, unless that would repeat an at-most-once step. Then name the step in retry. */
  resume(run: Run | string, note?: string): Promise<void> {
    return this.#repairs.resume(run, note);
  }

  /**
   * Gives the failed work of a failed or paused run new attempts, with the same effect ids.
   * Returns the run that goes on, which for a failed run is a new one.
   */
  retry<T = unknown>(run: Run<T> | string, options: RetryOptions = {}): Promise<Run<T>> {
    return this.#repairs.retry(run, options);
  }

  /** Ends the backoff of a run's failed steps, or of the step with the number `seq`. */
  async retryNow(run: Run | string, { seq }: { seq?: number } = {}): Promise<void> {
    await this.#sessions.commit([{ retryStep: { ...wire.encodeRun(run), seq } }]);
  }

  /** Replaces a run by a new one, which repeats the work after a point with new effect ids. */
  reset<T = unknown>(run: Run<T> | string, options: ResetOptions): Promise<Run<T>> {
    return this.#repairs.reset(run, options);
  }

  /** Tells what retry would repeat, and why it would be refused. It changes nothing. */
  previewRetry(run: Run | string, options: RetryOptions = {}): Promise<RepairPreview> {
    return this.#repairs.previewRetry(run, options);
  }

  /** Tells what reset would repeat, and why it would be refused. It changes nothing. */
  previewReset(run: Run | string, options: ResetOptions): Promise<RepairPreview> {
    return this.#repairs.previewReset(run, options);
  }

  /** Creates a queue, or changes the given limits of it or of one key. */
  async setQueue(name: string, limits: Limits | KeyLimits): Promise<void> {
    await this.#sessions.commit([{ setQueue: encodeSet(name, limits) }]);
  }

  /** Stops a queue's grants, or with false lets them go on. */
  async pauseQueue(name: string, paused = true): Promise<void> {
    await this.#sessions.commit([{ pauseQueue: { name, paused } }]);
  }

  /** Deletes a queue that has no work, and reports whether it existed. */
  deleteQueue(name: string): Promise<boolean> {
    return existed(this.#sessions.commit([{ deleteQueue: { name } }]));
  }

  /** Returns a queue with its busiest keys or with one `key`, or undefined if it is unknown. */
  async describeQueue(name: string, { key }: { key?: string } = {}): Promise<QueueState | undefined> {
    const found = await this.#find("Queues/Get", { name, key });
    return found && decodeQueue(found);
  }

  /** Returns all queues, without their keys. */
  async queues(): Promise<QueueState[]> {
    return ((await this.#transport.call("Queues/List", {})).queues ?? []).map(decodeQueue);
  }

  async #execute(op: Op, idempotencyKey?: string): Promise<wire.Message> {
    const checking = definitions.checkOps([op]);
    if (checking) await checking;
    const encoded = wire.encodeOp(op, this.#source, this.#judge);
    if (idempotencyKey === undefined) return sending([encoded], ([one]) => this.#batcher.add(one));
    const { results, position } = await sending([encoded], (traced) =>
      commitOnce(this.#batcher, idempotencyKey, [op], traced),
    );
    return results?.[1] ?? { appended: { position, duplicate: true } };
  }

  /** Reads a definition before it is replaced, so that the settings that this client cannot name stay. */
  async #stored(procedure: string, name: string): Promise<wire.Message> {
    return (await this.#find(procedure, { name })) ?? {};
  }

  async #find(procedure: string, request: wire.Message): Promise<wire.Message | undefined> {
    try {
      return await this.#transport.call(procedure, request);
    } catch (error) {
      if (hasCode(error, "not_found")) return undefined;
      throw error;
    }
  }
}
