// The handler's end of a tunnel, on the host's socket. Each direction has a window, counted in the bytes of lines.

import { Buffer } from "node:buffer";
import { check, type Defined, type Messages, parse } from "../operations/event-types.js";
import type { Seen } from "../connection/revisions.js";
import { EdriError, Problem, Reject } from "../errors.js";
import type { ServedConversation, TunnelCommitOptions } from "./conversation.js";
import { fromJSON, toJSON } from "../values/exact-json.js";
import type { Judge } from "../warnings/judge.js";
import { checkLine } from "../host/link.js";
import * as is from "../checks/rules.js";
import type { Delivery } from "../types.js";
import { fromBase64, type Message, toBase64 } from "../wire.js";
import type { Write } from "../types/write.js";
import { Writes } from "../host/effects.js";

const firstWindow = 65_536;
// How long a send after a commit waits for the handler to ask for its next message. If the handler does, then another
// task is sending, and its message is no reply.
const lateReplyMs = 5000;
const commitOptions = is.shape<TunnelCommitOptions>({
  replies: is.optional(is.suchThat("an array of messages", Array.isArray)),
  through: is.optional(is.integer),
});

/** Returns the field of a frame that has a message. */
function contentOf(message: unknown): Message {
  if (message instanceof Uint8Array) return { dataBase64: toBase64(message) };
  return typeof message === "string" ? { text: message } : { data: message ?? null };
}

export class HandlerTunnel implements ServedConversation {
  readonly event;
  readonly attempt;
  readonly effectId;
  readonly signal;
  readonly kept: boolean;
  readonly resumed: boolean;
  #messages: Messages<unknown, unknown> = {};
  readonly #queue: { frame: Message; bytes: number }[] = [];
  #waiters: (() => void)[] = [];
  #inputEnded = false;
  /** The last frame that was taken from the queue. */
  #read = 0;
  /** The last two messages that the iteration gave. */
  received = 0;
  #receivedBefore = 0;
  #committed = { read: 0, next: 0 };
  /** The handler has received a message, and has not asked for the next one. */
  #handling = false;
  /** A commit covers the message that the handler is handling. */
  #replyIsLate = false;
  #window = firstWindow;
  /** The number of the next frame, and the last frame that the caller had when this attempt began. */
  #next: number;
  readonly #had: number;
  #sending: Promise<void> = Promise.resolve();

  constructor(
    private readonly id: number,
    delivery: Delivery,
    { kept = false, next = 1, sent = 0 }: Message,
    private readonly write: (line: string) => void,
    private readonly judge: Judge,
    private readonly seen?: Seen,
  ) {
    ({ event: this.event, attempt: this.attempt, effectId: this.effectId, signal: this.signal } = delivery);
    this.kept = kept;
    this.resumed = next > 1;
    this.#next = next;
    this.#had = sent;
  }

  typed(type: Defined & { messages?: Messages<unknown, unknown> }): this {
    this.#messages = type.messages ?? {};
    return this;
  }

  receive(kind: string, message: Message, line: string): void {
    if (kind === "frame") this.#queue.push({ frame: message, bytes: Buffer.byteLength(line) + 1 });
    if (kind === "window") this.#window += message.bytes;
    if (kind === "end") this.#inputEnded = true;
    this.wake();
  }

