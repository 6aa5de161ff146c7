// Calls a workflow's function, and its compensations if it fails.

import { Calls } from "./calls.js";
import type { Context } from "./context.js";
import { accept, type Copy, type Program } from "./copy.js";
import { Failure } from "./errors.js";
import { encodeFailure } from "./failures.js";
import type { Message } from "./wire.js";
import type { Workflow } from "./workflow.js";

export function programOf({ code, options, place }: Workflow): Program {
  const run = async (copy: Copy): Promise<Message> => {
    const ctx = new Calls(copy, copy.root) as unknown as Context;
    const { input } = copy.start;
    try {
      return await new Promise<Message>((resolve, reject) => {
        copy.onContinue = resolve;
        const call = (parsed: unknown) => code(ctx, parsed as never);
        const result = options.input ? accept(options.input, input, "the input").then(call) : call(input);
        Promise.resolve(result).then((value) => resolve({ op: "return", value }), reject);
      });
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      return { op: "fail", error: await compensate(copy, encodeFailure(error)) };
    }
  };
  return { place, run };
}

async function compensate(copy: Copy, error: Message): Promise<Message> {
  const failed: string[] = [];
  if (copy.compensations.length > 0) copy.command({ op: "undo" });
  for (let undo; (undo = copy.compensations.pop());) {
    await undo().catch((why: unknown) => {
      if (!(why instanceof Failure)) throw why;
      failed.push(`${why.type}: ${why.message}`);
    });
  }
  return failed.length ? { ...error, message: `${error.message}; compensation: ${failed.join("; ")}` } : error;
}
