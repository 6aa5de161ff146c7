// A run that leaves unfinished work is unresolved. It needs the program edri, on the PATH or in EDRI_BINARY.
import { deepEqual, match } from "node:assert/strict";
import { after, test } from "node:test";
import { Failure, step, workflow } from "edri";
import { testCluster } from "edri/testing";

const book = step("book", { retry: { nonRetryable: ["declined"] } }, (works: boolean) => {
  if (!works) throw new Failure("declined", "no funds");
});
const payout = workflow("payout", 1, () => Promise.reject(new Failure("down", "no answer")));
const parent = workflow("parent", 1, async (ctx, how: string) => {
  const child = how.includes("branch") ? ctx.child("payout").finally(() => ctx.sleep(1000)) : ctx.child("payout");
  if (how !== "read at once") await ctx.sleep(5000);
  if (how.startsWith("read")) await child.catch(() => {});
});
const order = workflow("order", 1, { expectedErrors: ["declined"] }, async (ctx, how: string) => {
  ctx.compensate(book, how !== "refund fails");
  if (how === "terminated") await ctx.receive("never");
  if (how === "no await") void ctx.run(book, true);
  else await ctx.run(book, how === "completes");
});
const starter = workflow("starter", 1, async (ctx, how: string) => {
  const call: Promise<unknown> = how.includes("step")
    ? ctx.run(book, false)
    : ctx.child("payout", null, { delay: 30_000 });
  if (how === "raced child") await Promise.race([call, ctx.sleep(1000)]);
  await ctx.sleep(5000);
  if (how === "read step") await Promise.allSettled([call]);
});
const asker = workflow("asker", 1, async (ctx, how: string) => {
  const ask = () => ctx.withTimeout(2000, (inner) => inner.request("charge"));
  void ask()
    .catch(() => {})
    .then(() => ctx.withoutCancel().sleep(30_000));
  await ctx.sleep(1000);
  if (how === "fails") throw new Failure("sold_out", "no seat is left");
  await ctx.receive("never");
});

let warnings = "";
const cluster = await testCluster({
  workflows: [asker, order, parent, payout, starter],
  steps: [book],
  warn: (_, error) => void (warnings += String(error)),
});
after(() => cluster.close());
const { client } = cluster;

async function unresolved(type: string): Promise<string[]> {
  await cluster.advance(60_000);
  const ids = [];
  for await (const run of client.runs(`unresolved = true and type = "${type}"`)) ids.push(run.id);
  return ids.sort();
}

test("the failure of a child counts until the code reads it", async () => {
  for (const id of ["child", "branch", "read child", "read branch", "read at once"]) await client.start(parent, id, { id });
  deepEqual(await unresolved("parent"), ["branch", "child"]);
});

test("a call that nobody awaits", async () => {
  for (const how of ["child", "raced child", "read step", "step"]) await client.start(starter, how, { id: `a ${how}` });
  deepEqual(await unresolved("starter"), ["a child", "a step"]);
});

test("a termination lists the calls that the code has cut off", async () => {
  const ways = ["fails", "gives up"];
  for (const id of ways) await client.start(asker, id, { id });
  await cluster.advance(10_000);
  for (const id of ways) await client.terminate(id);
  deepEqual(await unresolved("asker"), ways);
});

test("compensations and expected errors", async () => {
  for (const id of ["completes", "declined", "no await", "refund fails", "terminated"])
    await client.start(order, id, { id, cause: "invoice" });
  await cluster.advance(1000);
  await client.terminate("terminated");
  await client.start(order, "declined", { id: "again", cause: "invoice" });
  match(warnings, /has compensated/);
  deepEqual(await unresolved("order"), ["again", "refund fails", "terminated"]);
});
