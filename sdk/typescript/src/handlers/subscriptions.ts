// The subscriptions of a worker's handlers, from their definition to their deletion.

import type { Client } from "../client.js";
import { typesOf } from "./members.js";
import { EdriError, hasCode, OutcomeUnknown } from "../errors.js";
import type { Subscriber } from "./definitions.js";
import { type Settings, settingsOf } from "../connection/client-settings.js";
import * as rules from "../checks/options.js";
import { only, withoutUndefined } from "../checks/rules.js";
import { OrderingKeyBlocked } from "../client/subscribe.js";
import type { Message } from "../wire.js";

export class Subscriptions {
  /** The handlers that run, by name. */
  readonly running: Map<string, Subscriber>;
  /** The epoch in which each subscription was defined. */
  readonly #epochs = new Map<string, string>();
  readonly #settings: Settings;

  constructor(
    private readonly client: Client,
    handlers: readonly Subscriber[],
    private readonly hasWorkflows: boolean,
  ) {
    this.running = new Map(handlers.map((each) => [each.name, each]));
    this.#settings = settingsOf(client);
  }

  /** Defines the subscriptions. A handler whose new ordering key is blocked does not run. */
  async define(stop: AbortSignal): Promise<void> {
    for (const each of this.running.values()) {
      try {
        await this.#subscribe(each, stop);
      } catch (error) {
        if (!(error instanceof OrderingKeyBlocked) || this.#isOnlyWork()) throw error;
        this.running.delete(each.name);
        this.#settings.judge.warn(`edri: handler ${each.name} does not run: ${error.detail}`, error);
      }
    }
  }

  /** Returns the items of a hello that belong to running handlers. */
  inHello(items: Message[]): Message[] {
    return items.filter(({ name }) => this.running.has(name)).map((item) => ({ ...item, epoch: this.#epochs.get(item.name) }));
  }

  deleted(name: string, detail: string): void {
    this.running.delete(name);
    this.#settings.judge.warn(`edri: handler ${name} has ended: ${detail}`, new EdriError("not_found", detail));
  }

  /** Takes the error of a handler that fetches its events. It throws the error, unless the other handlers go on. */
  fetchFailed(name: string, error: unknown): void {
    const isDeleted = hasCode(error, "not_found") && this.#epochs.get(name) === this.#settings.transport.epochs.current;
    if (!isDeleted || this.#isOnlyWork()) throw error;
    this.deleted(name, (error as EdriError).detail);
  }

  #isOnlyWork(): boolean {
    return this.running.size === 1 && !this.hasWorkflows;
  }

  /** A worker may start before its cluster. */
  async #subscribe(subscriber: Subscriber, stop: AbortSignal): Promise<void> {
    const { transport } = this.#settings;
    const types = typesOf(subscriber);
    const settings = { ...only(rules.subscription, subscriber.options), types: types.length > 0 ? types : undefined };
    while (!stop.aborted) {
      try {
        await this.client.subscribe(subscriber.name, withoutUndefined(settings));
        this.#epochs.set(subscriber.name, transport.epochs.current);
        return;
      } catch (error) {
        if (!hasCode(error, "unavailable") && !(error instanceof OutcomeUnknown)) throw error;
      }
    }
  }
}
