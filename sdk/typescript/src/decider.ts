// Keeps an aggregate as a stream of events. The comment of Go's package decider has the stored form.

import { setTimeout as sleep } from "node:timers/promises";
import { type AggregateEvent, type DeciderOptions, Loaded } from "./aggregate.js";
import { type CommandAttributes, identify } from "./aggregate-ids.js";
import { load } from "./aggregate-load.js";
import type { Client } from "./client.js";
import { nameOf } from "./definitions.js";
import { EdriError, hasCode } from "./errors.js";
import { settingsOf } from "./hosts.js";
import * as rules from "./options.js";
import { callback, checked, condition, listOf, nonEmpty, optional, shape, text } from "./rules.js";
import { Tries } from "./tries.js";
import type { Op } from "./types.js";

const snapshotEvery = 100;
const maxPauseMs = 250;

/** The result of the events of a stream, including those of the commands that were just decided. */
export interface Aggregate<State> {
  /** The state after the last event. */
  state: State;
  /** The revision of the last event, or 0. */
  revision: number;
  /** A position that includes all stored events of the aggregate, as for waitHandled. */
  position: number;
  /** The commands were not decided, because their id had already taken effect. */
  duplicate: boolean;
  /** After prepare: the writes for a handler to return, or for a step to commit. */
  effects: Extract<Op, { op: "append" | "put" }>[];
}

export interface CommandOptions {
  /**
   * Commands with an id take effect once in their stream, so you may repeat the call after any error.
   * The same id with other commands fails with "id_conflict". An id that has led to no events is not stored.
   */
  id?: string;
}

type Deciding<State, Command> = (
  client: Client,
  stream: string,
  commands: Command | readonly Command[],
  options?: CommandOptions,
) => Promise<Aggregate<State>>;

/** The rules of one kind of aggregate, such as a bank account. */
export interface Decider<State, Command, Event> {
  /** Returns an aggregate with all acknowledged events. Fails with "compacted" if an event that it needs was deleted. */
  readonly load: (client: Client, stream: string) => Promise<Aggregate<State>>;
  /**
   * Decides the commands in order, and appends all their events or none.
   * After a conflict with another writer it starts again, until the client's timeout.
   */
  readonly execute: Deciding<State, Command>;
  /**
   * Decides like execute, but commits nothing. A handler or a step commits the result's effects.
   * A conflict then fails the attempt. Pass all commands for one stream in one call.
   */
  readonly prepare: Deciding<State, Command>;
  /** Begins a test that needs no node. `when` returns the events, and also throws if they could not be stored. */
  readonly given: (...events: Event[]) => { when: (...commands: Command[]) => Promise<Event[]> };
}

/** Defines a kind of aggregate. Each command and each event names its kind in the member `type`. */
export function decider<State, Command extends { type: string }, Event extends AggregateEvent>(
  options: DeciderOptions<State, Command, Event>,
): Decider<State, Command, Event> {
  const functions = { initial: callback, evolve: callback, decide: callback };
  const rule = shape<typeof options>({ ...functions, events: listOf(rules.type), snapshots: optional(text) });
  options = checked(rule, options, "options of decider");
  if (new Set(options.events.map(nameOf)).size < options.events.length)
    throw new TypeError("two events of a decider have the same type: pass each type once");

  const loadStream = (client: Client, stream: string) => load(client, new Loaded(options, checked(text, stream, "stream of a decider")));

  const prepare: Deciding<State, Command> = async (client, stream, given, more = {}) => {
    const commands: Command[] = [given].flat() as Command[];
    const { id } = checked(shape<CommandOptions>({ id: condition(nonEmpty(text)) }), more, "options of a command", settingsOf(client).judge);
    const attributes = identify(id, commands);
    return decide(client, await loadStream(client, stream), commands, attributes);
  };

  return {
    prepare,
    load: async (client, stream) => (await loadStream(client, stream)).result(),
    execute: (client, ...rest) => execute(client, () => prepare(client, ...rest)),
    given: (...past) => ({
      async when(...commands) {
        const aggregate = new Loaded(options, "test");
        await aggregate.add(past, {});
        const events = await aggregate.decide(commands, {});
        if (options.snapshots) aggregate.snapshot();
        return events;
      },
    }),
  };
}

/** Decides the commands, unless their id has taken effect. */
async function decide<State, Command, Event extends AggregateEvent>(
  client: Client,
  aggregate: Loaded<State, Command, Event>,
  commands: Command[],
  attributes: CommandAttributes,
): Promise<Aggregate<State>> {
  const { stream, options } = aggregate;
  if (await aggregate.ids.has(client, stream, attributes)) return { ...aggregate.result(), duplicate: true };
  const isDue = options.snapshots && aggregate.revision >= aggregate.saved + snapshotEvery;
  const snapshot = isDue ? aggregate.snapshot() : undefined;
  const events = await aggregate.decide(commands, attributes);
  // The appends' condition protects the snapshot too.
  if (snapshot && events.length) aggregate.effects.push({ op: "put", bucket: options.snapshots, key: stream, value: snapshot });
  return aggregate.result();
}

async function execute<State>(client: Client, prepare: () => Promise<Aggregate<State>>): Promise<Aggregate<State>> {
  const tries = new Tries(settingsOf(client).transport.timeoutMs);
  for (let pauseMs = 2; ; pauseMs = Math.min(2 * pauseMs, maxPauseMs)) {
    try {
      const aggregate = await prepare();
      if (!aggregate.effects.length) return aggregate;
      return { ...aggregate, position: await client.commit(aggregate.effects), effects: [] };
    } catch (error) {
      const first = (error instanceof EdriError && error.violations.get(0)) || error;
      if (!hasCode(first, "revision_conflict", "epoch_changed") || tries.leftMs === 0) throw error;
    }
    await sleep((pauseMs * (1 + Math.random())) / 2);
  }
}
