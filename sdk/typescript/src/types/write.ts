import type { Op, Start } from "../types.js";

/** An effect of a step, or of a tunnel's commit. */
export type Write =
  | Extract<Op, { op: "append" | "appendLater" | "cancelLater" | "checkStream" | "put" | "delete" | "check" }>
  | ({ op: "start"; conflict?: "use"; reuse?: "never" } & Pick<Start, "workflow" | "input" | "id" | "attributes" | "priority" | "signal">)
  | { op: "signal"; run: string; name: string; input?: unknown }
  | { op: "cancel" | "terminate"; run: string; reason?: string };
