// Appends the output of one attempt to its run's output stream. docs/internals/host-protocol.md#output has the events.

import { Buffer } from "node:buffer";
import type { Client } from "../client.js";
import { Failure } from "../errors.js";
import { uniqueId } from "../runtime/guards.js";
import { fromJSON, toJSON } from "../values/exact-json.js";
import type { NewEvent } from "../types.js";
import type { Message } from "../wire.js";
import type { Write } from "../types/write.js";

const intervalMs = 50;
const maxEventBytes = 256 << 10;
const maxPendingEvents = 32;

export class OutputWriter {
  readonly #try = uniqueId().replaceAll("-", "");
  readonly #stream: string;
  /** The items of the next events, as JSON. Only the last event has room for more. */
  #pending: { items: string[]; bytes: number }[] = [];
  #sent = 0;
  #sending?: Promise<void>;
  #endPause?: () => void;
  #closing = false;
  #error?: Error;

  constructor(
    private readonly client: Client,
    private readonly step: Message,
  ) {
    this.#stream = `output/${step.run}`;
  }

  add(item: unknown): void {
    if (this.#error) throw this.#error;
    try {
      this.#queue(toJSON(item));
    } catch (error) {
      // The attempt fails even if a library catches the error, because the output would have a gap.
      this.#error = error as Error;
      throw error;
    }
  }

  /** Waits until all items are stored. Returns the effect that marks them as the step's final output. */
  async finish(): Promise<Write> {
    this.#closing = true;
    this.#endPause?.();
    await this.#sending;
    if (this.#error) throw this.#error;
    return { op: "append", stream: this.#stream, event: this.#event("output.done", "done") };
  }

  /** Drops the unsent items of an attempt that has failed. */
  discard(): void {
    this.#pending = [];
    this.#closing = true;
    this.#endPause?.();
  }

  #queue(json: string): void {
    const bytes = Buffer.byteLength(json);
    if (bytes > maxEventBytes) {
      throw new Failure("edri.too_large", `an output item has ${bytes} bytes, and the limit is 256 KiB`, { final: true });
    }
    let last = this.#pending.at(-1);
    if (!last || last.bytes + bytes > maxEventBytes) {
      if (this.#pending.length >= maxPendingEvents) {
        throw new Error("the step writes output faster than the cluster stores it: write less, or wait between items");
      }
      if (last) this.#endPause?.();
      last = { items: [], bytes: 0 };
      this.#pending.push(last);
    }
    last.items.push(json);
    last.bytes += bytes + 1;
    this.#sending ??= this.#send();
  }

  async #send(): Promise<void> {
    try {
      for (let next = this.#pending.shift(); next; next = this.#pending.shift()) {
        const began = performance.now();
        const items = fromJSON(`[${next.items.join(",")}]`);
        await this.client.append(this.#stream, this.#event("output.part", String(this.#sent), items));
        this.#sent += next.items.length;
        if (!this.#closing && this.#pending.length <= 1) await this.#pause(began + intervalMs - performance.now());
      }
    } catch (cause) {
      this.#error = new Error(`append to ${this.#stream}`, { cause });
    }
    this.#sending = undefined;
  }

  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, Math.max(0, ms));
      this.#endPause = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }

  #event(type: string, suffix: string, items?: unknown): NewEvent {
    const data = { origin: this.step.origin, step: this.step.name, try: this.#try, index: this.#sent, items };
    return { type, source: "/output", id: `${this.#try}/${suffix}`, data };
  }
}
