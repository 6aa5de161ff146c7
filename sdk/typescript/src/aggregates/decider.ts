// Keeps an aggregate as a stream of events. The comment of Go's package decider has the stored form.

import { setTimeout as sleep } from "node:timers/promises";
import { type AggregateEvent, type DeciderOptions, Loaded } from "./aggregate.js";
import { type CommandAttributes, identify } from "./command-ids.js";
import { load } from "./load.js";
import type { Client } from "../client.js";
import { nameOf } from "../operations/event-types.js";
import { EdriError, hasCode } from "../errors.js";
import { settingsOf } from "../connection/client-settings.js";
import * as rules from "../checks/options.js";
import { callback, checked, condition, listOf, nonEmpty, optional, shape, text } from "../checks/rules.js";
import { Tries } from "../connection/tries.js";
import type { Effect, Op } from "../types.js";
import type { Write } from "../workflows/definitions.js";

const snapshotEvery = 100;
const maxPauseMs = 250;

// The last call of prepare for each array of effects.
const preparing = new WeakMap<object, Promise<unknown>>();

/** The result of the events of a stream, including those of the command that was just decided. */
export interface Aggregate<State> {
  /** The state after the last event. */
  state: State;
  /** The revision of the last event, or 0. */
  revision: number;
  /** A position that includes all stored events of the aggregate, as for waitHandled. */
  position: number;
  /** The command was not decided, because its id had already taken effect. */
  duplicate: boolean;
}

export interface CommandOptions {
  /**
   * A command with an id takes effect once in its stream, so you may repeat the call after any error.
   * The same id with another command fails with "id_conflict". An id that has led to no events is not stored.
   */
  id?: string;
}

/** The rules of one kind of aggregate, such as a bank account. */
export interface Decider<State, Command, Event> {
  /** Returns an aggregate with all acknowledged events. Fails with "compacted" if an event that it needs was deleted. */
  readonly load: (client: Client, stream: string) => Promise<Aggregate<State>>;
  /**
   * Decides a command, and appends all its events or none.
   * After a conflict with another writer it starts again, until the client's timeout.
   */
  readonly execute: (client: Client, stream: string, command: Command, options?: CommandOptions) => Promise<Aggregate<State>>;
  /**
   * Decides like execute, but only adds the writes to effects. A handler returns that array, and a step commits it.
   * A conflict then fails the attempt. The state includes the stream's events that are already in the array.
   */
  readonly prepare: (
    client: Client,
    effects: (Effect | Write)[],
    stream: string,
    command: Command,
    options?: CommandOptions,
  ) => Promise<Aggregate<State>>;
  /** Begins a test that needs no node. `when` returns the events, and also throws if they could not be stored. */
  readonly given: (...events: Event[]) => { when: (command: Command) => Promise<Event[]> };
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

  const prepare: Decider<State, Command, Event>["prepare"] = async (client, effects, stream, command, more = {}) => {
    const { id } = checked(shape<CommandOptions>({ id: condition(nonEmpty(text)) }), more, "options of a command", settingsOf(client).judge);
    const attributes = identify(id, command);
    return decide(client, effects, await loadStream(client, stream), command, attributes);
  };

  return {
    prepare: (client, effects, ...rest) => inTurn(effects, () => prepare(client, effects, ...rest)),
    load: async (client, stream) => (await loadStream(client, stream)).result(),
    execute: (client, ...rest) => execute(client, (effects) => prepare(client, effects, ...rest)),
    given: (...past) => ({
      async when(command) {
        const aggregate = new Loaded(options, "test");
        await aggregate.add(past, {});
        const events = await aggregate.decide(command, {});
        if (options.snapshots) aggregate.snapshot();
        return events;
      },
    }),
  };
}

/** Runs the calls for one array of effects one at a time, so that each sees the events of the calls before it. */
async function inTurn<T>(effects: unknown, call: () => Promise<T>): Promise<T> {
  if (!Array.isArray(effects)) throw new TypeError("the second argument of prepare is not an array: pass the array of effects");
  const turn = (preparing.get(effects) ?? Promise.resolve()).then(call, call);
  preparing.set(effects, turn);
  return turn;
}

/** Adds the writes of a command to the effects, unless its id has taken effect. */
async function decide<State, Command, Event extends AggregateEvent>(
  client: Client,
  effects: (Effect | Write)[],
  aggregate: Loaded<State, Command, Event>,
  command: Command,
  attributes: CommandAttributes,
): Promise<Aggregate<State>> {
  const { stream, options, revision: stored } = aggregate;
  await aggregate.applyPending(effects);
  if (await aggregate.ids.has(client, stream, options.events, attributes)) return { ...aggregate.result(), duplicate: true };
  const isDue = options.snapshots && aggregate.revision === stored && stored >= aggregate.saved + snapshotEvery;
  const snapshot = isDue ? aggregate.snapshot() : undefined;
  const events = await aggregate.decide(command, attributes);
  effects.push(...aggregate.effects);
  // The appends' condition protects the snapshot too.
  if (snapshot && events.length) effects.push({ op: "put", bucket: options.snapshots, key: stream, value: snapshot });
  return aggregate.result();
}

async function execute<State>(client: Client, prepare: (effects: Op[]) => Promise<Aggregate<State>>): Promise<Aggregate<State>> {
  const tries = new Tries(settingsOf(client).transport.timeoutMs);
  for (let pauseMs = 2; ; pauseMs = Math.min(2 * pauseMs, maxPauseMs)) {
    try {
      const effects: Op[] = [];
      const aggregate = await prepare(effects);
      return effects.length ? { ...aggregate, position: await client.commit(effects) } : aggregate;
    } catch (error) {
      const first = (error instanceof EdriError && error.violations.get(0)) || error;
      if (!hasCode(first, "revision_conflict", "epoch_changed") || tries.leftMs === 0) throw error;
    }
    await sleep((pauseMs * (1 + Math.random())) / 2);
  }
}
