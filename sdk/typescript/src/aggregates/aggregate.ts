// An aggregate in memory, and how a decider's rules change it.

import { isDeepStrictEqual } from "node:util";
import { CommandIds, digest } from "./command-ids.js";
import type { InitialGuard } from "./mutation.js";
import { findShared, shareAgain } from "./shared-parts.js";
import type { Snapshot, SnapshotKey } from "./snapshot-key.js";
import { type Defined, nameOf, parse } from "../operations/event-types.js";
import { describe, EdriError } from "../errors.js";
import { fromJSON, toJSON } from "../values/exact-json.js";
import { checkValue } from "../values/round-trip.js";
import type { Attributes, Op } from "../types.js";
import { throwing } from "../warnings/judge.js";
import { unsendable } from "../warnings/refusals.js";

const snapshotEvery = 100;

export type Append = Extract<Op, { op: "append" }>;

/** An event as a decider sees it. */
export interface AggregateEvent {
  type: string;
  /** Stored as JSON. A Date, a small bigint or a class instance is refused, unless the schema of the event's type restores it. */
  data?: unknown;
}

export interface DeciderOptions<State, Command, Event extends AggregateEvent> {
  /** Returns the state before the first event. If it returns a shared value, and evolve or decide changes that, all calls throw. */
  initial: () => State;
  /** Returns the state after an event. It may change the state that it gets. */
  evolve: (state: State, event: Event) => State;
  /**
   * Returns the events of a command, or throws to refuse it. It may be called several times for one command.
   * It must depend on nothing but its arguments. If it changes the state, the change is discarded, which costs a second load.
   */
  decide: (state: State, command: Command) => readonly Event[];
  /** All types that a stream may have. Any other event is an error. The schema of an eventType checks the data. */
  events: readonly (Event["type"] | Defined)[];
  /**
   * The bucket in which the state of each stream is saved every 100 events. A missing bucket is created.
   * If evolve or the file that defines the decider changes, the state is computed again from the events.
   */
  snapshots?: string;
}

export interface Definition<State, Command, Event extends AggregateEvent> extends DeciderOptions<State, Command, Event> {
  /** The digest of the code that computes the state. */
  code: string;
  guard: InitialGuard;
}

export class Loaded<State, Command, Event extends AggregateEvent> {
  state: State;
  revision = 0;
  position = 0;
  duplicate = false;
  ids = new CommandIds();
  /** The revision of the snapshot from which the load began. */
  #saved = 0;
  /** May be stored once an event follows it. */
  #due?: Snapshot;

  /** Without a key, no snapshot is stored. */
  constructor(
    readonly definition: Definition<State, Command, Event>,
    readonly stream: string,
    private readonly key?: SnapshotKey,
  ) {
    this.state = definition.initial();
  }

  result() {
    const { state, revision, position, duplicate } = this;
    return { state, revision, position, duplicate };
  }

  /** Applies the events that a handler or a step has already added to the stream. */
  applyPending(pending: readonly Append[]): Promise<void> {
    return this.definition.guard.watch(async () => {
      for (const { expected, event } of pending) {
        if (typeof expected === "number" && expected !== this.revision)
          throw new EdriError("revision_conflict", `stream "${this.stream}" is at revision ${this.revision}, expected ${expected}`);
        await this.apply(event.type, copy(event.data));
        this.ids.note(event.attributes ?? {}, 0);
      }
    });
  }

  /** Returns the events of a command. They may refer to parts of the state. */
  decide(command: Command): Promise<Event[]> {
    return this.definition.guard.watch(() => {
      const events = this.definition.decide(this.state, command);
      if (!Array.isArray(events)) throw new TypeError(`decide has returned ${describe(events)}: return an array of events`);
      return events;
    });
  }

