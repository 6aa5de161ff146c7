// Keeps an aggregate as a stream of events. The comment of Go's package decider has the stored form.

import { setTimeout as sleep } from "node:timers/promises";
import { type AggregateEvent, type DeciderOptions, type Definition, Loaded } from "./aggregate.js";
import { codeDigest } from "./code-digest.js";
import { type CommandOptions, newRequest, prepare, type Request } from "./commands.js";
import { load } from "./load.js";
import { InitialGuard } from "./mutation.js";
import { causeOf } from "./snapshot-key.js";
import type { Client } from "../client.js";
import { nameOf } from "../operations/event-types.js";
import { hasCode } from "../errors.js";
import { settingsOf } from "../connection/client-settings.js";
import { currentSeen, newSeen, type Seen, within } from "../connection/revisions.js";
import * as rules from "../checks/options.js";
import { callback, checked, listOf, optional, shape, text } from "../checks/rules.js";
import { Tries } from "../connection/tries.js";
import type { Effect, Op } from "../types.js";
import type { Write } from "../types/write.js";

export type { CommandOptions };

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
   * The state includes the stream's events that are already in the array. After a conflict with another writer, edri calls
   * the handler or the step again with the same effect id, until its timeout. That uses up no attempt.
   * An at-most-once step fails instead, so call execute there.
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

  const code = options.snapshots ? codeDigest([options.initial, options.evolve, ...options.events.map(nameOf)].map(String)) : "";
  const definition = { ...options, code, guard: new InitialGuard(options.initial) };

  return {
    load: async (client, stream) => {
      const name = checked(text, stream, "stream of a decider");
      return (await within(newLoad(client), () => load(client, definition, name))).result();
    },
    execute: async (client, ...rest) => execute(client, definition, newRequest(client, ...rest)),
    prepare: (client, effects, ...rest) =>
      inTurn(effects, async () => {
        const request = newRequest(client, ...rest);
        return (await within(newLoad(client, request), () => prepare(client, definition, effects, request, false))).result();
      }),
    given: (...past) => ({ when: (command) => tryOut(definition, past, command) }),
  };
}

async function tryOut<State, Command, Event extends AggregateEvent>(
  definition: Definition<State, Command, Event>,
  past: readonly Event[],
  command: Command,
): Promise<Event[]> {
  const loadPast = async () => {
    const aggregate = new Loaded(definition, "test");
    await aggregate.add(past, {});
    return aggregate;
  };
  const events = await (await loadPast()).decide(command);
  const aggregate = await loadPast(); // decide may have changed the first state, and its events may refer to it
  await aggregate.add(events, {});
  if (definition.snapshots) aggregate.snapshot();
  return events;
}

/** Runs the calls for one array of effects one at a time, so that each sees the events of the calls before it. */
async function inTurn<T>(effects: unknown, call: () => Promise<T>): Promise<T> {
  if (!Array.isArray(effects)) throw new TypeError("the second argument of prepare is not an array: pass the array of effects");
  const turn = (preparing.get(effects) ?? Promise.resolve()).then(call, call);
  preparing.set(effects, turn);
  return turn;
}

const hasRevision = (request?: Request<unknown>) => typeof request?.expected === "number" && request.expected > 0;

/** After a restore, a load allows the caller's writes, unless the caller has a revision that may be from before the restore. */
function newLoad(client: Client, request?: Request<unknown>): Seen | undefined {
  return newSeen(settingsOf(client).transport.epochs.current, hasRevision(request) ? undefined : currentSeen());
}

async function execute<State, Command, Event extends AggregateEvent>(
  client: Client,
  definition: Definition<State, Command, Event>,
  request: Request<Command>,
): Promise<Aggregate<State>> {
  const tries = new Tries(settingsOf(client).transport.timeoutMs);
  for (let pauseMs = 2; ; pauseMs = Math.min(2 * pauseMs, maxPauseMs)) {
    const effects: Op[] = [];
    const seen = newLoad(client, request);
    try {
      const aggregate = await within(seen, () => prepare(client, definition, effects, request, true));
      if (effects.length) {
        aggregate.position = await within(hasRevision(request) ? currentSeen() : seen, () => client.commit(effects));
        await within(seen, () => aggregate.saveDueSnapshot());
      }
      return aggregate.result();
    } catch (error) {
      const cause = causeOf(error);
      // No load makes the caller's revision valid.
      if (effects.length > 0 && hasRevision(request) && hasCode(cause, "epoch_changed")) throw error;
      const isOutdated = hasCode(cause, "epoch_changed") || (effects.length > 0 && hasCode(cause, "revision_conflict"));
      if (!isOutdated || tries.leftMs === 0) throw error;
    }
    await sleep((pauseMs * (1 + Math.random())) / 2);
  }
}
