// An aggregate in memory, and how a decider's rules change it.

import { isDeepStrictEqual } from "node:util";
import { type CommandAttributes, CommandIds, digest, type SavedIds } from "./command-ids.js";
import { type Defined, nameOf, parse } from "../operations/event-types.js";
import { describe, EdriError } from "../errors.js";
import { fromJSON, toJSON } from "../values/exact-json.js";
import type { Effect, Op } from "../types.js";
import { unsendable } from "../checks/refusals.js";
import type { Write } from "../workflows/definitions.js";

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
  readonly effects: Op[] = [];

  constructor(
    readonly options: DeciderOptions<State, Command, Event>,
    readonly stream: string,
  ) {
    this.state = options.initial();
  }

  result() {
    const { state, revision, position } = this;
    return { state, revision, position, duplicate: false };
  }

  /** Applies the events that a handler or a step has already added to the stream. */
  async applyPending(effects: readonly (Effect | Write)[]): Promise<void> {
    for (const effect of effects) {
      if (effect.op !== "append" || effect.stream !== this.stream) continue;
      if (typeof effect.expected === "number" && effect.expected !== this.revision)
        throw new EdriError("revision_conflict", `stream "${this.stream}" is at revision ${this.revision}, expected ${effect.expected}`);
      await this.apply(effect.event.type, copy(effect.event.data));
      this.ids.note(effect.event.attributes ?? {}, 0);
    }
  }

  /** Adds the events of a command, and returns them. */
  async decide(command: Command, attributes: CommandAttributes): Promise<Event[]> {
    const events = this.options.decide(this.state, command);
    if (!Array.isArray(events)) throw new TypeError(`decide has returned ${describe(events)}: return an array of events`);
    await this.add(events, attributes);
    return events;
  }

  /** Applies new events as a later load will see them. So no event is stored that a load would fail on. */
  async add(events: readonly Event[], attributes: CommandAttributes): Promise<void> {
    for (const event of events) {
      const { type, data } = event;
      const lost = Object.keys(event).find((name) => !["type", "data", "schema"].includes(name)); // an eventType adds its schema
      if (lost) throw new TypeError(`the member ${lost} of event "${type}" would not be stored: move it into the member data`);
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
