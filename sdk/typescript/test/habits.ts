// Common habits of JavaScript programs work, are refused, or cause a warning. It needs edri on the PATH or in EDRI_BINARY.
import { deepEqual, match, rejects, throws } from "node:assert/strict";
import http from "node:http";
import { after, test } from "node:test";
import { type Asked, type Context, eventType, handler, Problem, requestType, step, workflow } from "edri";
import { testCluster } from "edri/testing";

const schema = (validate: (n: number) => object) => ({ "~standard": { validate } }) as never;
const Refused = eventType<number>("refused", schema(() => ({ issues: [{ message: "is negative" }] })));
const get = async (url: string) => (http as { get(url: string): void }).get(url);
const pay = step("pay", { retry: { attempts: 1 } }, () => 1);

class Money {
  readonly #cents = 5;
  currency = "EUR";
  cents() {
    return this.#cents;
  }
}

type Habits = Record<string, (ctx: Context) => unknown>;

const refused: Habits = {
  "step pay runs at most once": (ctx) => ctx.run(pay, undefined, { retry: { initial: 20 } }),
  "outer context": (ctx) => ctx.withTimeout("1h", () => ctx.sleep("4s")),
  "time of sleep is a timestamp": (ctx) => ctx.sleep(Date.now() + 1000),
  "timeout in options of receive is a timestamp": (ctx) => ctx.receive("approved", { timeout: Date.now() + 1000 }),
  "passes no input": (ctx) => ctx.compensate((() => {}) as never, 1),
  "emitAt: is negative": (ctx) => ctx.emitAt(new Date(), "s", Refused(-1)),
  "without its private fields": (ctx) => ctx.emitAt(new Date(), "s", { type: "priced", data: new Money() }),
  "must not send an HTTP request": () => get("no URL").catch(() => {}),
};
const warned: Habits = {
  "never awaited its signal approved": (ctx) => void ctx.receive("approved"),
  "an event that never comes": (ctx) => ctx.nextEvent("paid", { filter: { exact: { subject: "a*" } }, timeout: "1s" }).catch(() => {}),
};
const allowed: Habits = {
  "pass its context on in a rest parameter": (ctx) => ctx.withTimeout("1h", (...inner) => inner[0].sleep(1)),
  "sleep for a long time": (ctx) => Promise.race([ctx.sleep("20000d"), ctx.sleep(1)]),
  "use a logger that sends its line later": (ctx) => ctx.log(() => Promise.resolve("no URL").then(get).catch(() => {})),
};
const habit = workflow("habit", 1, async (ctx, name: string) => void (await { ...refused, ...warned, ...allowed }[name](ctx)));

const toCents = { input: schema((n) => ({ value: n * 100 })) };
const twice = workflow("twice", 1, toCents, async (ctx, n: number) => (n === 500 ? ctx.continueAsNew(n) : n));
const once = workflow("once", 1, toCents, async (ctx, n: number) => (n === 500 ? ctx.continueAsNew(6) : n));

const meant = workflow("meant", 1, toCents, async (ctx, n: number) => (n === 500 ? ctx.continueAsNew(n, { version: 1 }) : n));
const positive = { input: schema((n) => (n > 0 ? { value: n } : { issues: [{ message: "is negative" }] })) };
const negates = workflow("negates", 1, positive, (ctx, n: number) => ctx.continueAsNew(-n));

const races = workflow("races", 1, (ctx) => Promise.race([ctx.receive("late"), ctx.sleep(1)]));

