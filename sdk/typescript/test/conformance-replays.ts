// The part of the suite's program that replays.yaml needs.
import { type Schema, type Step, type Workflow, workflow } from "edri";

/** The ids of the runs whose replays get new code. */
const deployed = new Set<string>();

function schemaOf(type: "string" | "number"): Schema {
  const validate = (value: unknown) => (typeof value === type ? { value } : { issues: [{ message: `is no ${type}` }] });
  return { "~standard": { validate } };
}

export function replayFlows(record: Step<unknown, unknown>): Workflow[] {
  return [
    workflow("payroll", 1, async (ctx, lists: { old: string[]; new: string[] }) => {
      const [first, second] = deployed.has(ctx.info.id) ? lists.new : lists.old;
      await ctx.run(record, first, { recordInput: true });
      ctx.onQuery("deploy", () => void deployed.add(ctx.info.id));
      await ctx.receive("go");
      return ctx.run(record, second);
    }),
    workflow("retyped", 1, { recordInputs: true }, async (ctx) => {
      const schema = schemaOf(deployed.has(ctx.info.id) ? "string" : "number");
      await ctx.receive("item", { schema }).catch(() => undefined);
      await ctx.run(record, "got it");
      ctx.onQuery("deploy", () => void deployed.add(ctx.info.id));
      await ctx.receive("go");
    }),
    workflow("stamped", 1, async (ctx) => {
      const at = ctx.now().toISOString();
      ctx.onQuery("at", () => at);
      return (await ctx.receive("told")) === at;
    }),
  ];
}