  /** Applies new events as a later load will see them. So no event is stored that a load would fail on. */
  async add(events: readonly Event[], attributes: Attributes): Promise<Append[]> {
    const appends: Append[] = [];
    for (const event of events) {
      const encoded = { ...(await this.#encode(event)), attributes };
      appends.push({ op: "append", stream: this.stream, expected: this.revision + appends.length, event: encoded });
    }
    await this.definition.guard.watch(async () => {
      for (const { event } of appends) await this.apply(event.type, copy(event.data));
    });
    return appends;
  }

  async #encode(event: Event): Promise<AggregateEvent> {
    const { type, data } = event;
    const lost = Object.keys(event).find((name) => !["type", "data", "schema"].includes(name)); // an eventType adds its schema
    if (lost) throw new TypeError(`the member ${lost} of event "${type}" would not be stored: move it into the member data`);
    const known = this.#typeOf(type);
    const what = `data of event ${type}`;
    const schema = typeof known === "string" ? undefined : known?.schema;
    const restored = schema ? await parse(schema, copy(data), what, ({ message }) => new EdriError("invalid", message)) : undefined;
    checkValue(withoutRestored(data, restored), what, throwing);
    return { type, data: copy(data) };
  }

  #typeOf(type: string): string | Defined | undefined {
    return this.definition.events.find((each) => nameOf(each) === type);
  }

  /** Evolves the state by the stream's next event. */
  async apply(type: string, data: unknown): Promise<void> {
    const place = `revision ${this.revision + 1} of stream "${this.stream}"`;
    const known = this.#typeOf(type);
    if (!known) throw new EdriError("invalid", `${place} has the unknown type "${type}": add it to the decider's events`);
    if (typeof known !== "string") data = await parse(known.schema, data, place, ({ message }) => new EdriError("invalid", message));
    this.state = this.definition.evolve(this.state, { type, data } as Event);
    this.revision++;
  }

  snapshot(): Snapshot {
    const state = copy(this.state);
    if (!isDeepStrictEqual(state, this.state))
      throw unsendable(new TypeError("the state would change in a snapshot: use only plain JSON values, and null instead of undefined"));
    const { revision, position } = this;
    return { code: this.definition.code, shape: this.#shape(), revision, position, state, shared: findShared(this.state), ...this.ids.encode() };
  }

  /** Keeps the state for saveDueSnapshot, if a stream with this last revision needs a new snapshot. */
  takeDueSnapshot(last: number): void {
    if (!this.key || last < this.#saved + snapshotEvery) return;
    try {
      this.#due = this.snapshot();
    } catch (error) {
      this.key.warn(error);
    }
  }

  async saveDueSnapshot(): Promise<void> {
    if (this.#due) await this.key?.save(this.#due);
    this.#due = undefined;
  }

  /** Takes the state of a snapshot. Returns false if that has another shape of state. */
  restore(snapshot: Snapshot): boolean {
    if (snapshot.shape !== this.#shape()) return false;
    const isOwn = snapshot.code === this.definition.code;
    const state = isOwn ? snapshot.state : copy(snapshot.state); // the key keeps the snapshots of other code
    if (isOwn && !shareAgain(state, snapshot.shared ?? [])) return false;
    this.state = state as State;
    this.revision = this.#saved = snapshot.revision;
    this.position = snapshot.position;
    this.ids = new CommandIds([...snapshot.ids], snapshot.olderIds);
    return true;
  }

  #shape(): string {
    return digest(this.definition.initial() ?? null);
  }
}

/** Leaves out the parts of a value to which a schema has given their type back. */
function withoutRestored(value: unknown, restored: unknown): unknown {
  if (value?.constructor !== restored?.constructor) return value;
  if (!Array.isArray(value) && value?.constructor !== Object) return null;
  const parts = Object.entries(value).map(([name, part]) => [name, withoutRestored(part, (restored as Record<string, unknown>)[name])]);
  return Object.fromEntries(parts);
}

/** Returns a value as its reader gets it. */
function copy(value: unknown): unknown {
  return value === undefined ? undefined : fromJSON(toJSON(value));
}
