// The rules of the parameters of each method of Context, in their order.

import type * as context from "./context.js";
import * as o from "../checks/options.js";
import { duration, flag, integer, schema, selector, signal, text } from "../checks/options.js";
import * as is from "../checks/rules.js";
import { anything, condition, type Fields, optional } from "../checks/rules.js";
import { options, type Signature } from "../checks/signatures.js";
import type { StepOverrides } from "../types/step-options.js";

const name = is.text;
const input = anything;
const cancelable = options<context.Cancelable>({ signal });
const wait: Fields<context.WaitOptions> = { signal, timeout: duration };
const { reuse, conflict, attributes, memo } = o.start;
const start = { id: text, reuse, conflict, attributes, memo, priority: integer, delay: duration, timeout: duration };
const ofStep = options<StepOverrides & context.Cancelable>({ ...o.stepOverrides, signal });

/** emitAt sends nothing else of an event. An event type adds the schema. */
const emitted = is.shape({ type: is.text, data: anything, schema: anything });

export const ofContext: Record<Exclude<keyof context.Context, "info" | "signal">, Signature> = {
  run: { step: is.having("options", "the result of step(...)"), input, options: ofStep },
  sleep: {
    time: is.noTimestamp(is.rule('a Date, milliseconds, or a duration such as "10s"', (value) => is.asDuration(value) ?? is.asTime(value))),
    options: cancelable,
  },
  child: {
    workflow: o.workflow,
    input,
    options: options<context.ChildOptions>({ ...start, signal, onClose: optional(is.choice("terminate", "cancel", "abandon")) }),
  },
  spawn: { workflow: o.workflow, input, options: options<context.SpawnOptions>({ ...start, firstSignal: o.firstSignal, passSignal: flag }) },
  signalRun: { id: is.text, name },
  emitAt: { time: is.time, stream: o.stream, event: emitted },
  request: {
    type: o.type,
    data: anything,
    options: options<context.RequestOptions>({ ...wait, stream: text, subject: text, retry: o.retry }),
  },
  nextEvent: {
    type: o.type,
    options: options<context.EventOptions>({
      ...wait,
      match: condition(o.match),
      streamPrefix: selector,
      filter: condition(o.filter),
      after: integer,
    }),
  },
  receive: { name, options: options({ ...wait, schema }) },
  receiveBatch: { name, options: options({ max: integer, quiet: duration, within: duration, signal, schema }) },
  receiveAny: { names: is.listOf(name), options: options(wait) },
  tryReceive: { name },
  until: { condition: is.callback, options: options(wait) },
  onQuery: { name, handler: is.callback, options: options({ schema }) },
  onUpdate: { name, handler: is.callback, options: options({ schema, validate: o.callback }) },
  drainUpdates: {},
  compensate: {
    step: is.suchThat("a step or a function, without calling it", (undo) => typeof undo === "function" || is.has(undo, "options")),
    input,
    options: ofStep,
  },
  withTimeout: { time: is.duration, code: is.callback },
  withSignal: { signal },
  withoutCancel: {},
  continueAsNew: { input, options: options({ version: integer }) },
  version: { change: name, min: is.integer, max: is.integer },
  upsert: { attributes: o.attributes },
  now: {},
  random: {},
  newId: {},
  log: {},
};
