// The ids by which a decider's commands take effect once.

import { Buffer } from "node:buffer";
import type { Client } from "../client.js";
import type { Named } from "../types/schema.js";
import { digestOf } from "../values/input-digest.js";
import { EdriError, hasCode } from "../errors.js";
import { settingsOf } from "../connection/client-settings.js";
import { toJSON } from "../values/exact-json.js";
import { readBatches } from "../reader.js";
import type { Attributes, ReadQuery, Recorded } from "../types.js";

// How many ids a snapshot keeps.
const recentIds = 1000;
const maxIdBytes = 255;

/** A command without an id has none of these. */
export type CommandAttributes = Record<string, never> | { commandid: string; commanddigest: string; subject: string };

interface CommandId {
  id: string;
  digest: string;
  position: number;
}

export interface SavedIds {
  ids: CommandId[];
  olderIds: number;
}

/** Returns the attributes for the events of a command. */
export function identify(id: string | undefined, command: { type: string }): CommandAttributes {
  if (!id) return {};
  if (Buffer.byteLength(id) > maxIdBytes) throw new EdriError("invalid", `the id of a command is longer than ${maxIdBytes} bytes`);
  if (typeof command?.type !== "string") throw new TypeError("a command has no type: pass an object with the member type");
  const { type, ...fields } = command;
  return { commandid: id, commanddigest: digest([type, fields]), subject: id };
}

/** Does not depend on the order of an object's members, or on the language that wrote the value. */
export function digest(value: unknown): string {
  return digestOf("decider", toJSON(value)).hash.slice(0, 16);
}

/** The ids that a load has found in the snapshot and in the events after it. */
export class CommandIds {
  /** older is the position of the first id that recent lacks, or 0. */
  constructor(
    private readonly recent: CommandId[] = [],
    private readonly older = 0,
  ) {}

  note(attributes: Attributes, position: number): void {
    const { commandid } = attributes;
    if (commandid !== undefined && commandid !== this.recent.at(-1)?.id) this.recent.push(idOf(attributes, position));
  }

  /** Returns the ids for a snapshot. */
  encode(): SavedIds {
    const firstDropped = this.recent.length > recentIds ? this.recent[0].position : 0;
    return { ids: this.recent.slice(-recentIds), olderIds: this.older || firstDropped };
  }

  /** Reports whether a command has taken effect. Throws if another command has used its id. */
  async has(client: Client, stream: string, types: readonly Named[], { commandid: id, commanddigest }: CommandAttributes): Promise<boolean> {
    if (!id) return false;
    const found = this.recent.find((each) => each.id === id) ?? (await this.#findOlder(client, stream, types, id));
    if (found && found.digest !== commanddigest) {
      const conflict = `another command with the id "${id}" has taken effect in stream "${stream}"`;
      throw new EdriError("id_conflict", conflict, undefined, found.position);
    }
    return found !== undefined;
  }

  /** Asks the node's index of subjects for an id that is older than the recent ones. */
  async #findOlder(client: Client, stream: string, own: readonly Named[], id: string): Promise<CommandId | undefined> {
    if (!this.older) return undefined;
    // A retention rule for other types has deleted no id.
    for (const types of [undefined, own]) {
      const warnings: string[] = [];
      try {
        for await (const { attributes, position } of readQuietly(client, { stream, subject: id, start: this.older, types }, warnings))
          if (attributes.commandid === id) return idOf(attributes, position);
        if (!warnings.length) return undefined;
      } catch (error) {
        if (!hasCode(error, "compacted")) throw error;
      }
    }
    const doubt = `stream "${stream}" may have lost events with old ids, so command "${id}" may have taken effect already`;
    throw new EdriError("compacted", `${doubt}; if you know that it has not, execute it without an id`);
  }
}

/** Collects the node's warnings about deleted events, instead of logging them. */
export async function* readQuietly(client: Client, query: ReadQuery, warnings: string[] = []): AsyncGenerator<Recorded, void> {
  const batches = readBatches(settingsOf(client).transport, query, false, (warning) => warnings.push(warning));
  for await (const { events } of batches) yield* events;
}

function idOf(attributes: Attributes, position: number): CommandId {
  return { id: String(attributes.commandid), digest: String(attributes.commanddigest ?? ""), position };
}
