// Names a run in a call that follows it through continue-as-new.

import { hasDefaults, type Judge } from "../defaults/judge.js";
import type { Run } from "../types.js";

export function encodeFollowed(run: Run | string, judge: Judge): { id: string; number?: number; follow?: true } {
  if (typeof run === "string") return { id: run };
  return { id: run.id, number: run.number, follow: hasDefaults(judge, "0.7") || undefined };
}
