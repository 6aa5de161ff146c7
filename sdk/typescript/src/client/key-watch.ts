// Watches of keys that resume at another node, without gaps or repeats.

import { currentSeen } from "../connection/revisions.js";
import { checkBucket, listKeys } from "./buckets.js";
import { envelope, messages, streamType } from "../connection/envelopes.js";
import { hasCode } from "../errors.js";
import { retryable, type Transport, Tries } from "../transport.js";
import type { Change, WatchOptions } from "../types.js";
import { decodeEntry, type Message } from "../wire.js";

// A node sends a cursor this often, even without changes.
const progressMs = 5000;

/** Where a watch begins, and for the option `initial` the first page of keys, which was read there. */
interface Beginning {
  place: Message;
  page?: Message;
}

export function watch<T>(transport: Transport, prefix: string, options: WatchOptions): AsyncGenerator<Change<T>, void> {
  const keys = new Watch(transport, prefix, options);
  return transport.watches.untilClosed(options.signal, (signal) => keys.changes<T>(signal));
}

class Watch {
  readonly #bucket: string;
  #begun?: Promise<Beginning>; // is settled

  constructor(
    private readonly transport: Transport,
    private readonly prefix: string,
    private readonly options: WatchOptions,
  ) {
    this.#bucket = options.bucket ?? "default";
    if (options.start === undefined) transport.watches.beginners.set(this, (tries) => this.#begin(tries));
  }

  async *changes<T>(signal: AbortSignal): AsyncGenerator<Change<T>, void> {
    if (!this.#begun) await this.#begin(new Tries(Infinity));
    const { place, page } = await (this.#begun as Promise<Beginning>);
    for await (const entry of this.#initialKeys(page, signal)) {
      signal.throwIfAborted();
      yield decodeChange(entry);
    }
    for await (const { changes = [], epoch } of this.#messages(place, new Tries(Infinity), signal)) {
      for (const change of changes) {
        signal.throwIfAborted();
        currentSeen()?.sawKey(epoch, this.#bucket, change);
        yield decodeChange(change);
      }
    }
  }

  /**
   * Fixes the beginning. If that fails, the first iteration throws why.
   * Calls may overlap. The first one that ends decides, because no write has waited for an earlier one.
   */
  async #begin(tries: Tries): Promise<void> {
    const { signal, release } = this.transport.watches.interruptible(this.options.signal);
    const finding = this.#findBeginning(tries, signal);
    await finding.then(release, release);
    this.#begun ??= finding;
    this.transport.watches.beginners.delete(this);
  }

  async #findBeginning(tries: Tries, signal: AbortSignal): Promise<Beginning> {
    const { key, start, initial } = this.options;
    const from = start === undefined ? 0 : Math.max(1, start);
    if (initial) {
      // The watch begins where the first page was read. A later page may have seen changes that come again.
      const page = await this.#list("", signal);
      return { place: { from: from || Number(page.position ?? 0) + 1 }, page };
    }
    await checkBucket(this.transport, this.#bucket, this.prefix, key, signal);
    if (from) return { place: { from } };
    // A node's first message has no changes, only the cursor at which the watch begins.
    const probe = this.#messages({ from }, tries, signal);
    const { value } = await probe.next();
    await probe.return({});
    return { place: { cursor: value.cursor } };
  }

  async *#initialKeys(page: Message | undefined, signal: AbortSignal): AsyncGenerator<Message, void> {
    const { key } = this.options;
    while (page) {
      const { keys = [], more }: Message = page;
      yield* keys.filter((entry: Message) => entry.key === (key ?? entry.key));
      page = more && key === undefined ? await this.#list(keys.at(-1)?.key, signal) : undefined;
    }
  }

  #list(after: string, signal: AbortSignal): Promise<Message> {
    return listKeys(this.transport, { bucket: this.#bucket, prefix: this.options.key ?? this.prefix, after }, signal);
  }

  /** Yields the node's messages, each with its epoch. It does not end by itself. */
  async *#messages(place: Message, tries: Tries, signal: AbortSignal): AsyncGenerator<Message, Message> {
    const { transport, prefix } = this;
    const keys = { bucket: this.#bucket, prefix, key: this.options.key };
    for (;;) {
      const { server } = transport;
      try {
        const options = { tries, waitMs: progressMs, signal, headers: { "Content-Type": streamType } };
        for await (const message of messages(transport.attempt("/edri.v1.Keys/Watch", envelope({ ...keys, ...place }), options))) {
          yield { ...message, epoch: options.tries.epoch };
          place = { cursor: message.cursor };
          tries = new Tries(Infinity);
        }
      } catch (error) {
        if (server === transport.server && hasCode(error, ...retryable)) transport.failOver();
        await transport.backOff(tries, error);
      }
    }
  }
}

function decodeChange<T>(entry: Message): Change<T> {
  if (!entry.kind) return { kind: "put", ...decodeEntry<T>(entry) };
  return { kind: entry.kind.toLowerCase(), key: entry.key ?? "", revision: Number(entry.revision) };
}
