import type { Schema } from "edri";

/** A Standard Schema that turns {n: "7"} into 7. With `later`, it answers with a promise. */
export function count({ later = false } = {}): Schema<{ n: string }, number> {
  const check = (value: unknown) => {
    const n = (value as { n?: unknown } | undefined)?.n;
    if (typeof n === "string" && /^\d+$/.test(n)) return { value: Number(n) };
    return { issues: [{ message: "must be digits", path: [{ key: "n" }] }] };
  };
  const standard = {
    validate: later ? async (value: unknown) => check(value) : check,
    jsonSchema: { input: () => ({ type: "object", properties: { n: { type: "string" } } }) },
  };
  return { "~standard": standard };
}
