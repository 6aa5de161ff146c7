// A canceled run that continues as new starts only its cleanup. It needs the program edri, on the PATH or in EDRI_BINARY.
import { deepEqual } from "node:assert/strict";
import { test } from "node:test";
import { step, workflow } from "edri";
import { clusterWithRules, currentRules, olderRules } from "./rules.js";

for (const rules of [olderRules, currentRules]) {
  test(`a canceled loop starts no step, with the rules ${rules}`, async () => {
    const lines: string[] = [];
    const book = step("book", (line: string) => void lines.push(line));
    const loop = workflow("loop", 1, async (ctx) => {
      await ctx.receive("item");
      void ctx.run(book, "charge");
      void ctx.withoutCancel().run(book, "protected");
      return ctx.continueAsNew();
    });
    const cluster = await clusterWithRules(rules, { workflows: [loop], steps: [book] });
    try {
      await cluster.client.start(loop, undefined, { id: "loop" });
      await cluster.advance(1000);
      await cluster.client.pause("loop"); // so that the signal and the cancel arrive together
      await cluster.client.signal("loop", "item");
      await cluster.client.cancel("loop");
      await cluster.client.resume("loop");
      await cluster.advance(600_000);
      deepEqual(lines, rules === currentRules ? ["protected"] : []);
    } finally {
      await cluster.close();
    }
  });
}
