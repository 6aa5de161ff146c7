import { env } from "node:process";
import { Consumer } from "./consumer.js";
import { hasCode, OutcomeUnknown, Problem, RunFailed } from "./errors.js";
import { fromJSON } from "./json.js";
import { readEvents } from "./reader.js";
import { readToken, rereading, Server } from "./server.js";
import { Sessions } from "./sessions.js";
import { subscribe } from "./subscribe.js";
import { Transport, Tries } from "./transport.js";
import type {
  Appended,
  ClientOptions,
  ConsumeOptions,
  Entry,
  Expected,
  Handler,
  InBucket,
  NewEvent,
  Op,
  PutOptions,
  Query,
  ReadQuery,
  Recorded,
  Run,
  SubscribeOptions,
} from "./types.js";
import * as wire from "./wire.js";

// A long wait for a run is made of several calls, so that a silent node is noticed.
const waitMs = 10_000;

/** A client of one cluster. Calls throw EdriError if they fail. Writes may also throw OutcomeUnknown. */
export class Client {
  readonly #transport: Transport;
  readonly #sessions: Sessions;
  readonly #source: string;

  constructor(options: ClientOptions = {}) {
    const servers = options.servers?.length ? options.servers : env.EDRI_URL || "127.0.0.1:7420";
    const tls = options.tls || env.EDRI_TLS || undefined;
    const file = env.EDRI_TOKEN_FILE;
    const token = options.token || env.EDRI_TOKEN || (file && rereading(() => readToken(file)));
    const urls = typeof servers === "string" ? servers.split(",") : servers;
    const nodes = urls.map((url) => new Server(url.trim(), tls, token));
    this.#transport = new Transport(nodes, options.timeoutMs ?? 30_000, options.warn ?? console.warn);
    this.#sessions = new Sessions(this.#transport);
    this.#source = options.source ?? "/typescript";
  }

  /** Ends sessions and connections. Call it after all other calls have ended. */
  async close(): Promise<void> {
    await this.#sessions.close();
    this.#transport.close();
  }

  /** Executes all operations or none. Returns the history's last position after them. */
  async commit(ops: readonly Op[]): Promise<number> {
    return Number((await this.#sessions.commit(ops.map((op) => wire.encodeOp(op, this.#source)))).position ?? 0);
  }

  /** Appends an event to a stream. */
  async append(stream: string, event: NewEvent, options: Expected = {}): Promise<Appended> {
    const { appended } = await this.#execute({ ...options, op: "append", stream, event });
    const { position, revision = 0, duplicate = false } = appended;
    return { position: Number(position), revision: Number(revision), duplicate };
  }

  /** Yields the matching events, including all that were acknowledged before. */
  read<T = unknown>(query: ReadQuery = {}): AsyncGenerator<Recorded<T>, void> {
    return readEvents(this.#transport, query, false);
  }

  /** Like read, and then waits for new events. It reconnects for as long as the cluster is unavailable. */
  follow<T = unknown>(query: Query = {}): AsyncGenerator<Recorded<T>, void> {
    return readEvents(this.#transport, query, true);
  }

  /** Returns a key, or undefined if the key or its bucket does not exist. */
  async get<T = unknown>(key: string, { bucket = "default" }: InBucket = {}): Promise<Entry<T> | undefined> {
    const message = await this.#find("Keys/Get", { bucket, key });
    return message && wire.decodeEntry(message);
  }

  /** Yields the keys with a prefix, in order. It reads them in pages, so they are not one snapshot. */
  async *entries<T = unknown>(prefix = "", { bucket = "default" }: InBucket = {}): AsyncGenerator<Entry<T>, void> {
    let after = "";
    for (;;) {
      const { keys = [], more } = (await this.#find("Keys/List", { bucket, prefix, after })) ?? {};
      yield* keys.map(wire.decodeEntry);
      if (!more) return;
      after = keys.at(-1).key;
    }
  }

  /** Sets a key and returns its new revision. A string is stored as text, a Uint8Array as it is, the rest as JSON. */
  async put(key: string, value: unknown, options: PutOptions = {}): Promise<number> {
    return Number((await this.#execute({ ...options, op: "put", key, value })).keyChanged.revision);
  }

  /** Deletes a key and reports whether it existed. */
  async delete(key: string, options: InBucket & Expected = {}): Promise<boolean> {
    return "revision" in (await this.#execute({ ...options, op: "delete", key })).keyChanged;
  }

  /**
   * Creates a subscription, or sets these settings of it. An option that is left out gets its default.
   * Settings without an option stay as they are.
   */
  subscribe(name: string, options: SubscribeOptions = {}): Promise<void> {
    return subscribe(this.#transport, this.#sessions, name, options);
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
   */
  async call<T = unknown>(event: NewEvent, { stream = "", timeoutMs = 30_000 } = {}): Promise<Recorded<T>> {
    // Each attempt has the same event id, so a repeat joins the first request.
    const request = { stream, event: wire.encodeEvent(event, this.#source), timeout: wire.nanoseconds(timeoutMs) };
    const tries = new Tries(timeoutMs + this.#transport.timeoutMs);
    let outcome;
    try {
      outcome = await this.#transport.call("Requests/Call", request, { tries, waitMs: timeoutMs });
    } catch (cause) {
      throw tries.inDoubt ? new OutcomeUnknown("the request was sent and may be handled", { cause }) : cause;
    }
    if (!outcome.responses?.length) {
      throw new DOMException(`request ${event.type} had no response within ${timeoutMs} ms`, "TimeoutError");
    }
    const response = wire.decodeRecorded<T>(outcome.responses[0]);
    if (wire.mediaType(response.attributes.datacontenttype) !== wire.problemType) return response;
    const { status = 0, title = "", detail, type } = (response.data ?? {}) as wire.Message;
    throw new Problem(status, title, detail, type);
  }

  /** Starts a run, by default with a new id. Fails with "exists" while a run with this id is under way. */
  async start(workflow: string, input?: unknown, options: { id?: string } = {}): Promise<Run> {
    const id = options.id || crypto.randomUUID();
    return { id, number: Number((await this.#execute({ op: "start", workflow, input, id })).runStarted.number) };
  }

  /** Sends a signal to a run, or to the last run with an id. */
  async signal(run: Run | string, name: string, input?: unknown): Promise<void> {
    await this.#execute({ op: "signal", run, name, input });
  }

  /** Returns the result of a run, or throws RunFailed. If the signal aborts the wait, the run goes on. */
  async wait<T = unknown>(run: Run | string, { signal }: { signal?: AbortSignal } = {}): Promise<T> {
    const request: wire.Message = { ...wire.encodeRun(run), wait: wire.nanoseconds(waitMs) };
    for (;;) {
      const outcome = await this.#transport.call("Workflows/Wait", request, { waitMs, signal });
      if (outcome.status === "COMPLETED") return fromJSON(outcome.result ?? "null") as T;
      if (outcome.status !== "RUNNING") {
        const { type = "", message = "", details } = fromJSON(outcome.error ?? "{}") as wire.Message;
        throw new RunFailed(outcome.status.toLowerCase(), type, message, details);
      }
      request.number = outcome.number; // a later run may reuse the id
    }
  }

  async #execute(op: Op): Promise<wire.Message> {
    return (await this.#sessions.commit([wire.encodeOp(op, this.#source)])).results[0];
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
