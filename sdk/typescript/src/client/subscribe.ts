// Defines a subscription, and keeps the settings that the client cannot name.
//
// The cluster replaces a config as a whole. So the client reads it, and sends the other settings back.
// It writes only if a named setting differs: a restart cannot undo a change made at the same moment.

import { nameOf } from "../operations/event-types.js";
import { EdriError, hasCode } from "../errors.js";
import { toJSON } from "../values/exact-json.js";
import { refuseEmpty } from "../checks/rules.js";
import type { Sessions } from "../sessions.js";
import { type Transport, Tries } from "../transport.js";
import type { Filter, SubscribeOptions, Target } from "../types.js";
import type { WarningCode } from "../warnings/warning-codes.js";
import { warn } from "../warnings/warnings.js";
import { encodeTime, nanoseconds } from "../wire.js";

type Config = Record<string, unknown> & { filter?: string; target?: StoredTarget };

type StoredTarget = Target & { sameWorkflow?: boolean };

interface Subscription {
  config?: Config;
  warnings?: string[];
  members?: unknown;
}

/** Unfinished events prevent a new ordering key, and no consumer is connected that could finish them. */
export class OrderingKeyBlocked extends EdriError {}

// The cluster shows these in the place of missing settings. If they were wrong, each call would write.
const defaults: Config = {
  ackWait: nanoseconds(30_000),
  maxDeliver: 10,
  onLoss: "alarm",
  backoff: [1000, 5000, 30_000, 60_000, 300_000].map(nanoseconds),
};

export async function subscribe(
  transport: Transport,
  sessions: Sessions,
  name: string,
  { types: givenTypes, typePrefix, target, start = defaultStart(target), remove, ...options }: SubscribeOptions,
): Promise<void> {
  if (givenTypes?.length === 0 && !typePrefix) refuseEmpty(transport.judge, "types in options of subscribe");
  const types = givenTypes ?? [];
  for (const setting of remove || []) {
    if (setting === "filter") options.filter ??= {};
    else if (setting !== "types") options[setting] ??= "";
  }
  const get = (): Promise<Subscription> => transport.call("Subscriptions/Get", { name });
  const advise = (code: WarningCode, text: string) => warn(transport.judge, code, text, { headline: `subscription ${name} ${text}` });
  // Only the procedure Create finds the position of a time, and checks that a missing start does no harm.
  const needsCreate = start === undefined || start instanceof Date;
  const tries = new Tries(transport.timeoutMs);
  let found: Subscription;
  for (;;) {
    let hidden = false;
    found = await get().catch((error: unknown) => {
      hidden = hasCode(error, "denied");
      if (hidden || hasCode(error, "not_found")) return {};
      throw error;
    });
    const was = found.config;
    if (options.version && Number(was?.version) > options.version) {
      throw new EdriError(
        "exists",
        `subscription ${name} has version ${was?.version}, which is newer than ${options.version}`,
      );
    }
    const named: Config = {
      ...givenSettings(options),
      filter: options.filter
        ? wholeFilter(options.filter, withTypes("", types.map(nameOf), typePrefix))
        : withTypes(was?.filter ?? "", types.map(nameOf), typePrefix),
      where: options.where ?? was?.where,
      onLoss: options.onLoss ?? was?.onLoss,
      streamPrefix: options.streamPrefix,
      orderingKey: options.orderingKey || (target?.signal ? target.runId : undefined),
      ackWait: nanoseconds(options.ackWaitMs),
      maxDeliver: options.maxDeliver,
      backoff: options.backoffMs?.map(nanoseconds),
    };
    const same = (k: string) => toJSON(named[k] ?? defaults[k] ?? "") === toJSON(was?.[k] ?? (named[k] === 0 ? 0 : ""));
    const changed = Object.keys(named).filter((k) => !same(k));
    const keepsTarget = was !== undefined && (!target || isStored(target, was.target));
    if (keepsTarget && changed.length === 0) break;
    // Without a target the cluster keeps the stored one, and its maker.
    const createSubscription = { name, config: { ...was, ...named, target }, start: encodeStart(start), ensure: was !== undefined };
    try {
      if (was && removesOnPurpose(was, named, { ...options, target, remove }))
        await sessions.commit([{ updateSubscription: { name, config: createSubscription.config, force: true } }]);
      else if (needsCreate) await transport.call("Subscriptions/Create", createSubscription);
      else await sessions.commit([{ createSubscription }]);
      found = await get().catch(() => ({})); // the write has taken effect
      break;
    } catch (error) {
      // A worker needs no right to define a subscription if only the node's default for onLoss is missing.
      if (hasCode(error, "denied") && keepsTarget && !options.onLoss && changed.every((k) => k === "onLoss")) break;
      const refusal = error instanceof EdriError && error.code === "check_failed" ? error.detail : "";
      if (refusal.includes("the ordering key of") && !found.members) {
        throw new OrderingKeyBlocked(
          "check_failed",
          `${refusal}: run the handler with its previous ordering key ${toJSON(was?.orderingKey ?? "")} ` +
            "until its pending and held events are finished, and then deploy the new key",
        );
      }
      if (hasCode(error, "not_found") && needsCreate) return; // it was created, and deleted before the answer
      if (!hasCode(error, "exists")) throw error;
      if (hidden) return advise("subscription-unreadable", "keeps its settings: the caller needs the right to read them");
      await transport.backOff(tries, new EdriError("unavailable", `subscription ${name} was changed at the same time`));
    }
  }
  for (const warning of found.warnings ?? []) advise("doubtful-subscription", `has a warning: ${warning}`);
  const stored = found.config ?? {};
  const fromTypes = types.length > 0 || typePrefix ? 1 : 0;
  for (const setting of ["stream", "where", "filter"] as const) {
    if (!stored[setting] || options[setting] !== undefined) continue;
    if (setting === "filter" && conditions(JSON.parse(stored.filter ?? "{}") as Filter).length <= fromTypes) continue;
    advise(
      "doubtful-subscription",
      `keeps its stored ${setting} ${stored[setting] as string}, and skips the events that do not match; ` +
        `pass ${setting} to confirm it, or pass remove: ["${setting}"] to remove it`,
    );
  }
}

