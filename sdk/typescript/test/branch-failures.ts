// A failure that rejects a promise counts until the code reads it. It needs the program edri, on the PATH or in EDRI_BINARY.
import { deepEqual } from "node:assert/strict";
import { test } from "node:test";
import { Failure, workflow } from "edri";
import { clusterWithRules, currentRules, olderRules } from "./rules.js";

const background = workflow("background", 1, async (ctx, how: string) => {
  const controller = new AbortController();
  const branch = ctx.sleep("2s", { signal: controller.signal }).then(() => {
    throw new Failure("rejected", "no");
  });
  if (how === "loser") await Promise.race([branch, ctx.sleep("1s")]);
  if (how === "canceled") controller.abort();
  if (how === "canceled with a reason") controller.abort(new Failure("enough", "not needed"));
  await ctx.sleep("5s");
  if (how === "read") await branch.catch(() => {});
});
const limited = workflow("limited", 1, async (ctx, how: string) => {
  const block = ctx.withTimeout("1s", async (inner) => {
    void inner.receive("never");
    await inner.sleep("2s");
  });
  if (how === "read timeout") await block.catch(() => {});
  await ctx.sleep("5s");
});

for (const rules of [olderRules, currentRules]) {
  test(`the unread failure of a promise, with the rules ${rules}`, async () => {
    const cluster = await clusterWithRules(rules, { workflows: [background, limited] });
    try {
      for (const id of ["canceled", "canceled with a reason", "loser", "read", "unread"]) await cluster.client.start(background, id, { id });
      for (const id of ["read timeout", "timeout"]) await cluster.client.start(limited, id, { id });
      await cluster.advance(60_000);
      const listed = [];
      for await (const run of cluster.client.runs("unresolved = true")) listed.push(`${run.id} ${run.status}`);
      deepEqual(listed.sort(), rules === currentRules ? ["timeout completed", "unread completed"] : []);
    } finally {
      await cluster.close();
    }
  });
}
