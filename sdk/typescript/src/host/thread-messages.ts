// The messages between link.ts and thread.ts. A string is whole lines of the host protocol.

import type { Address } from "../server.js";

/** The places in the memory that both threads share. `copy` is 0 between turns. */
export const slots = { copy: 0, turn: 1, debugger: 2 };

export interface Closed {
  reason: string;
  /** The answer of a node or proxy that refused the upgrade. */
  answer?: { status: number; code?: string; body: string };
}

/** Without an address, the thread closes its socket. */
export type ToThread = string | { address?: Address; timeoutMs?: number };

export type FromThread = string | { opened?: { leads: boolean }; closed?: Closed };
