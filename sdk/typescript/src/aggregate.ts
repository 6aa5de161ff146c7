// An aggregate in memory, and how a decider's rules change it.

import { isDeepStrictEqual } from "node:util";
import { type CommandAttributes, CommandIds, digest, type SavedIds } from "./aggregate-ids.js";
import { type Defined, nameOf, parse } from "./definitions.js";
import { describe, EdriError } from "./errors.js";
import { fromJSON, toJSON } from "./json.js";
import type { Op } from "./types.js";
import { unsendable } from "./unsendable.js";

/** An event as a decider sees it. */
export interface AggregateEvent {
  type: string;
  /** Stored as JSON. */
  data?: unknown;
}

export interface DeciderOptions<State, Command, Event extends AggregateEvent> {
  /** Returns the state before the first event. */
  initial: () => State;
  /** Returns the state after an event. */
  evolve: (state: State, event: Event) => State;
  /**
   * Returns the events of a command, or throws to refuse it. It may be called several times for one command.
   * It must not change the state, and must depend on nothing but its arguments.
   */
  decide: (state: State, command: Command) => readonly Event[];
  /** All types that a stream may have. Any other event is an error. The schema of an eventType checks the data. */
  events: readonly (Event["type"] | Defined)[];
  /** An existing bucket in which the state of each stream is saved every 100 events. Name a new one if you change evolve. */
  snapshots?: string;
}

export interface Snapshot extends SavedIds {
  shape: string;
  revision: number;
  position: number;
  state: unknown;
}

export class Loaded<State, Command, Event extends AggregateEvent> {
  state: State;
  revision = 0;
  position = 0;
  /** The revision of the snapshot. */
  saved = 0;
  ids = new CommandIds();
  /** These writes are decided, and not yet committed. */
  readonly effects: Extract<Op, { op: "append" | "put" }>[] = [];

  constructor(
    readonly options: DeciderOptions<State, Command, Event>,
    readonly stream: string,
  ) {
    this.state = options.initial();
  }

  result() {
    const { state, revision, position, effects } = this;
    return { state, revision, position, effects, duplicate: false };
  }

  /** Adds the events of the commands, and returns them. */
  async decide(commands: readonly Command[], attributes: CommandAttributes): Promise<Event[]> {
    const decided: Event[] = [];
    for (const command of commands) {
      const events = this.options.decide(this.state, command);
      if (!Array.isArray(events)) throw new TypeError(`decide has returned ${describe(events)}: return an array of events`);
      await this.add(events, attributes);
      decided.push(...events);
    }
    return decided;
  }

  /** Applies new events as a later load will see them. So no event is stored that a load would fail on. */
  async add(events: readonly Event[], attributes: CommandAttributes): Promise<void> {
    for (const { type, data } of events) {
      this.effects.push({ op: "append", stream: this.stream, expected: this.revision, event: { type, data: copy(data), attributes } });
      await this.apply(type, copy(data));
    }
  }

  /** Evolves the state by the stream's next event. */
  async apply(type: string, data: unknown): Promise<void> {
    const place = `revision ${this.revision + 1} of stream "${this.stream}"`;
    const known = this.options.events.find((each) => nameOf(each) === type);
    if (!known) throw new EdriError("invalid", `${place} has the unknown type "${type}": add it to the decider's events`);
    if (typeof known !== "string") data = await parse(known.schema, data, place, ({ message }) => new EdriError("invalid", message));
    this.state = this.options.evolve(this.state, { type, data } as Event);
    this.revision++;
  }

  snapshot(): Snapshot {
    const state = copy(this.state);
    if (!isDeepStrictEqual(state, this.state))
      throw unsendable(new TypeError("the state would change in a snapshot: use only plain JSON values, and null instead of undefined"));
    return { shape: this.#shape(), revision: this.revision, position: this.position, state, ...this.ids.encode() };
  }

  /** Takes a snapshot, unless it belongs to another history or has another shape of state. last is the stream's revision. */
  restore(snapshot: Snapshot | null, last: number): void {
    if (snapshot?.shape !== this.#shape() || snapshot.revision >= last) return;
    this.state = snapshot.state as State;
    this.revision = this.saved = snapshot.revision;
    this.position = snapshot.position;
    this.ids = new CommandIds(snapshot.ids, snapshot.olderIds);
  }

  #shape(): string {
    return digest(this.options.initial() ?? null);
  }
}

/** Returns a value as its reader gets it. */
function copy(value: unknown): unknown {
  return value === undefined ? undefined : fromJSON(toJSON(value));
}
