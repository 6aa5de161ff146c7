// The ids by which a decider's commands take effect once.

import { Buffer } from "node:buffer";
import type { Client } from "./client.js";
import { digestOf } from "./digests.js";
import { EdriError, hasCode } from "./errors.js";
import { toJSON } from "./json.js";
import type { Recorded } from "./types.js";

// How many ids a snapshot keeps.
const recentIds = 1000;
const maxIdBytes = 255;

/** Commands without an id have none of these. */
export type CommandAttributes = Record<string, never> | { commandid: string; commanddigest: string };

interface CommandId {
  id: string;
  digest: string;
  position: number;
}

export interface SavedIds {
  ids: CommandId[];
  olderIds: number;
}

/** Returns the attributes for the events of these commands. */
export function identify(id: string | undefined, commands: readonly { type: string }[]): CommandAttributes {
  if (!id) return {};
  if (Buffer.byteLength(id) > maxIdBytes) throw new EdriError("invalid", `the id of a command is longer than ${maxIdBytes} bytes`);
  const pairs = commands.map((command) => {
    if (typeof command?.type !== "string") throw new TypeError("a command has no type: pass an object with the member type");
    const { type, ...fields } = command;
    return [type, fields];
  });
  return { commandid: id, commanddigest: digest(pairs) };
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

  note(event: Recorded): void {
    const { commandid } = event.attributes;
    if (commandid !== undefined && commandid !== this.recent.at(-1)?.id) this.recent.push(idOf(event));
  }

  /** Returns the ids for a snapshot. */
  encode(): SavedIds {
    const firstDropped = this.recent.length > recentIds ? this.recent[0].position : 0;
    return { ids: this.recent.slice(-recentIds), olderIds: this.older || firstDropped };
  }

  /** Reports whether commands have taken effect. Throws if other commands have used their id. */
  async has(client: Client, stream: string, { commandid: id, commanddigest }: CommandAttributes): Promise<boolean> {
    if (!id) return false;
    const found = this.recent.find((each) => each.id === id) ?? (await this.#findOlder(client, stream, id));
    if (found && found.digest !== commanddigest) {
      const conflict = `another command with the id "${id}" has taken effect in stream "${stream}"`;
      throw new EdriError("id_conflict", conflict, undefined, found.position);
    }
    return found !== undefined;
  }

  /** Lets the node search for an id that is older than the recent ones. */
  async #findOlder(client: Client, stream: string, id: string): Promise<CommandId | undefined> {
    if (!this.older) return undefined;
    const where = `ext.commandid = "${id.replace(/[\\"]/g, "\\$&")}"`;
    try {
      for await (const event of client.read({ stream, start: this.older, where, limit: 1 })) return idOf(event);
    } catch (error) {
      if (!hasCode(error, "compacted")) throw error;
      throw new EdriError("compacted", `stream "${stream}" has lost events with old ids, so command "${id}" may have taken effect already`);
    }
    return undefined;
  }
}

function idOf({ attributes, position }: Recorded): CommandId {
  return { id: String(attributes.commandid), digest: String(attributes.commanddigest ?? ""), position };
}
