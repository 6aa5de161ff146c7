// One command: from its call to the appends of its events.

import type { AggregateEvent, Append, Definition, Loaded } from "./aggregate.js";
import { type CommandAttributes, identify } from "./command-ids.js";
import { load } from "./load.js";
import { Image } from "./mutation.js";
import type { Client } from "../client.js";
import { EdriError } from "../errors.js";
import { settingsOf } from "../connection/client-settings.js";
import * as rules from "../checks/options.js";
import { checked, condition, nonEmpty, optional, shape, text } from "../checks/rules.js";
import type { Attributes, Effect } from "../types.js";
import type { Write } from "../types/write.js";

const ownAttributes = ["commandid", "commanddigest", "edridecided", "subject", "datacontenttype"];

export interface CommandOptions {
  /**
   * A command with an id takes effect once in its stream, so you may repeat the call after any error.
   * The same id with another command fails with "id_conflict". An id that has led to no events is not stored.
   */
  id?: string;
  /** These are added to each event of the command. They are not part of the comparison of a repeated id. */
  attributes?: Attributes;
  /** The correlation id of the events. Default: that of the handler or step, and none in execute. */
  correlation?: string;
  /**
   * The revision that the caller has seen, or 0 for a new aggregate.
   * At any other revision the command fails with "revision_conflict", unless its id has taken effect.
   */
  expected?: number | null;
}

const commandOptions = shape<CommandOptions>({
  id: condition(nonEmpty(text)),
  attributes: rules.eventFields.attributes,
  correlation: optional(text),
  ...rules.expected,
});

/** A command with all that a call says about it. */
export interface Request<Command> {
  stream: string;
  command: Command;
  identity: CommandAttributes;
  /** Of its events. */
  attributes: Attributes;
  expected?: number | null;
}

export function newRequest<Command extends { type: string }>(
  client: Client,
  stream: string,
  command: Command,
  options: CommandOptions = {},
): Request<Command> {
  const { id, attributes = {}, correlation, expected } = checked(commandOptions, options, "options of a command", settingsOf(client).judge);
  const own = ownAttributes.find((name) => name in attributes);
  if (own) throw new EdriError("invalid", `the decider sets the attribute ${own} itself: use another name`);
  const identity = identify(id, command);
  const all: Attributes = { ...attributes, ...identity, edridecided: true };
  if (correlation) all.correlationid = correlation;
  return { stream: checked(text, stream, "stream of a decider"), command, identity, attributes: all, expected };
}

/**
 * Adds the appends of a command to the effects, unless its id has taken effect.
 * commits says that the caller commits them, and then stores a due snapshot.
 */
export async function prepare<State, Command, Event extends AggregateEvent>(
  client: Client,
  definition: Definition<State, Command, Event>,
  effects: (Effect | Write)[],
  { stream, command, identity, attributes, expected }: Request<Command>,
  commits: boolean,
): Promise<Loaded<State, Command, Event>> {
  const pending = () => effects.filter((each): each is Append => each.op === "append" && each.stream === stream);
  const aggregate = await load(client, definition, stream, { until: decidedAt(pending()), savesAny: !commits });
  const stored = aggregate.revision;
  const applied = pending();
  await aggregate.applyPending(applied);
  aggregate.duplicate = await aggregate.ids.has(client, stream, definition.events, identity);
  if (aggregate.duplicate) return aggregate;
  if (typeof expected === "number" && expected !== aggregate.revision)
    throw new EdriError("revision_conflict", `stream "${stream}" is at revision ${aggregate.revision}, expected ${expected}`);
  if (commits) aggregate.takeDueSnapshot(stored);
  const before = new Image(aggregate.state);
  const events = await aggregate.decide(command);
  // Only evolve may change the state that counts.
  if (before.isPartial || before.hasChanged()) {
    const again = await load(client, definition, stream, { until: stored });
    await again.applyPending(applied);
    aggregate.state = again.state;
  }
  effects.push(...(await aggregate.add(events, attributes)));
  return aggregate;
}

/**
 * Returns the stored revision from which the pending events were decided, or else Infinity.
 * A further command must see that revision too. If another writer has passed it, the commit fails, and that uses up no attempt.
 */
function decidedAt(pending: readonly Append[]): number {
  const first = pending.findIndex(({ expected }) => typeof expected === "number");
  return pending[first]?.event.attributes?.edridecided ? Number(pending[first].expected) - first : Infinity;
}
