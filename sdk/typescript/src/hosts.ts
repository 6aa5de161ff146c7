// Gives a worker the settings of its client, without making them public.

import type { Server } from "./server.js";

export interface Settings {
  hosts: Server[];
  warn: (message: string, error: unknown) => void;
}

const settings = new WeakMap<object, Settings>();

export function register(client: object, given: Settings): void {
  settings.set(client, given);
}

export function settingsOf(client: object): Settings {
  const found = settings.get(client);
  if (!found) throw new TypeError("the option client must be a Client of this package");
  return found;
}
