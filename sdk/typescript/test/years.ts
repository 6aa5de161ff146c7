// Runs that live for years, on virtual time. They need the program edri, on the PATH or in EDRI_BINARY.
import { deepEqual, rejects } from "node:assert/strict";
import { after, test } from "node:test";
import { Failure, step, workflow } from "edri";
import { testCluster } from "edri/testing";

const monthly = workflow("monthly", 1, async (ctx, left: number): Promise<string> => {
  await ctx.sleep("720h");
  if (left < 0) throw new Failure("declined", "the card has expired");
  return left > 0 ? ctx.continueAsNew(left - 1) : "over";
});

const render = step("render", (size: number) => "x".repeat(size));
const report = workflow("report", 1, async (ctx, size: number) => (await ctx.run(render, size)).length);
const padding = workflow("padding", 1, async (_, size: number) => "x".repeat(size));

const cluster = await testCluster({ workflows: [monthly, report, padding], steps: [render], warn() {} });
after(() => cluster.close());

test("a result outlives the retention of its run", async () => {
  const completes = await cluster.client.start(monthly, 36);
  const fails = await cluster.client.start(monthly, -1);
  await cluster.advance("27360h");
  deepEqual((await cluster.client.runs().next()).done, true);
  deepEqual(await cluster.result(completes), "over");
  await rejects(cluster.result(fails), { type: "declined" });
});

test("the error of a large result names blobs", async () => {
  // The host refuses the first size, and the SDK the second.
  for (const size of [2 << 20, 9 << 20]) {
    await rejects(cluster.result(await cluster.client.start(report, size)), /as a blob.*docs\/guides\/blobs\.md/);
  }
  await rejects(cluster.result(await cluster.client.start(padding, 2 << 20)), /as a blob/);
});
