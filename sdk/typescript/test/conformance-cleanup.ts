// The workflows of sdk/conformance/scenarios/cleanup.yaml.
import { Failure, type Step, type Workflow, workflow } from "edri";

export function cleanupWorkflows(steps: Step[]): Workflow[] {
  const named = (name: string) => steps.find((step) => step.name === name) as Step<unknown, unknown>;
  const [record, stubborn, fail] = ["record", "stubborn", "fail"].map(named);
  return [
    workflow("finally", 1, async (ctx) => {
      try {
        await ctx.run(stubborn, null);
      } finally {
        await ctx.withoutCancel().run(record, "unlocked");
      }
      await ctx.receive("never");
    }),
    workflow("protected", 1, async (ctx) => {
      await ctx.withoutCancel().receive("go");
      await ctx.withoutCancel().run(record, "done");
      await ctx.receive("never");
    }),
    workflow("late-branch", 1, async (ctx) => {
      await Promise.all([
        ctx.run(stubborn, null).then(() => ctx.compensate(record, "undo")),
        ctx.receive("fail").then(() => Promise.reject(new Failure("rejected", "no"))),
      ]);
    }),
    workflow("any", 1, (ctx, asked: unknown) => {
      ctx.compensate(record, "undo");
      return Promise.any([ctx.run(fail, asked), ctx.run(fail, asked)]);
    }),
    workflow("trip", 1, async (ctx) => {
      await ctx.run(named("echo"), null);
      return ctx.child("saga", null, { id: `${ctx.info.id}/trip`, onClose: "cancel" });
    }),
    workflow("ignore-cancel", 1, (ctx) => ctx.receive("never").catch(() => ctx.continueAsNew())),
  ];
}
