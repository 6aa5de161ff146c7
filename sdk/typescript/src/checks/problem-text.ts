import { toJSON } from "../values/exact-json.js";
import { asText } from "./rules.js";

/** Readers in other languages decode only strings, so a list of a schema's issues travels as its JSON. */
export function problemText(value: unknown): string {
  return value instanceof Error ? value.message : (asText(value ?? "") ?? toJSON(value));
}
