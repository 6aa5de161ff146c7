// A canceled run that ends without waiting starts only its cleanup. It needs the program edri, on the PATH or in EDRI_BINARY.
import { deepEqual, rejects } from "node:assert/strict";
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

for (const isProtected of [false, true]) {
  test(`a canceled run that returns ${isProtected ? "starts a protected" : "is paused before an unawaited"} step`, async () => {
    const lines: string[] = [];
    const book = step("book", (line: string) => void lines.push(line));
    const order = workflow("order", 1, async (ctx) => {
      await ctx.receive("item");
      void (isProtected ? ctx.withoutCancel() : ctx).run(book, "charge");
    });
    const cluster = await clusterWithRules(currentRules, { workflows: [order], steps: [book], warn() {} });
    try {
      const run = await cluster.client.start(order);
      await cluster.advance(1000);
      await cluster.client.pause(run);
      await cluster.client.signal(run, "item");
      await cluster.client.cancel(run);
      await cluster.client.resume(run);
      if (isProtected) await cluster.result(run);
      else await rejects(cluster.result(run), /paused.*the run is canceled.*await the call/s);
      await cluster.advance(600_000);
      deepEqual(lines, isProtected ? ["charge"] : []);
    } finally {
      await cluster.close();
    }
  });
}
