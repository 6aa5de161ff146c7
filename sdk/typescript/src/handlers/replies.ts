// Collects the effects and the HTTP reply that a handler adds while it answers a request.

import type { Asked } from "./definitions.js";
import { fromJSON, toJSON } from "../values/exact-json.js";
import type { Judge } from "../warnings/judge.js";
import * as rules from "../checks/options.js";
import { checked, optional } from "../checks/rules.js";
import type { Effect, Reply } from "../types.js";
import { hasToJSON } from "../values/round-trip.js";
import { refusing } from "../warnings/refusals.js";
import { warn } from "../warnings/warnings.js";
import { encodeOp, type Message } from "../wire.js";

/** The fields of effects and events that hold the program's data. */
const dataFields = ["data", "value", "input", "attributes", "memo", "signal", "at"];

export class Answering implements Pick<Asked, "commit" | "reply"> {
  readonly effects: Effect[] = [];
  http?: Reply;
  ended = false;

  constructor(
    private readonly type: string,
    private readonly judge: Judge,
  ) {}

  /** Copies the effects at once, since the handler may change the values afterwards. */
  readonly commit = (...effects: Effect[]): void => {
    if (this.ended) return this.#warnOfLateCall("commit");
    effects = checked(rules.effects, effects, "effects", this.judge);
    // The copies have no classes, so the checks of values need the originals.
    for (const effect of effects) if (effect.op !== "respond") refusing(() => encodeOp(effect, "", this.judge));
    this.effects.push(...effects.map(copyFields));
  };

  /** Adds to an earlier reply. An empty list of cookies, or empty headers, remove the earlier ones. */
  readonly reply = (http: Reply): void => {
    if (this.ended) return this.#warnOfLateCall("reply");
    const given = checked(optional(rules.reply), http, "http of reply", this.judge);
    if (given) this.http = combined(this.http ?? {}, given);
  };

  /** Does not throw: nothing awaits the caller, so Node would exit. */
  #warnOfLateCall(method: string): void {
    const message = `the handler of ${this.type} has ended, so this ${method} is lost: await this code in the handler`;
    warn(this.judge, "ignored-effects", message, { withPlace: true });
  }
}

function combined(earlier: Reply, { status = earlier.status, headers, cookies }: Reply): Reply {
  const names = Object.keys(headers ?? {}).map((name) => name.toLowerCase());
  const kept = Object.entries(earlier.headers ?? {}).filter(([name]) => !names.includes(name.toLowerCase()));
  return {
    status,
    headers: names.length > 0 ? { ...Object.fromEntries(kept), ...headers } : (headers ?? earlier.headers),
    cookies: cookies?.length ? [...(earlier.cookies ?? []), ...cookies] : (cookies ?? earlier.cookies),
  };
}

function copyFields<T extends Message>(given: T): T {
  // An event may be an instance of a class, with getters.
  const copy: Message = { ...given };
  for (const name of ["type", "id", "source", "schema"]) if (name in given) copy[name] = given[name];
  for (const name of dataFields) if (name in given) copy[name] = copyValue(given[name]);
  if (given.event) copy.event = copyFields(given.event);
  return copy as T;
}

/** Returns a deep copy that has the same encoding. */
function copyValue(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (value instanceof Uint8Array) return new Uint8Array(value);
  if (value instanceof Date && value.toJSON() === new Date(value).toJSON()) return new Date(value);
  if (hasToJSON(value)) {
    const json = toJSON(value);
    return { toJSON: () => fromJSON(json) };
  }
  if (Array.isArray(value)) return Array.from(value, copyValue);
  if (Object.prototype.toString.call(value) !== "[object Object]") return value;
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, copyValue(item)]));
}
