// Calls that let a stopped run go on, and read its history.

import { EdriError, hasCode, OutcomeUnknown } from "../errors.js";
import { toJSON } from "../values/exact-json.js";
import { readEvents } from "../reader.js";
import type { Sessions } from "../sessions.js";
import { type Transport, Tries } from "../transport.js";
import type { Recorded, Run } from "../types.js";
import { encodeRun, type Message } from "../wire.js";

// A node may have a worker replay the run before it answers.
const waitMs = 10_000;

const beginnings = new Set(
  ["step.started", "step.completed", "step.failed", "step.resolved", "permit.asked"]
    .concat("request.sent", "timer.set", "event.awaited", "child.started")
    .map((kind) => "edri.workflow." + kind),
);

export interface RiskOptions {
  /** The kinds of risks that you take: repeat, undone, decided, replaced or unknown. Any other refuses the repair. */
  accept?: readonly string[];
  /** Work that runs again although it may have taken effect: by a step's name, a child's id, or RUN#SEQ. */
  repeat?: readonly string[];
  /** Refuses the repair unless a connected worker has replayed it first. */
  strict?: boolean;
}

export interface RetryOptions extends RiskOptions {
  /** A note that tells operators why you made this change. */
  note?: string;
  /** Limits the retry of a failed run to the work with this name. */
  step?: string;
  /** Work that has taken effect, with its results. It does not run again. */
  results?: Record<string, unknown>;
}

/** The point is before the first step with a name or a number, or after the history's event with a revision. */
export type ResetOptions = ({ step: string } | { seq: number } | { revision: number }) & {
  /** An explanation that edri records with the run. */
  reason?: string;
  /** By default the new run gets the later signals again. */
  dropSignals?: boolean;
} & RiskOptions;

/** What a retry or a reset would do. */
export interface RepairPreview {
  /** The work that is done again, as lines for people. */
  repeats: string[];
  /** The work that may have taken effect, by its name, with the reason. A retry needs each in repeat or results. */
  undecided: Record<string, string>;
  /** What could go wrong, as lines for people, by kind. */
  risks: Record<string, string[]>;
  /** The message with which the cluster would refuse the repair. It is empty if the repair would go ahead. */
  refusal: string;
  /** No worker has replayed the repair, so a worker's code may still pause the run. */
  unchecked: boolean;
}

export class Repairs {
  constructor(
    private readonly transport: Transport,
    private readonly sessions: Sessions,
  ) {}

  async resume(run: Run | string, note?: string): Promise<void> {
    await this.sessions.commit([{ pauseRun: { ...encodeRun(run), note } }]);
  }

  async retry(run: Run | string, options: RetryOptions): Promise<Run<never>> {
    return this.#replace("Workflows/Retry", encodeRetry(numbered(await this.#state(run)), options));
  }

  async reset(run: Run | string, options: ResetOptions): Promise<Run<never>> {
    return this.#replace("Workflows/Reset", await this.#encodeReset(run, options));
  }

  async previewRetry(run: Run | string, options: RetryOptions): Promise<RepairPreview> {
    return this.#preview({ retry: encodeRetry(run, options) });
  }

  async previewReset(run: Run | string, options: ResetOptions): Promise<RepairPreview> {
    return this.#preview({ reset: await this.#encodeReset(run, options) });
  }

  async *history<T>(run: Run | string): AsyncGenerator<Recorded<T>, void> {
    const { id, history = [] } = await this.#state(run);
    for (const { from, to, since = 0 } of history) {
      let revision = Number(from);
      for await (const event of readEvents<T>(this.transport, { stream: "run/" + id, start: Number(since) }, false)) {
        if (event.revision === revision) {
          revision++;
          yield event;
        }
        if (event.revision >= Number(to)) break;
      }
      if (revision <= Number(to))
        throw new EdriError("compacted", `the history of run ${id} has lost its event ${revision}`);
    }
  }

  #state(run: Run | string): Promise<Message> {
    return this.transport.call("Workflows/Get", encodeRun(run));
  }

  async #encodeReset(run: Run | string, options: Message): Promise<Message> {
    const { step, seq, revision, reason, dropSignals, repeat, accept, strict } = options;
    if ([step, seq, revision].filter(Boolean).length !== 1)
      throw new TypeError("give exactly one of step, seq and revision");
    const request = { ...numbered(await this.#state(run)), revision, reason, dropSignals, repeat, accept, strict };
    if (revision) return request;
    for await (const event of this.history<Message>(numbered(request))) {
      if (beginnings.has(event.type) && event.data?.[step ? "name" : "seq"] === (step || seq)) return request;
      request.revision = event.revision;
    }
    throw new EdriError("not_found", `the history of run ${request.id} has no step ${step || seq}`);
  }

  async #preview(request: Message): Promise<RepairPreview> {
    return decodePreview(await this.transport.call("Repairs/Preview", request, { waitMs }));
  }

  /** The request has the run's number, so a repeat cannot replace the new run too. */
  async #replace(procedure: string, request: Message): Promise<Run<never>> {
    const { id } = request;
    const tries = new Tries(this.transport.timeoutMs);
    try {
      return numbered({ id, ...(await this.transport.call(procedure, request, { tries, waitMs })) });
    } catch (cause) {
      if (!tries.inDoubt) throw cause;
      const state = hasCode(cause, "check_failed") ? await this.#state(numbered(request)).catch(() => null) : null;
      if (state?.next && state.status !== "CONTINUED") return numbered({ id, number: state.next });
      throw new OutcomeUnknown(`run ${id} may have been replaced`, { cause });
    }
  }
}

function numbered({ id, number }: Message): Run<never> {
  return { id, number: Number(number) };
}

function decodePreview({ repeats = [], undecided = [], risks = [], ...gate }: Message): RepairPreview {
  const byKind: Record<string, string[]> = {};
  for (const { kind, why } of risks) (byKind[kind] ??= []).push(why);
  const byName = Object.fromEntries(undecided.map(({ name, why }: Message) => [name, why]));
  return { repeats, undecided: byName, risks: byKind, refusal: gate.refusal ?? "", unchecked: gate.unchecked ?? false };
}

function encodeRetry(run: Run | string, { note, step, repeat, results = {}, accept, strict }: RetryOptions): Message {
  const encoded = Object.entries(results).map(([name, result]) => [name, toJSON(result ?? null)]);
  return { ...encodeRun(run), note, step, repeat, results: Object.fromEntries(encoded), accept, strict };
}