/** Reports whether the call names a removal, and leaves out nothing that the node would refuse to remove. */
function removesOnPurpose(was: Config, named: Config, { target, ...options }: SubscribeOptions): boolean {
  const removesFilter = options.filter !== undefined && Object.keys(options.filter).length === 0;
  const removesTypes = (options.remove || []).includes("types");
  const removes = removesFilter || removesTypes || [options.where, options.stream, options.streamPrefix].includes("");
  const omitsPrefix = was.streamPrefix && options.streamPrefix === undefined;
  const lacked = attributes(was.filter).difference(attributes(named.filter));
  if (removesTypes) lacked.delete("type");
  const omitsAttribute = lacked.size > 0 && !removesFilter;
  const omitsSecret = target && (["secret", "headers"] as const).some((name) => was.target?.[name] && !target[name]);
  const omitsKey = was.orderingKey && !named.orderingKey;
  return removes && !omitsPrefix && !omitsAttribute && !omitsSecret && !omitsKey;
}

/** Returns the attributes that a filter compares. */
function attributes(filter = ""): Set<string> {
  const names = new Set<string>();
  JSON.parse(filter || "{}", (name, value: unknown) => void (typeof value === "string" && names.add(name)));
  return names;
}

export async function waitHandled(transport: Transport, name: string, position: number, signal?: AbortSignal) {
  const waitMs = 10_000;
  for (;;) {
    const { moves } = transport.epochs;
    const answer = await transport.call(
      "Subscriptions/Wait",
      { name, position, wait: nanoseconds(waitMs) },
      { waitMs, signal },
    );
    if (position && moves !== transport.epochs.moves)
      throw new EdriError("epoch_changed", "the cluster was restored, so the position may belong to another event");
    if (answer.handled) {
      const lost = answer.lost?.length ? { lost: answer.lost.map(Number) } : {};
      return { dead: (answer.dead ?? []).map(Number), held: (answer.held ?? []).map(Number), ...lost };
    }
    position = answer.position;
  }
}

/** Comes before a deletion. It ignores errors: a caller may delete a subscription that it cannot read. */
export async function warnOfMembers(transport: Transport, name: string): Promise<void> {
  const found = await transport.call("Subscriptions/Get", { name }, { tries: new Tries(2000) }).catch(() => undefined);
  if (!found?.members || found.config.target) return;
  const risk = "if their program creates it again, it may handle all events again";
  warn(transport.judge, "subscription-has-members", risk, { headline: `deleting subscription ${name}, which has members` });
}

