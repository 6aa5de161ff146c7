// Gives a worker the settings of its client, without making them public.

import type { Judge } from "../warnings/judge.js";
import type { Server } from "../server.js";
import type { Sessions } from "../sessions.js";
import type { Transport } from "../transport.js";

export interface Settings {
  hosts: Server[];
  /** A worker adds its own silenced codes to this judge. */
  judge: Judge;
  transport: Transport;
  sessions: Sessions;
}

const settings = new WeakMap<object, Settings>();

export function register(client: object, given: Settings): void {
  settings.set(client, given);
}

/** Returns the judge of a client, or undefined for any other value. */
export function judgeOfClient(client: unknown): Judge | undefined {
  return settings.get(client as object)?.judge;
}

export function settingsOf(client: object): Settings {
  const found = settings.get(client);
  if (!found) throw new TypeError("the option client must be a Client of this package");
  return found;
}
