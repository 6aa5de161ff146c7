// The worker of integration/tests/sdk/typescript_test.go. It prints a line for each thing that the test waits for.
import { existsSync, readFileSync } from "node:fs";
import { argv } from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { eventType, guardType, handler, Problem, requestType, step, work, workflow } from "edri";

async function appears(file: string): Promise<void> {
  while (!existsSync(file)) await sleep(10);
}

const hold = step("hold", { retry: { attempts: 1 } }, async (file: string, attempt) => {
  console.log("holding");
  await appears(file);
  attempt.commit({ op: "append", stream: attempt.runId, event: { type: "held" } });
  return "held";
});

const block = (ms: number) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
const busy = step("busy", { retry: { attempts: 1 } }, block);

const workflows = [
  workflow("hold", 1, (ctx, file: string) => ctx.run(hold, file)),
  workflow("busy", 1, (ctx, ms: number) => ctx.run(busy, ms)),
  workflow("stuck", 1, async () => {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0); // stuck here
  }),
  workflow("reads", 1, async (_, pipe: string) => readFileSync(pipe, "utf8")),
  workflow("debugged", 1, async (ctx) => {
    // eslint-disable-next-line no-debugger -- the test pauses here
    if (!ctx.info.replaying) debugger;
    return ctx.run(busy, 0);
  }),
];

const site = handler("site")
  .answer(guardType("session.check"), ({ cookies }) => {
    if (!cookies.user) throw new Problem(401, "who are you?");
    return { user: cookies.user };
  })
  .answer(requestType("greet"), (_, request) => {
    request.reply({ status: 201, headers: { "X-By": "node" }, cookies: ["seen=1"] });
    return "hello";
  })
  .on(eventType<string>("hold"), async (file) => {
    console.log("handling");
    await appears(file);
    return [{ op: "append", stream: "handled", event: { type: "handled" } }];
  });

const only = argv[2] === "handlers" ? [] : workflows;
await work({
  workflows: only,
  steps: [hold, busy],
  handlers: [site],
  grace: "5m",
  onReady: () => console.log("ready"),
});
console.log("stopped");
