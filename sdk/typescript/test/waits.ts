// The commands of a copy, without a host.
import { deepEqual } from "node:assert/strict";
import { test } from "node:test";
import { step, workflow } from "edri";
import { Copies } from "../src/workflows/copies.js";
import type { Link } from "../src/host/link.js";

test("the wait for a slot has two names", async () => {
  const named = step("named", { slotTimeout: "1s" }, (input: null) => input);
  const options = [{}, { queueTimeout: "2s" }, { slotTimeout: "3s" }] as const;
  const code = workflow("it", 1, (ctx) => Promise.all(options.map((each) => ctx.run(named, null, each))));
  const line = await new Promise<string>((send) => {
    const link = { send, playing() {}, isInterrupted() {} } as unknown as Link;
    new Copies([code], link, () => {}).turn({ copy: 1, start: { workflow: "it", version: 1 } });
  });
  const waits = JSON.parse(line).did.do.map((command: { waitMs: number }) => command.waitMs);
  deepEqual(waits, [1000, 2000, 3000]);
});
