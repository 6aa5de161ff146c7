// The caller's end of a tunnel. internal/frames/doc.go describes the exchange.
//
// A live tunnel's frames stay in the queue until the handler has taken them, and are sent again when
// the node asks both ends to resume. A kept tunnel's frames are committed in batches, one at a time.

import { randomBytes } from "node:crypto";
import { check, type Messages, parse } from "../operations/event-types.js";
import { EdriError, hasCode } from "../errors.js";
import { decodeProblem } from "../operations/problems.js";
import { uniqueId } from "../runtime/guards.js";
import { fromJSON, toJSON } from "../values/exact-json.js";
import { streamPackets } from "./packets.js";
import { decodeError } from "../server.js";
import { type Transport, Tries } from "../transport.js";
import { decodeData, fromBase64, type Message, nanoseconds, toBase64 } from "../wire.js";

const windowBytes = 256 << 10;
const maxMessageBytes = 1 << 20;
const ackDelayMs = 20;
const stallMs = 60_000;

export interface TunnelOptions {
  /** A secret of 16 to 256 bytes. With a known key, the caller attaches to that tunnel. Default: a random key. */
  key?: string;
  /** Asks for a kept tunnel. A registered type decides that itself. */
  kept?: boolean;
  /** The stream of the opening event. */
  stream?: string;
  /** How long the tunnel waits for its first handler. Default: 30,000. */
  timeoutMs?: number;
  /** Leaves out the handler's messages up to this number. */
  after?: number;
  /**
   * Must discard the last `count` messages, because a retried handler answers differently. The iteration then goes on
   * with the new answer. Without this option, it throws "broken".
   */
  onRestart?: (count: number) => unknown;
}

/** Iterate over it to get the handler's messages. An error of the tunnel ends the iteration. */
export interface Tunnel<In = unknown, Out = unknown> extends AsyncIterable<Out> {
  /** The position of the opening event. */
  readonly id: number;
  readonly key: string;
  /** The number of the last message that the iteration gave. */
  readonly received: number;
  /** Sends a string as text, a Uint8Array as bytes, and the rest as JSON. Waits while the handler is behind. */
  send(message: In): Promise<void>;
  /** Ends the input. The output goes on. */
  closeSend(): Promise<void>;
  /** Waits until all messages are committed or, in a live tunnel, taken. */
  flush(): Promise<void>;
  /** Drops further output, and waits for the tunnel's end. Throws Problem or EdriError unless it has ended well. */
  wait(): Promise<void>;
  /**
   * Leaves the tunnel. A kept tunnel's handler finishes all messages that were sent.
   * Any other tunnel is aborted, unless it has ended or both directions have.
   */
  close(): Promise<void>;
  /** Leaves the tunnel open for another caller. */
  detach(): void;
}

/** The Tunnel that a client returns. Its further members are apart, because programs implement Tunnel in their tests. */
export interface OpenedTunnel<In = unknown, Out = unknown> extends Tunnel<In, Out> {
  /** Ends the tunnel at once. The handler is canceled, and the messages that it has not committed are discarded. */
  abort(): Promise<void>;
}

interface Frame {
  number: number;
  kind?: string;
  data?: string;
}

export async function openTunnel<In, Out>(
  transport: Transport,
  event: Message | undefined,
  options: TunnelOptions & Messages<In, Out>,
  closed: AbortSignal,
): Promise<OpenedTunnel<In, Out>> {
  const { key = uniqueId(), kept, stream } = options;
  const ticket = toBase64(randomBytes(16));
  const request = { key, ticket, event, kept, stream, timeout: nanoseconds(options.timeoutMs) };
  return new Caller(transport, await transport.call("Tunnels/Open", request), key, ticket, options, closed);
}

const closedError = () => new EdriError("broken", "this end has closed the tunnel");
const cost = (frame: Frame) => 64 + Math.floor((frame.data?.length ?? 0) * 0.75);

class Caller<In, Out> implements OpenedTunnel<In, Out> {
  readonly id: number;
  received: number;
  readonly #kept: boolean;
  readonly #again: boolean;
  readonly #lost: number;
  readonly #left = new AbortController();
  #waiters: (() => void)[] = [];
  #write: (packet: Message) => void = () => {};
  #round: unknown;
  #serial = 0;
  /** The error of all further calls. */
  #stopped?: unknown;
  /** The tunnel is over once the frames up to last have come. */
  #ended?: { last: number; error?: Error };

