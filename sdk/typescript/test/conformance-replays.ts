// The part of the suite's program that replays.yaml and deploys.yaml need.
import { env } from "node:process";
import { type Schema, type Step, type Workflow, workflow } from "edri";

/** The ids of the runs whose replays get new code. */
const deployed = new Set<string>();
const allDeployed = Boolean(env.EDRI_CONFORM_DEPLOYED);

function isDeployed(id: string): boolean {
  return allDeployed || deployed.has(id);
}

function schemaOf(type: "string" | "number"): Schema {
  const validate = (value: unknown) => (typeof value === type ? { value } : { issues: [{ message: `is no ${type}` }] });
  return { "~standard": { validate } };
}

/** One line of the code of the workflow `edited`. */
interface Line {
  do: string;
  n: number;
}

export function replayFlows(record: Step<unknown, unknown>, flaky: Step<number, unknown>): Workflow[] {
  return [
    workflow("edited", 1, async (ctx, code: { old: Line[]; new: Line[] }) => {
      ctx.onQuery("deploy", () => void deployed.add(ctx.info.id));
      for (const { do: what, n } of isDeployed(ctx.info.id) ? code.new : code.old) {
        if (what === "record") await ctx.run(record, n);
        if (what === "flaky") await ctx.run(flaky, n);
        if (what === "go") await ctx.receive("go");
        if (what === "batch") await ctx.run(record, await ctx.receiveBatch("item", { max: n }));
        if (what === "event") await ctx.nextEvent("conform.paid", { match: { "/order": `${ctx.info.id}/${String(n)}` } });
        if (what === "child") await ctx.run(record, await ctx.child("sleep", n));
        if (what === "version" && ctx.version("extra", 0, 1) === 1) await ctx.run(record, 1);
        if (what === "continue") return ctx.continueAsNew({ old: [], new: [] });
      }
      return null;
    }),
    workflow("payroll", 1, async (ctx, lists: { old: string[]; new: string[] }) => {
      const [first, second] = isDeployed(ctx.info.id) ? lists.new : lists.old;
      await ctx.run(record, first, { recordInput: true });
      ctx.onQuery("deploy", () => void deployed.add(ctx.info.id));
      await ctx.receive("go");
      return ctx.run(record, second);
    }),
    workflow("retyped", 1, { recordInputs: true }, async (ctx) => {
      const schema = schemaOf(isDeployed(ctx.info.id) ? "string" : "number");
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
