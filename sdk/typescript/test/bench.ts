// TypeScript's side of `make bench ARGS='-only steps,versions'`. integration/bench/languages.go explains the roles.
import { argv, env } from "node:process";
import { Client, eventType, handler, step, work, workflow } from "edri";

const underWay = 64;
const [role, seconds, subscription, most] = argv.slice(2);
const since = (began: number) => (performance.now() - began) / 1000;

function workflows(): Promise<void> {
  const add = step("add", {}, (n: number) => n + 1);
  const steps = workflow(env.BENCH_WORKFLOW ?? "bench-steps", 1, async (ctx, count: number) => {
    let n = 0;
    ctx.onQuery("n", () => n);
    for (let i = 0; i < count; i++) n = await ctx.run(add, n);
    return n;
  });
  return work({ workflows: [steps], steps: [add], runs: 20_000 });
}

function order() {
  const bits = (count: number) => Math.floor(Math.random() * 2 ** count);
  return {
    customer: `c-${bits(17)}`,
    total: bits(17),
    currency: "EUR",
    items: [{ sku: bits(48).toString(16), count: 1 + bits(3), price: bits(13) }],
    note: bits(32).toString(16),
  };
}

async function append(): Promise<void> {
  const client = new Client();
  const began = performance.now();
  let count = 0;
  const produce = async (_: unknown, i: number) => {
    for (; since(began) < Number(seconds); count++)
      await client.append(`bench/${i}`, { type: "bench.language", data: order() });
  };
  await Promise.all(Array.from({ length: underWay }, produce));
  console.log(count / since(began));
  await client.close();
}

function handle(): Promise<void> {
  const stop = new AbortController();
  let count = 0;
  let began = 0;
  const take = handler(String(subscription), { concurrency: underWay }).on(eventType("bench.language"), () => {
    began ||= performance.now();
    if (stop.signal.aborted || (++count < Number(most) && since(began) < Number(seconds))) return;
    console.log(count / since(began));
    stop.abort();
  });
  return work({ handlers: [take], signal: stop.signal });
}

await (role === "work" ? workflows() : role === "append" ? append() : handle());
