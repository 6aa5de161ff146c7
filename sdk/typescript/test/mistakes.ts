// A mistake stops one step or run, and the worker goes on. It needs the program edri, on the PATH or in EDRI_BINARY.
import { deepEqual, match, rejects } from "node:assert/strict";
import { after, test } from "node:test";
import { type Attempt, Failure, step, workflow } from "edri";
import { testCluster } from "edri/testing";

function slip(): never {
  throw new Error("a slip");
}

const errors: Record<string, Error> = {
  status: new Failure(402 as never, "declined"),
  untyped: new Failure(undefined as never, "declined"),
  list: Object.assign(new Failure("invalid"), { message: ["declined"] }),
  getter: Object.defineProperty(new Error("declined"), "cause", { get: slip }),
};
const fail = step("fail", { retry: { attempts: 1 } }, (name: string) => Promise.reject(errors[name]));
const fails = workflow("fails", 1, (ctx, name: string) => ctx.run(fail, name));

const bugs: Record<string, () => void> = {
  microtask: () => queueMicrotask(slip),
  listeners() {
    const controller = new AbortController();
    for (let i = 0; i < 3; i++) controller.signal.addEventListener("abort", () => slip());
    controller.abort();
  },
  stack() {
    throw Object.assign(new Error("a slip"), { stack: null });
  },
};
const buggy = workflow("buggy", 1, async (ctx, name: string) => {
  bugs[name]();
  await ctx.sleep(1);
});

let last: Attempt;
const keep = step("keep", (_: undefined, attempt) => void (last = attempt));
const keeps = workflow("keeps", 1, (ctx) => ctx.run(keep));

const flaky = step("flaky", { retry: { attempts: 1 } }, (_: undefined, { number }) => (number < 3 ? slip() : number));
const insists = workflow("insists", 1, (ctx) => ctx.run(flaky, undefined, { retry: { attempts: Infinity } }));
const sleeps = workflow("sleeps", 1, (ctx, until: string) => ctx.sleep(new Date(until)));

const warnings: string[] = [];
const cluster = await testCluster({
  workflows: [buggy, fails, insists, keeps, sleeps],
  steps: [fail, flaky, keep],
  warn: (message) => void warnings.push(message),
});
after(() => cluster.close());
const { client } = cluster;

test("an error with unusual fields fails its step", async () => {
  for (const name of Object.keys(errors))
    await rejects(cluster.result(await client.start(fails, name)), { status: "failed", message: /declined|without a text/ });
});

test("a bug in a callback, or one without a stack, pauses its run", async () => {
  for (const name of Object.keys(bugs))
    await rejects(cluster.result(await client.start(buggy, name)), { message: /paused.*a slip/s });
});

test("a commit after the step's end is reported with its run and line", async () => {
  await cluster.result(await client.start(keeps, undefined, { id: "late" }));
  last.commit({ op: "put", key: "late", value: 1 });
  match(warnings.join("\n"), /mistakes.js:\d+: step keep of run late has ended.*await/);
});

test("Infinity attempts mean no limit", async () => {
  deepEqual(await cluster.result(await client.start(insists, undefined)), 3);
});

test("a refusal says that a Date is invalid", async () => {
  await rejects(cluster.result(await client.start(sleeps, "soon")), { message: /is an invalid Date/ });
});
