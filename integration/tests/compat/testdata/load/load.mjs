// The TypeScript client of the rolling upgrade. It runs with the last release's SDK. Its argument is the client's name.
import { argv } from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { Client, eventType, handler, step, work, workflow } from "edri";

const name = argv[2];
const paceMs = 200; // leaves processor time to the other tests

const handle = handler(name).on(eventType(`${name}.placed`), (order) => [
  { op: "append", stream: "load/handled", event: { type: "handled", data: order } },
]);

const record = step("record", ({ stage, id }, attempt) => {
  attempt.commit({ op: "append", stream: `load/${stage}`, event: { type: stage, data: { id } } });
});

const fulfil = workflow(name, 1, async (ctx, id) => {
  await ctx.run(record, { stage: "charged", id });
  await ctx.receive("approved");
  await ctx.run(record, { stage: "shipped", id });
});

async function placeOrders() {
  const client = new Client({ defaults: "0.7" });
  for (let number = 1; ; number++) {
    const id = `${name}-${number}`;
    await client.append("load/placed", { type: `${name}.placed`, data: { id } });
    const run = await client.start(fulfil, id, { id });
    await client.signal(run, "approved", "yes");
    await client.wait(run);
    console.log("finished", id);
    await sleep(paceMs);
  }
}

await Promise.all([work({ defaults: "0.7", workflows: [fulfil], steps: [record], handlers: [handle] }), placeOrders()]);
