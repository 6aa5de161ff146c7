import { asInteger } from "../checks/rules.js";
import { Problem } from "../errors.js";

/** Returns the Problem that another program has sent, whose fields may have any type. */
export function decodeProblem(fields: unknown): Problem {
  const { status, title, detail, type } = (fields ?? {}) as Problem;
  return new Problem(asInteger(status) ?? 0, title, detail, type);
}