/** Returns the settings that stay as they are unless they are given. */
function givenSettings(options: SubscribeOptions): Config {
  const { stream, maxInFlight, maxPending, priority, onDead, deadLetterStream, description, version } = options;
  const hold = { maxHoldAge: nanoseconds(options.maxHoldAgeMs), maxHoldBytes: options.maxHoldBytes?.toString() };
  const all = { stream, maxInFlight, maxPending, priority, onDead, deadLetterStream, description, version, ...hold };
  return Object.fromEntries(Object.entries(all).filter(([, value]) => value !== undefined));
}

/** A target acts on events without any code of the program, so the caller must choose whether it gets the stored events. */
function defaultStart(target: Target = {}): "first" | undefined {
  return Object.values(target).some(Boolean) ? undefined : "first";
}

function encodeStart(start: SubscribeOptions["start"]): object | undefined {
  if (start === undefined) return undefined;
  if (typeof start === "string") return { [start]: true };
  return start instanceof Date ? { time: encodeTime(start) } : { position: start };
}

/** A stored target that signals runs may lack sameWorkflow. The node sets that flag when the target is written. */
function isStored(target: Target, stored: StoredTarget = {}): boolean {
  const lacksFlag = stored.startWorkflow && stored.signal && !stored.sameWorkflow;
  return !lacksFlag && targetText(target) === targetText(stored);
}

/** Returns a text that is the same for targets that do the same. */
function targetText({ push, secret, binary, headers, startWorkflow, signal, runId }: Target): string {
  return toJSON([push, secret, binary, headers, startWorkflow, signal, runId].map((value) => value || ""));
}

/** Returns a filter that selects these types, and keeps its other conditions. */
function withTypes(filter: string, types: readonly string[], prefix?: string): string {
  const all = conditions(JSON.parse(filter || "{}") as Filter);
  const choices: Filter[] = types.map((type) => ({ exact: { type } }));
  if (prefix) choices.push({ prefix: { type: prefix } });
  const byPattern = (c: Filter) => choices.length > 0 && (c.any ?? [c]).every(comparesType);
  const replaced = all.filter((c) => listedTypes(c).length > 0 || byPattern(c));
  const kept = all.filter((c) => !replaced.includes(c));
  const wanted = choices.length ? [{ any: choices }] : [];
  const texts = (c: Filter) => (c.any ?? [c]).map((choice) => toJSON(choice)).sort();
  if (toJSON(replaced.map(texts)) === toJSON(wanted.map(texts))) return filter;
  kept.push(...wanted);
  return kept.length ? toJSON(kept.length > 1 ? { all: kept } : kept[0]) : "";
}

/** Returns a filter with the program's conditions and its types, and without any stored condition. */
function wholeFilter(given: Filter, types: string): string {
  if (Object.keys(given).length === 0) return types;
  return toJSON(types ? { all: [given, JSON.parse(types)] } : given);
}

function comparesType(condition: Filter): boolean {
  return /^\{"(exact|prefix|suffix)":\{"type":"([^"\\]|\\.)*"\}\}$/.test(toJSON(condition));
}

/** Splits a filter into conditions that must all hold. */
function conditions({ all = [], exact = {}, prefix = {}, suffix = {}, ...others }: Filter): Filter[] {
  const comparisons = Object.entries({ exact, prefix, suffix }).flatMap(([dialect, pairs]) =>
    Object.entries(pairs).map(([attribute, value]) => ({ [dialect]: { [attribute]: value } })),
  );
  const rest = Object.entries(others).map(([dialect, operand]) => ({ [dialect]: operand }));
  return [...all.flatMap(conditions), ...comparisons, ...rest];
}

/** Returns the sorted types of a condition that is only a list of types. Otherwise it returns none. */
function listedTypes(condition: Filter): string[] {
  const choices = condition.any ?? [condition];
  const types = choices.map((c) => c.exact?.type ?? "");
  return choices.every((c, i) => toJSON(c) === toJSON({ exact: { type: types[i] } })) ? types.sort() : [];
}
