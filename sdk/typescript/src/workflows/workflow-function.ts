// Calls a workflow's function, and its compensations if it fails.

import { Calls } from "./calls.js";
import type { Context } from "./context.js";
import { accept, type Copy, type Program } from "./copy.js";
import { encodeFailure, failureOf } from "../operations/failures.js";
import { isPlaying } from "../runtime/guards.js";
import { checkNextInput } from "./schema-checks.js";
import { awaitCompensation, awaitOpenWork, mustAwaitCompensation, refuseLateWork } from "./settle-open-work.js";
import type { Message } from "../wire.js";
import type { Workflow } from "./definitions.js";

export function programOf({ code, options, place }: Workflow): Program {
  const run = async (copy: Copy): Promise<Message> => {
    const ctx = new Calls(copy, copy.root) as unknown as Context;
    const { input } = copy.start;
    let parsedInput: unknown;
    try {
      const end = await new Promise<Message>((resolve, reject) => {
        copy.onContinue = (command) => {
          if (!command.version) checkNextInput(copy, options.input, parsedInput, command.value);
          resolve(command);
        };
        const call = (parsed: unknown) => {
          parsedInput = parsed;
          return code(ctx, parsed as never);
        };
        const result = options.input ? accept(copy, options.input, input, "the input").then(call) : call(input);
        Promise.resolve(result).then((value) => resolve({ op: "return", value }), reject);
      });
      // A loop that never waits would miss its cancellation, and start the steps that it has just called.
      if (end.op === "continue" && copy.settles && isPlaying(copy)) copy.takePendingCancel();
      if (end.op === "return" && copy.settles && isPlaying(copy)) refuseLateWork(copy);
      if (copy.branches.runCanceled && copy.branches.needStop()) await copy.branches.stop();
      if (copy.settles && !copy.timedOut && isPlaying(copy)) await awaitOpenWork(copy);
      if (copy.timedOut) throw copy.root.error;
      return copy.compensations.length > 0 ? { ...end, undoable: true } : end;
    } catch (error) {
      const failure = failureOf(error);
      if (!failure) throw error;
      return { op: "fail", error: await compensate(copy, encodeFailure(failure)) };
    }
  };
  return { place, run, parsesInput: !!options.input, recordsInputs: !!options.recordInputs };
}

async function compensate(copy: Copy, error: Message): Promise<Message> {
  const failed: string[] = [];
  const { branches, compensations } = copy;
  let undoing = false;
  if (branches.needStop()) await branches.stop();
  while (compensations.length > 0 || branches.release()) {
    for (let undo = compensations.pop(); undo; undo = compensations.pop()) {
      if (!undoing) copy.command({ op: "undo" });
      undoing = true;
      branches.compensates = true;
      const { name } = undo;
      const before = copy.seq;
      await undo.call().catch((thrown: unknown) => {
        const why = failureOf(thrown);
        if (!why) throw thrown;
        failed.push(`${why.type}: ${why.message}`);
        copy.unfinished.count("compensation_failed", name, 1);
      });
      if (mustAwaitCompensation(copy, before)) await awaitCompensation(copy, before);
      copy.unfinished.count("compensation_owed", name, -1);
    }
    if (branches.needStop()) await branches.stop();
  }
  return failed.length ? { ...error, message: `${error.message}; compensation: ${failed.join("; ")}` } : error;
}
