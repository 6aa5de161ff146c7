// The steps and workflows of scenarios/timeouts.yaml and isolation.yaml.
import { setTimeout as sleep } from "node:timers/promises";
import { type Attempt, Failure, queue, type Step, type StepOptions, type Workflow, workflow } from "edri";

type Traced = (name: string, options: StepOptions, run: (input: null, attempt: Attempt) => unknown) => Step<null>;

export function timeoutFlows(
  traced: Traced,
  write: (data: string, attempt: Attempt) => string,
  echo: Step<unknown>,
  record: Step<unknown>,
): Workflow[] {
  const released = new Set<string>();
  const blocked = traced("blocked", {}, async (_, attempt) => {
    while (!released.has(attempt.runId)) await sleep(10);
    return write("late", attempt);
  });
  const release = traced("release", {}, (_, attempt) => void released.add(attempt.runId));

  const outlast = workflow("outlast", 1, async (ctx) => {
    try {
      return await ctx.withTimeout("100ms", (ctx) => ctx.run(blocked, null));
    } catch (error) {
      if (!(error instanceof Failure) || error.type !== "edri.timeout") throw error;
      await ctx.run(release, null);
      await ctx.run(record, "after");
      return "timeout";
    }
  });

  const daily = queue("daily", { ratePerKey: 1, per: "24h" });
  const queueTimeout = workflow("queue-timeout", 1, async (ctx) => {
    const began = ctx.now().getTime();
    try {
      for (;;) await ctx.run(echo, null, { queue: daily, key: ctx.info.id, totalTimeout: "1h", slotTimeout: "1h" });
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      return [error.type, ctx.now().getTime() - began < 86_400_000];
    }
  });

  const manyWaits = workflow("many-waits", 1, async (ctx) => {
    const got: unknown[] = [];
    for (let i = 0; i < 200; i++) void ctx.receive("item").then((input) => got.push(input));
    await ctx.until(() => got.length === 3);
    return got;
  });

  const votes = workflow("votes", 1, async (ctx, kinds: string[]) => {
    const got: unknown[] = [];
    try {
      await ctx.withTimeout("1h", async (ctx) => {
        let after = ctx.info.position;
        for (const kind of kinds) {
          if (kind === "signal") {
            got.push(await ctx.receive("item"));
            continue;
          }
          const vote = await ctx.nextEvent<{ n: number }>("conform.voted", { match: { "/run": ctx.info.id }, after });
          got.push(vote.data.n);
          after = vote.position;
        }
      });
    } catch (error) {
      if (!(error instanceof Failure) || error.type !== "edri.timeout") throw error;
      got.push(0);
    }
    return got;
  });

  const neighbour = workflow("neighbour", 1, async (ctx, other: string) => {
    await ctx.run(echo, null);
    await ctx.spawn(other, null, { id: `${ctx.info.id}/other` });
    await ctx.sleep("1h");
    return ctx.run(echo, 1);
  });
  const stuck = workflow("stuck", 1, async (ctx) => {
    for (;;) await ctx.until(() => true);
  });
  const greedy = workflow("greedy", 1, async (ctx) => {
    for (let i = 0; i < 200_000; i++) void ctx.sleep("24h");
  });
  const clog = workflow("clog", 1, async (ctx) => {
    const limited = () => ctx.run(blocked, null, { timeout: "100ms", retry: { attempts: 1 } });
    await Promise.allSettled(Array.from({ length: 100 }, limited));
    return ctx.run(release, null);
  });
  return [outlast, queueTimeout, manyWaits, votes, neighbour, stuck, greedy, clog];
}