  wake(): void {
    for (const wake of this.#waiters.splice(0)) wake();
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<unknown, void> {
    if (this.kept) await this.#commitLateReplies();
    for (;;) {
      await this.#until(() => this.#queue.length > 0 || this.#inputEnded);
      const next = this.#queue.shift();
      if (!next) return;
      const { n, data, text, dataBase64, file } = next.frame;
      this.#read = n;
      this.write(`{"window":{"id":${this.id},"bytes":${next.bytes}}}`);
      if (file) continue;
      let message = "data" in next.frame ? data : (text ?? fromBase64(dataBase64));
      try {
        message = await parse(this.#messages.input, message, `message ${n}`);
      } catch (error) {
        throw error instanceof TypeError ? new Problem(400, "Bad Request", error.message) : error;
      }
      this.#receivedBefore = this.received;
      this.received = n;
      this.#handling = true;
      yield message;
      await this.#commitLateReplies();
    }
  }

  async send(message: unknown): Promise<void> {
    const line = checkLine(toJSON({ frame: { id: this.id, n: this.#next++, ...contentOf(message) } }));
    const lateFor = this.#replyIsLate ? this.received : undefined;
    return this.#enqueue(async () => {
      if (lateFor !== undefined) await this.#checkReply(lateFor);
      await check(this.#messages.output, message, "the message");
      return line;
    });
  }

  closeSend(): Promise<void> {
    return (this.#sending = this.#sending.then(() => this.write(`{"end":{"id":${this.id}}}`)));
  }

  commit(effects: readonly Write[], options?: TunnelCommitOptions): Promise<void>;
  commit(...effects: Write[]): Promise<void>;
  async commit(...args: unknown[]): Promise<void> {
    const [effects, options = {}] = Array.isArray(args[0]) ? args : [args];
    const { replies = [], through } = is.checked(commitOptions, options as TunnelCommitOptions, "options of commit", this.judge);
    const writes = new Writes(this.judge);
    writes.add(effects as Write[]);
    if (through !== undefined && (through < 0 || through > this.received))
      throw new RangeError(`through is ${through}, but the last message that was received is ${this.received}`);
    if (through === undefined && this.kept && this.#receivedBefore > this.#committed.read) {
      const several = `the handler has received several messages that no commit covers, up to message ${this.received}`;
      const refusal = new EdriError("invalid", `${several}; name the last one that is handled with the option through`);
      return this.#enqueue(() => Promise.reject(refusal)); // so the attempt fails, also if the handler catches it
    }
    const read = through ?? (this.kept ? this.received : this.#read);
    const frames = this.#numbered(replies);
    if (this.kept && this.#handling && read > this.#committed.read && read === this.received) this.#replyIsLate = true;
    this.#committed = { read: Math.max(read, this.#committed.read), next: this.#next };
    return this.#enqueue(async () => {
      for (const reply of replies) await check(this.#messages.output, reply, "the reply");
      const fields = await writes.fields();
      this.seen?.checkEffects(fields);
      return checkLine(toJSON({ commit: { id: this.id, read, replies: frames, ...fields } }));
    });
  }

  continue(): number {
    const skipped = Math.max(0, this.#had + 1 - this.#next);
    this.#next += skipped;
    return skipped;
  }

  /** Waits until all lines are written. It throws if one was not, even if the handler did not wait for it. */
  sent(): Promise<void> {
    return this.#sending;
  }

  /** Encodes the replies of a commit at once, since the handler may change them afterwards. */
  #numbered(replies: readonly unknown[]): unknown {
    if (replies.length === 0) return undefined;
    const first = this.kept ? this.#next : Math.max(this.#next, this.#had + 1); // only a comparison drops them
    const frames = fromJSON(toJSON(replies.map((reply, i) => ({ n: first + i, ...contentOf(reply) }))));
    this.#next = first + replies.length;
    return frames;
  }

  /** A retry does not get committed input, so it would never repeat the replies that have followed that commit. */
  async #commitLateReplies(): Promise<void> {
    this.#handling = false;
    this.#replyIsLate = false;
    this.wake();
    const { read, next } = this.#committed;
    if (this.kept && read > 0 && read === this.#read && next < this.#next) await this.commit();
  }

  /** Refuses a reply to a committed message, unless the handler soon asks for the next message. */
  async #checkReply(message: number): Promise<void> {
    const hasAsked = () => !this.#replyIsLate || this.received !== message;
    let isOver = false;
    const timer = setTimeout(() => {
      isOver = true;
      this.wake();
    }, lateReplyMs);
    await this.#until(() => isOver || hasAsked()).finally(() => clearTimeout(timer));
    if (hasAsked()) return;
    const cause = "the handler replies after it has committed the message, and a retry could not repeat that reply";
    throw new Reject(`${cause}: send it before the commit, or pass it to the commit in replies`);
  }

  #enqueue(make: () => Promise<string>): Promise<void> {
    return (this.#sending = this.#sending.then(async () => {
      const line = await make();
      await this.#until(() => this.#window > 0);
      this.#window -= Buffer.byteLength(line) + 1;
      this.write(line);
    }));
  }

  async #until(condition: () => boolean): Promise<void> {
    for (; ; await new Promise<void>((resolve) => this.#waiters.push(resolve))) {
      if (this.signal.aborted) throw new EdriError("broken", this.signal.reason.message);
      if (condition()) return;
    }
  }
}
