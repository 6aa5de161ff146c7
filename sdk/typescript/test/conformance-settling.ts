// The workflows of sdk/conformance/scenarios/settling.yaml.
import { type ChildOptions, type Context, Failure, type Step, type Workflow, workflow } from "edri";

function startTrip(ctx: Context, name: string, input: unknown = null, options: ChildOptions = {}): Promise<unknown> {
  return ctx.child(name, input, { id: `${ctx.info.id}/trip`, ...options });
}

export function settlingWorkflows(steps: Step[]): Workflow[] {
  const named = (name: string) => steps.find((step) => step.name === name) as Step<unknown, unknown>;
  const [record, echo, inflate, stubborn] = ["record", "echo", "inflate", "stubborn"].map(named);
  const forgets = async (ctx: Context, what: string): Promise<string> => {
    if (what === "step") void ctx.run(record, "paid");
    if (what === "branch") void ctx.run(echo, null).then(() => ctx.run(record, "paid"));
    if (what === "child") void startTrip(ctx, "parallel", ["paid"]);
    if (what === "failure") void startTrip(ctx, "rejects");
    if (what === "slow") void startTrip(ctx, "sleep", 86400);
    if (what === "loser") await Promise.race([startTrip(ctx, "sleep", 86400), ctx.sleep("1m")]);
    return "done";
  };
  return [
    workflow("forgets", 1, { gracePeriod: "1h" }, forgets),
    workflow("strands", 1, async (ctx, policy: "" | "terminate") => {
      await ctx.run(echo, null);
      ctx.compensate(record, "undo");
      void startTrip(ctx, "saga", null, policy ? { onClose: policy } : {});
      await ctx.receive("fail");
      throw new Failure("rejected", "no");
    }),
    workflow("impatient", 1, (ctx, name: string) => {
      return startTrip(ctx, name, null, { timeout: "1h" }).catch((failure: Failure) => failure.type);
    }),
    workflow("shrugs", 1, async (ctx) => {
      ctx.compensate(record, "undo");
      await ctx.receive("never").catch(() => {});
      return "done";
    }),
    workflow("hands-over", 1, async (ctx, again: boolean) => {
      if (again) return startTrip(ctx, "parallel", ["next"]);
      await Promise.race([startTrip(ctx, "saga"), ctx.sleep("1h")]);
      return ctx.continueAsNew(true);
    }),
    workflow("listens", 1, async (ctx, again: boolean) => {
      if (again) return ctx.receive("item");
      void ctx.receive("item").then(() => {});
      void startTrip(ctx, "sleep", 30);
      return ctx.continueAsNew(true);
    }),
    workflow("interrupts", 1, async (ctx) => {
      ctx.compensate(record, "undo");
      void ctx.run(stubborn, null);
      await ctx.receive("fail");
      throw new Failure("rejected", "no");
    }),
    workflow("watches", 1, (ctx) => Promise.all([startTrip(ctx, "saga")])),
    workflow("careless", 1, async (ctx) => {
      ctx.compensate(async () => void ctx.run(record, "undo"));
      throw new Failure("rejected", "no");
    }),
    workflow("inflated", 1, async (ctx, length: number) => {
      try {
        await ctx.run(inflate, length);
      } finally {
        await ctx.run(record, "unlocked");
      }
    }),
  ];
}