const wallet = workflow("wallet", 1, async (ctx) => {
  let balance = 100;
  ctx.onUpdate("withdraw", (amount: number) => (balance -= amount), { validate: (amount) => amount <= balance });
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
const Put = requestType("put");
const Plan = requestType("plan", { response: schema((value) => ({ value })) });
const Check = requestType("check");
const effects = [{ op: "put", key: "k", value: 1 }];
const saver = handler("saver")
  .answer(Save, (_, request) => {
    last = request;
    const batch = [1, 2];
    request.commit({ op: "put", key: "batch", value: { batch } }, { op: "append", stream: "b", event: { type: "b", data: batch } });
    batch.length = 0;
    request.reply({ cookies: ["a=b"], headers: { etag: "1", vary: "*" } });
    request.reply({ status: 201 });
    request.reply({ cookies: ["c=d"], headers: { ETag: "2" } });
  })
  .answer(Put, () => effects)
  .answer(Plan, () => effects as never)
  .answer(Check, () => Promise.reject(new Problem(422, "Invalid", [{ path: "age" }] as never)));

let warnings = "";
const warn = (message: string, error: unknown) => void (warnings += `${message} ${error}\n`);
const workflows = [habit, twice, once, meant, negates, wallet, fills, races, downloads];
const cluster = await testCluster({ workflows, steps: [pay, download], handlers: [saver], warn });
after(() => cluster.close());
const { client } = cluster;

for (const name of Object.keys(refused)) {
  test(`workflow code is paused with "${name}", also after a resume`, async () => {
    const run = await client.start(habit, name);
    const reason = new RegExp(`paused.*habits.js:\\d+: .*${name}`, "s");
    await rejects(cluster.result(run), reason);
    await client.resume(run);
    await rejects(cluster.result(run), reason);
  });
}

for (const name of Object.keys(warned)) {
  test(`workflow code gets the warning "${name}"`, async () => {
    await cluster.result(await client.start(habit, name));
    match(warnings, new RegExp(name));
  });
}

for (const name of Object.keys(allowed)) {
  test(`workflow code may ${name}`, async () => {
    deepEqual((await cluster.result(await client.start(habit, name))) ?? null, null);
  });
}

test("a run is paused if its schema would refuse the next input, or transform it again", async () => {
  await rejects(cluster.result(await client.start("twice", 5)), /paused.*habits.js:\d+: the schema would transform input a second time/s);
  await rejects(cluster.result(await client.start("negates", 5)), /paused.*input to continue with: is negative/s);
  deepEqual(await cluster.result(await client.start("once", 5)), 600);
  deepEqual(await cluster.result(await client.start("meant", 5)), 50_000);
});

test("an awaited signal causes no warning if it loses a race", async () => {
  await cluster.result(await client.start(races));
  deepEqual(warnings.match(/signal late/), null);
});

test("a validator that returns false rejects the update", async () => {
  const run = await client.start(wallet);
  await rejects(client.update(run, "withdraw", 500), { type: "edri.invalid", message: /validator of update withdraw returned false/ });
  deepEqual(await client.update(run, "withdraw", 30), 70);
});

test("random bytes pause the run without interrupting a library", async () => {
  await rejects(cluster.result(await client.start(fills)), { message: /paused.*getRandomValues/s });
  deepEqual(pool?.length, 8);
});

test("a library's own abort error counts as the cancellation", async () => {
  await rejects(cluster.result(await client.start(downloads)), { status: "canceled" });
});

test("a request's effects keep their values, its replies add up, and a late commit causes a warning", async () => {
  const { attributes } = await client.call(Save(1));
  deepEqual(JSON.parse(String(attributes.edrihttp)), { status: 201, headers: { vary: "*", ETag: "2" }, cookies: ["a=b", "c=d"] });
  deepEqual((await client.get("batch"))?.value, { batch: [1, 2] });
  deepEqual((await client.read({ stream: "b" }).next()).value?.data, [1, 2]);
  last.commit({ op: "put", key: "late", value: 1 });
  match(warnings, /habits.js:\d+: the handler of save has ended/);
});

test("a request's handler must not return effects, unless its response has a schema", async () => {
  await rejects(client.call(Put(1), { timeoutMs: 2000 }), { name: "Problem" });
  match(warnings, /the handler of put returns effects.*request.commit/);
  deepEqual((await client.call(Plan(1))).data, effects);
});

test("a Problem has an integer and strings", async () => {
  await rejects(client.call(Check(1)), { status: 422, detail: '[{"path":"age"}]' });
  deepEqual(new Problem(400, "Bad Request", new Error("too young") as never).detail, "too young");
  throws(() => new Problem("Not Found" as never, ""), /status of Problem is "Not Found": pass an integer/);
});

test("a key must not lose private fields", async () => {
  class Name {
    first = "ann";
    #upper() {
      return this.first.toUpperCase();
    }
    shout() {
      return this.#upper();
    }
  }
  await rejects(client.put("price", [new Money()]), /Money would be stored without its private fields/);
  await client.put("name", new Name());
  deepEqual((await client.get("name"))?.value, { first: "ann" });
});

test("a client refuses a timestamp as a duration", async () => {
  await rejects(client.put("session", 1, { ttlMs: Date.now() + 1000 }), /ttlMs .* is a timestamp/);
});

test("a handler and a set have one definition of each type", async () => {
  throws(() => handler("twice").on(eventType("save"), () => {}).answer(Save, () => {}), /two functions for save/);
  await rejects(client.applyTypes("shop", [eventType("save"), Save]), /two different definitions of save/);
});