  readonly #in = { queue: [] as Frame[], held: 0, have: 0, closed: false, discards: false, unreported: 0, due: false };
  #ackTimer?: number;
  /** placed is false while a live tunnel's new caller does not know how far its predecessor came. */
  readonly #out = {
    queue: [] as Frame[],
    held: 0,
    sent: 0,
    closed: false,
    window: 64 << 10,
    placed: true,
    flowing: false,
  };
  #stallTimer?: number;
  #sending: Promise<unknown> = Promise.resolve();
  #batch = 0;
  #committing = false;

  constructor(
    private readonly transport: Transport,
    opened: Message,
    readonly key: string,
    private readonly ticket: string,
    private readonly options: TunnelOptions & Messages<In, Out>,
    closed: AbortSignal,
  ) {
    this.id = Number(opened.id);
    this.#kept = !!opened.kept;
    this.#again = Number(opened.callers) > 1;
    this.#lost = Number(opened.lost ?? 0);
    this.received = this.#in.have = options.after ?? 0;
    const sent = Number(opened.in?.frames ?? 0);
    const placed = this.#kept || !this.#again;
    Object.assign(this.#out, { sent, closed: !!opened.in?.closed, placed });
    closed.addEventListener("abort", () => this.detach(), { signal: this.#left.signal });
    const peer = { connected: this.#connected.bind(this), accept: this.#accept.bind(this) };
    streamPackets(transport, peer, this.#left.signal).catch((error: unknown) => this.#stop(error));
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Out, void> {
    const { queue } = this.#in;
    for (;;) {
      await this.#until(() => queue.length > 0 || this.#in.closed || this.#left.signal.aborted);
      if (this.#stopped) throw this.#stopped;
      if (queue[0]?.kind === "RESTART" && !this.options.onRestart)
        throw new EdriError("broken", "the handler was retried and its answer starts again; pass onRestart to go on");
      const frame = queue.shift();
      if (!frame && !this.#in.closed && this.#ended?.error) throw this.#ended.error;
      if (!frame) return;
      this.#in.held -= cost(frame);
      this.#read(frame);
      const type = frame.kind === "TEXT" ? "text/plain" : frame.kind ? "application/json" : "";
      const message = decodeData(fromBase64(frame.data), type);
      if (frame.kind === "RESTART") {
        const { count, files } = message as { count: number; files: number };
        await this.options.onRestart?.(count - files); // the iteration leaves out the descriptions of files
      } else if (frame.kind !== "FILE") yield await parse(this.options.output, message, `message ${frame.number}`);
    }
  }

  async send(message: In): Promise<void> {
    const kind = message instanceof Uint8Array ? undefined : typeof message === "string" ? "TEXT" : "JSON";
    const text = typeof message === "string" ? message : kind && toJSON(message);
    const bytes = text === undefined ? (message as Uint8Array) : new TextEncoder().encode(text);
    if (bytes.length > maxMessageBytes)
      throw new EdriError("too_large", `a message has at most ${maxMessageBytes} bytes`);
    return this.#enqueue(kind, toBase64(bytes), () => check(this.options.input, message, "the message"));
  }

  closeSend(): Promise<void> {
    return this.#enqueue("CLOSE");
  }

  async flush(): Promise<void> {
    await this.#sending;
    await this.#until(() => this.#out.queue.length === 0 || this.#over);
    if (this.#stopped ?? this.#ended?.error) throw this.#stopped ?? this.#ended?.error;
  }

  async wait(): Promise<void> {
    this.#in.discards = true;
    this.#in.held = 0;
    for (const frame of this.#in.queue.splice(0)) this.#read(frame);
    await this.#until(() => this.#over);
    this.#leave();
    const error = this.#ended ? this.#ended.error : this.#stopped;
    if (error) throw error;
  }

  async close(): Promise<void> {
    const finished = this.#out.closed && this.#in.closed && this.#in.queue.length === 0;
    if (this.#over || !(finished || this.#kept)) return this.abort();
    try {
      await this.closeSend();
      await (this.#kept ? this.flush() : this.wait());
    } finally {
      this.#stop(closedError());
    }
  }

  async abort(): Promise<void> {
    try {
      if (!this.#over) await this.#break("the caller closed the tunnel");
    } finally {
      this.#stop(closedError());
    }
  }

  detach(): void {
    this.#stop(new EdriError("unavailable", "this caller has detached from the tunnel"));
  }

  get #over(): boolean {
    return !!(this.#stopped ?? this.#ended);
  }

  /** Calls that do not wait for each other still send in their order. */
  #enqueue(kind?: string, data?: string, validate = (): unknown => undefined): Promise<void> {
    const out = this.#out;
    const closes = kind === "CLOSE";
    const sending = this.#sending.then(async () => {
      await validate();
      await this.#until(() => this.#over || (out.placed && (closes || out.held < out.window)));
      if (this.#stopped ?? this.#ended?.error) throw this.#stopped ?? this.#ended?.error;
      if (this.#ended || out.closed) {
        if (closes) return;
        throw new EdriError("already_answered", "the tunnel's input has ended");
      }
      const frame = { number: ++out.sent, kind, data };
      out.queue.push(frame);
      out.held += cost(frame);
      out.closed = closes;
      if (this.#kept) return void this.#commitQueue();
      if (out.flowing) this.#write({ round: this.#round, frame });
      if (out.queue.length === 1) this.#watchStall();
    });
    this.#sending = sending.catch(() => {});
    return sending;
  }

  async #commitQueue(): Promise<void> {
    if (this.#committing) return;
    this.#committing = true;
    try {
      while (this.#out.queue.length > 0 && !this.#over) {
        const last = this.#out.sent;
        await this.#commit({ frames: [...this.#out.queue] }, new Tries(Infinity, this.#left.signal));
        this.#forget(last);
      }
    } catch (error) {
      if (!hasCode(error, "already_answered") && !this.#ended) this.#stop(error); // else the node reports the end
    }
    this.#committing = false;
    this.#changed();
  }

  /** The batch's number makes a repeat harmless. */
  async #commit(write: Message, tries: Tries): Promise<void> {
    const writeTunnel = { tunnel: this.id, ticket: this.ticket, batch: ++this.#batch, ...write };
    await this.transport.call("Events/Commit", { ops: [{ writeTunnel }] }, { tries }).catch((error: unknown) => {
      if (!hasCode(error, "already_acked")) throw error;
    });
  }

  async #break(reason: string): Promise<void> {
    this.#ended = { last: 0, error: new EdriError("broken", reason) };
    this.#leave();
    await this.#until(() => !this.#committing);
    const frames = this.#kept ? this.#out.queue : undefined;
    await this.#commit({ frames, end: "ABORT", reason }, new Tries(this.transport.timeoutMs)).catch(
      (error: unknown) => {
        if (!hasCode(error, "already_answered", "stale_token")) throw error;
      },
    );
  }

  /** If the commit fails, the leader ends the tunnel, because this end has left. */
  #giveUp(reason: string): void {
    this.#break(reason).catch(() => {});
  }

  #connected(write: (packet: Message) => void): void {
    this.#write = write;
    this.#round = undefined;
    this.#out.flowing = false;
    write({ join: { tunnel: this.id, ticket: this.ticket, serial: ++this.#serial } });
    if (this.#kept) this.#ack();
  }

  #accept({ round, frame, ack, state }: Message): void {
    if (this.#left.signal.aborted) return;
    if (frame) this.#arrived({ ...frame, number: Number(frame.number) });
    if (ack && !this.#kept) this.#acked(ack);
    if (state) {
      this.#round = round;
      this.#out.flowing = false;
      if (state.ended) this.#end(state);
      else if (this.#kept) return;
      else if (Number(state.lost ?? 0) > this.#lost) this.#giveUp("the handler failed in the middle of the tunnel");
      else if (state.resume) this.#ack(true);
    }
    if (this.#ended && this.#in.have >= this.#ended.last) this.#leave();
    this.#changed();
  }

  #end({ last = 0, error, problem }: Message): void {
    this.#ended = {
      last: Number(last),
      error: error ? decodeError(error) : problem && decodeProblem(fromJSON(problem)),
    };
    if (error?.code === "stale_token") this.#in.queue.length = 0; // the next caller gets these frames
  }

  #arrived(frame: Frame): void {
    const input = this.#in;
    if (frame.number !== input.have + 1 || input.closed) return this.#ackSoon(true);
    input.have++;
    if (frame.kind === "CLOSE") input.closed = true;
    else if (input.discards) this.#read(frame);
    else {
      input.queue.push(frame);
      input.held += cost(frame);
    }
    if (this.#kept || input.closed) this.#ackSoon(true);
  }

  #read(frame: Frame): void {
    const input = this.#in;
    this.received = frame.number;
    input.unreported += cost(frame);
    if (!this.#kept || input.due) this.#ackSoon(this.#kept || input.closed || input.unreported >= windowBytes / 4);
  }

  #ackSoon(now: boolean): void {
    if (this.#left.signal.aborted) return;
    if (now) clearTimeout(this.#ackTimer);
    if (now || this.#ackTimer === undefined) this.#ackTimer = setTimeout(() => this.#ack(), now ? 0 : ackDelayMs);
  }

  /** In a kept tunnel, an ack asks for the next frames. So it waits until there is room. */
  #ack(resume = false): void {
    const { have, closed, held } = this.#in;
    const out = this.#out;
    clearTimeout(this.#ackTimer);
    this.#ackTimer = undefined;
    this.#in.due = this.#kept && (closed || held > windowBytes / 2);
    if (this.#in.due) return;
    this.#in.unreported = 0;
    const taken = closed && this.received + 1 === have ? have : this.received;
    // The half-close can always be sent again.
    const forgotten = resume ? out.sent - (out.queue.length || Number(out.closed)) : 0;
    const window = this.#kept ? windowBytes - held : windowBytes;
    const restarts = this.#kept || undefined;
    this.#write({ round: this.#round, ack: { have, taken, window, resume, closed, forgotten, restarts } });
  }

  #acked(ack: Message): void {
    const out = this.#out;
    const [have, taken, window, forgotten] = ["have", "taken", "window", "forgotten"].map((name) =>
      Number(ack[name] ?? 0),
    );
    if (!out.placed && !ack.resume) return;
    if (ack.resume && forgotten > this.#in.have) {
      const gone = `frames ${this.#in.have + 1} to ${forgotten} are gone: a live tunnel delivers each frame once`;
      if (this.#in.have > 0 || !this.#again) return this.#stop(new EdriError("broken", gone));
      this.received = this.#in.have = forgotten; // an earlier caller has taken them
    }
    const moved = taken >= out.queue[0]?.number;
    this.#forget(taken);
    if (ack.resume) {
      out.placed = out.flowing = true;
      if (out.closed && out.queue.length === 0 && have < out.sent) out.queue.push({ number: out.sent, kind: "CLOSE" });
      for (const frame of out.queue) if (frame.number > have) this.#write({ round: this.#round, frame });
    }
    if (out.queue.length === 0 && have > out.sent) {
      // An earlier caller has sent them.
      out.sent = have;
      out.closed = !!ack.closed;
    }
    out.window = Math.min(Math.max(window, 1), maxMessageBytes);
    if (moved || ack.resume) this.#watchStall();
  }

  #forget(last: number): void {
    const out = this.#out;
    const count = out.queue.length && last - out.queue[0].number + 1;
    for (const frame of out.queue.splice(0, count)) out.held -= cost(frame);
    this.#changed();
  }

  #watchStall(): void {
    clearTimeout(this.#stallTimer);
    if (this.#out.queue.length === 0) return;
    this.#stallTimer = setTimeout(
      () => this.#out.flowing && this.#giveUp("the receiver took no data for 1m0s"),
      stallMs,
    );
  }

  #stop(error: unknown): void {
    this.#stopped ??= error;
    this.#leave();
  }

  #leave(): void {
    clearTimeout(this.#ackTimer);
    clearTimeout(this.#stallTimer);
    this.#left.abort();
    this.#changed();
  }

  async #until(condition: () => boolean): Promise<void> {
    while (!condition()) await new Promise<void>((resolve) => this.#waiters.push(resolve));
  }

  #changed(): void {
    for (const wake of this.#waiters.splice(0)) wake();
  }
}
