// Clocks and randomness in workflow code. The test cluster replays each run after every turn, and compares the steps' inputs.
import { deepEqual, match, rejects } from "node:assert/strict";
import { createHook } from "node:async_hooks";
import { randomBytes, randomUUID } from "node:crypto";
import process from "node:process";
import { after, test } from "node:test";
import { step, workflow } from "edri";
import { testCluster } from "edri/testing";
import { GlobalRandom, Random } from "../src/workflows/random.js";

const echo = step("echo", (value: unknown) => value);
const { hrtime } = process as unknown as { hrtime: { bigint(): bigint } };

const clocks = workflow("clocks", 1, async (ctx) => {
  const read = () => [Date.now(), new Date().getTime(), performance.now(), Number(hrtime.bigint() / 1_000_000n)];
  ctx.onQuery("now", read);
  await ctx.sleep("30d");
  const times = [...read(), ctx.now().getTime()];
  return [...((await ctx.run(echo, times)) as number[]), ...times];
});

let executions = 0;
const draws = workflow("draws", 1, async (ctx) => {
  ctx.onQuery("draw", () => Math.random());
  executions++;
  for (let i = 0; i < executions; i++) randomUUID(); // a library draws a different number of values in each replay
  const drawn: unknown[] = [ctx.random()];
  const recorded = [await ctx.run(echo, drawn[0])];
  await ctx.receive("go");
  for (const draw of [() => Math.random(), () => Math.random(), () => crypto.randomUUID(), () => randomUUID()]) {
    drawn.push(draw());
    recorded.push(await ctx.run(echo, drawn.at(-1)));
  }
  return { drawn, recorded };
});

const plain = workflow("plain", 1, async (ctx) => {
  ctx.onQuery("ping", () => "pong");
  await ctx.run(echo, 1);
  await ctx.receive("go");
  await ctx.sleep("1h");
  return ctx.run(echo, 2);
});

const bytes = workflow("bytes", 1, async () => randomBytes(8).length);
const appends = workflow("appends", 1, async (): Promise<void> => void client.append("s", { type: "t" }));

const cluster = await testCluster({ workflows: [clocks, draws, plain, bytes, appends], steps: [echo], warn() {} });
after(() => cluster.close());
const { client } = cluster;

test("all clocks show the run's time", async () => {
  const run = await client.start(clocks);
  deepEqual(new Set(await cluster.result(run)).size, 1);
  deepEqual(new Set(await client.query<number[]>(run, "now")).size, 1);
});

test("random values repeat in a replay, and differ between runs", async () => {
  const all = new Set();
  for (let i = 0; i < 2; i++) {
    const run = await client.start(draws);
    await cluster.advance();
    await client.query(run, "draw");
    await client.signal(run, "go");
    const { drawn, recorded } = await cluster.result(run);
    deepEqual(drawn, recorded);
    match(String(drawn.at(-1)), /^.{8}-.{4}-4.{3}-[89ab].{3}-.{12}$/);
    for (const value of drawn) all.add(value);
  }
  deepEqual(all.size, 10);
});

test("the sequence on which histories depend stays the same", async () => {
  const random = new GlobalRandom(new Random(7n));
  random.reseed(3, "end");
  deepEqual(random.current.uuid(), "8936154d-429b-43e2-b142-2d0b91c57df4");
});

test("an async hook may read the clock, whether or not the replay has the hook", async () => {
  const hook = createHook({ init: () => void performance.now() });
  for (const order of [["enable", "disable"], ["disable", "enable"]] as const) {
    hook[order[0]]();
    const run = await client.start(plain);
    await cluster.advance("1m");
    hook[order[1]]();
    deepEqual(await client.query(run, "ping"), "pong");
    await client.signal(run, "go");
    deepEqual(await cluster.result(run), 2);
  }
  hook.disable();
});

test("random bytes and the client still pause the run", async () => {
  await rejects(cluster.result(await client.start(bytes)), { message: /answers.js:\d+.*must not call randomBytes/ });
  await rejects(cluster.result(await client.start(appends)), { message: /must not call a Client/ });
});
