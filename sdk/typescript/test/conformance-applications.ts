// The steps and workflows of scenarios/applications.yaml, and of the scenarios for a run's output.
import { AsyncLocalStorage } from "node:async_hooks";
import { type Attempt, Failure, type Middleware, type Step, type StepOptions, type Workflow, workflow } from "edri";

type Traced = <In, Out>(
  name: string,
  options: StepOptions,
  run: (input: In, attempt: Attempt) => Out | Promise<Out>,
) => Step<In, Out>;

const current = new AsyncLocalStorage<string>();
let openScopes = 0;

/** Async hooks keep the watchdog from interrupting stuck code, so they are on only while a step needs them. */
export const setScope: Middleware = async ({ name, memo }, next) => {
  if (name !== "scope") return next();
  openScopes++;
  try {
    return await current.run(`${name}:${(memo as { tenant?: string })?.tenant ?? ""}`, next);
  } finally {
    if (--openScopes === 0) current.disable();
  }
};

export function applicationFlows(traced: Traced, record: Step<unknown>): Workflow[] {
  const measure = traced("measure", { retry: { initial: "1m" } }, (text: string, { number }) => {
    if (number === 1) throw new Failure("not_yet");
    return text.length;
  });
  const scope = traced<null, unknown>("scope", {}, () => current.getStore());
  const speak = traced("speak", { retry: { initial: 10 } }, async (_: null, { number, output, client, runId }) => {
    if (number === 1) {
      output("a1");
      const events = client.follow({ stream: `output/${runId}` });
      await events.next();
      await events.return();
      throw new Failure("not_yet");
    }
    for (const item of ["b1", "b2", "b3"]) output(item);
    return "b1b2b3";
  });
  type Read = { id: string; after: string };
  const read = traced("read_output", {}, async ({ id, after }: Read, { client }) => {
    const parts = [];
    for await (const part of client.output(id, { after })) parts.push(part);
    return parts;
  });
  return [
    workflow("large-input", 1, (ctx, size: number) => ctx.run(measure, "x".repeat(size)).catch((error: Failure) => error.type)),
    workflow("batch", 1, (ctx) => ctx.receiveBatch("item", { max: 3, quiet: "2h", within: "3h" })),
    workflow("tenant", 1, async (ctx, depth: number) => {
      if (depth === 0) return [await ctx.run(scope, null), ctx.info.memo ?? null];
      return ctx.child("tenant", depth - 1, depth === 2 ? { memo: { tenant: "acme", other: 1 } } : {});
    }),
    workflow("pass-signal", 1, async (ctx) => {
      const id = `${ctx.info.id}/taker`;
      for (const input of [1, 2]) {
        await ctx.spawn("take-one", null, { id, conflict: "use", firstSignal: { name: "item", input }, passSignal: true });
      }
      await ctx.sleep("3h");
      return null;
    }),
    workflow("take-one", 1, async (ctx) => {
      const item = await ctx.receive("item");
      await ctx.sleep("1h");
      return ctx.run(record, item);
    }),
    workflow("output", 1, (ctx) => ctx.run(speak, null)),
    workflow("read_output", 1, (ctx, input: Read) => ctx.run(read, input)),
  ];
}
