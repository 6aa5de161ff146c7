// Common habits of JavaScript programs either work, or cause a warning. It needs edri on the PATH or in EDRI_BINARY.
import { deepEqual, match, rejects } from "node:assert/strict";
import http from "node:http";
import { after, test } from "node:test";
import { type Asked, type Context, eventType, handler, requestType, step, workflow } from "edri";
import { testCluster } from "edri/testing";

const schema = (validate: (n: number) => object) => ({ "~standard": { validate } }) as never;
const Refused = eventType<number>("refused", schema(() => ({ issues: [{ message: "is negative" }] })));
const get = async (url: string) => (http as { get(url: string): void }).get(url);
const pay = step("pay", { retry: { attempts: 1, nonRetryable: ["Declined"] } }, () => 1);

const habits: Record<string, (ctx: Context) => unknown> = {
  "set attempts and nonRetryable": (ctx) => ctx.run(pay, undefined, { retry: { initial: 20 } }),
  ": set nonRetryable": (ctx) => ctx.run(pay, undefined, { retry: { attempts: Infinity } }),
  "outer context": (ctx) => ctx.withTimeout("1s", () => ctx.sleep("4s")),
  "means decades": (ctx) => void ctx.sleep(Date.now() + 1000),
  "never awaited its signal approved": (ctx) => void ctx.receive("approved"),
  "passes no input": (ctx) => ctx.compensate((() => {}) as never, 1),
  "an event that never comes": (ctx) => ctx.nextEvent("paid", { filter: { exact: { subject: "a*" } }, timeout: "1s" }).catch(() => {}),
  "emitAt: is negative": (ctx) => ctx.emitAt(new Date(), "s", Refused(-1)),
  "each replay sends it again": () => rejects(get("no URL"), { code: "ERR_INVALID_URL" }),
};
const habit = workflow("habit", 1, async (ctx, name: string) => void (await habits[name](ctx)));

const toCents = { input: schema((n) => ({ value: n * 100 })) };
const twice = workflow("twice", 1, toCents, async (ctx, n: number) => (n === 500 ? ctx.continueAsNew(n) : n));
const once = workflow("once", 1, toCents, async (ctx, n: number) => (n === 500 ? ctx.continueAsNew(6) : n));

const races = workflow("races", 1, (ctx) => Promise.race([ctx.receive("late"), ctx.sleep(1)]));

const wallet = workflow("wallet", 1, async (ctx) => {
  ctx.onUpdate("withdraw", () => 1, { validate: () => false });
  await ctx.receive("close");
});

let pool: Uint8Array | undefined;
const fills = workflow("fills", 1, async () => void (pool ??= crypto.getRandomValues(new Uint8Array(8))));

const download = step("download", async (_: undefined, { signal, client, runId }) => {
  const aborted = new Promise((resolve) => signal.addEventListener("abort", resolve));
  await client.cancel(runId);
  await aborted;
  throw Object.assign(new Error("canceled"), { name: "CanceledError", code: "ERR_CANCELED" });
});
const downloads = workflow("downloads", 1, (ctx) => ctx.run(download));

let last: Asked;
const Save = requestType("save");
const saver = handler("saver").answer(Save, (_, request) => {
  last = request;
  const batch = [1, 2];
  request.commit({ op: "put", key: "batch", value: { batch } }, { op: "append", stream: "b", event: { type: "b", data: batch } });
  batch.length = 0;
  request.reply({ cookies: ["a=b"] });
  request.reply({ status: 201 });
  return [{ op: "put", key: "k", value: 1 }];
});

let warnings = "";
const warn = (message: string) => void (warnings += message + "\n");
const workflows = [habit, twice, once, wallet, fills, races, downloads];
const cluster = await testCluster({ workflows, steps: [pay, download], handlers: [saver], warn });
after(() => cluster.close());
const { client } = cluster;

for (const name of Object.keys(habits)) {
  test(`workflow code gets the warning "${name}"`, async () => {
    await cluster.result(await client.start(habit, name));
    match(warnings, new RegExp(name));
  });
}

test("a second transformation of the input causes a warning", async () => {
  for (const name of ["once", "twice"]) await cluster.result(await client.start(name, 5));
  deepEqual(warnings.match(/\w+(?=: the schema transforms)/g), ["twice"]);
});

test("an awaited signal causes no warning if it loses a race", async () => {
  await cluster.result(await client.start(races));
  deepEqual(warnings.match(/signal late/), null);
});

test("a validator that returns false causes a warning", async () => {
  await client.update(await client.start(wallet), "withdraw");
  match(warnings, /withdraw returns false/);
});

test("random bytes pause the run without interrupting a library", async () => {
  await rejects(cluster.result(await client.start(fills)), { message: /paused.*getRandomValues/s });
  deepEqual(pool?.length, 8);
});

test("a library's own abort error counts as the cancellation", async () => {
  await rejects(cluster.result(await client.start(downloads)), { status: "canceled" });
});

test("a request's effects keep their values, and lost effects cause warnings", async () => {
  await client.call(Save(1));
  deepEqual((await client.get("batch"))?.value, { batch: [1, 2] });
  deepEqual((await client.read({ stream: "b" }).next()).value?.data, [1, 2]);
  last.commit({ op: "put", key: "late", value: 1 });
  match(warnings, /drops the cookies.*returns effects.*habits.js:\d+: the handler of save has ended/s);
});

test("a key that loses private fields causes a warning", async () => {
  class Money {
    readonly #cents = 5;
    currency = "EUR";
    cents() {
      return this.#cents;
    }
  }
  const real = console.warn;
  console.warn = warn;
  await client.put("price", [new Money()]).finally(() => (console.warn = real));
  match(warnings, /Money is stored without its private fields/);
});
