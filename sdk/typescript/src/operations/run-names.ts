// Names a run in a call that follows it through continue-as-new.

import type { Run } from "../types.js";

export function encodeFollowed(run: Run | string): { id: string; number?: number; follow?: true } {
  if (typeof run === "string") return { id: run };
  return { id: run.id, number: run.number, follow: true };
}
