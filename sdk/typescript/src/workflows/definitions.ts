// Definitions of workflows.

import type { Context } from "./context.js";
import { placeOf } from "../runtime/guards.js";
import * as rules from "../checks/options.js";
import { callback, checked, integer, text } from "../checks/rules.js";
import type { Schema } from "../types/schema.js";
import type { Startable, WorkflowOptions } from "../types/workflow-options.js";

type Code<In, Out> = (ctx: Context, input: In) => Promise<Out>;

export interface Workflow<In = never, Out = unknown> extends Startable<In, Out> {
  /** The workflow's function. */
  readonly code: Code<never, Out>;
  /** The file and line of the definition. */
  readonly place: string;
}

/** Defines one version of a workflow, from 1. Its code waits only for promises that come from its context. */
export function workflow<In = void, Out = void>(name: string, version: number, code: Code<In, Out>): Workflow<In, Out>;
export function workflow<In, Parsed, Out>(
  name: string,
  version: number,
  options: WorkflowOptions & { input: Schema<In, Parsed> },
  code: Code<Parsed, Out>,
): Workflow<In, Out>;
export function workflow<In = void, Out = void>(
  name: string,
  version: number,
  options: WorkflowOptions,
  code: Code<In, Out>,
): Workflow<In, Out>;
export function workflow(
  name: string,
  version: number,
  ...rest: [Workflow["code"]] | [WorkflowOptions, Workflow["code"]]
): Workflow {
  const [options, code] = rest.length === 1 ? [{}, ...rest] : rest;
  return {
    name: checked(text, name, "name of workflow"),
    version: checked(integer, version, "version of workflow"),
    options: checked(rules.workflowDefinition, options, "options of workflow"),
    code: checked(callback, code, "code of workflow"),
    place: placeOf(new Error()),
  };
}
