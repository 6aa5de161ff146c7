// The handler's end of a tunnel, on the host's socket. Each direction has a window, counted in the bytes of lines.

import { Buffer } from "node:buffer";
import { check, type Defined, type Messages, parse } from "./definitions.js";
import { EdriError, Problem } from "./errors.js";
import type { Conversation } from "./handler.js";
import { toJSON } from "./json.js";
import type { Judge } from "./judge.js";
import { checkLine } from "./link.js";
import type { Delivery } from "./types.js";
import { fromBase64, type Message, toBase64 } from "./wire.js";
import type { Write } from "./workflow.js";
import { Writes } from "./writes.js";

const firstWindow = 65_536;

export class HandlerTunnel implements Conversation {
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
  #read = 0;
  #committed = { read: 0, next: 0 };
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
      yield message;
      // A retry never repeats the replies to committed input, and would drop as many new replies instead.
      if (this.kept && this.#committed.read === this.#read && this.#committed.next < this.#next) await this.commit();
    }
  }

  async send(message: unknown): Promise<void> {
    const body =
      message instanceof Uint8Array
        ? { dataBase64: toBase64(message) }
        : typeof message === "string"
          ? { text: message }
          : { data: message ?? null };
    const line = checkLine(toJSON({ frame: { id: this.id, n: this.#next++, ...body } }));
    return this.#enqueue(async () => {
      await check(this.#messages.output, message, "the message");
      return line;
    });
  }

  closeSend(): Promise<void> {
    return (this.#sending = this.#sending.then(() => this.write(`{"end":{"id":${this.id}}}`)));
  }

  async commit(...effects: Write[]): Promise<void> {
    const writes = new Writes(this.judge);
    const read = this.#read;
    writes.add(effects);
    this.#committed = { read, next: this.#next };
    return this.#enqueue(async () => checkLine(toJSON({ commit: { id: this.id, read, ...(await writes.fields()) } })));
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
