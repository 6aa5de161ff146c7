// Workflows on virtual time, beyond the conformance suite. They need the program edri, on the PATH or in EDRI_BINARY.
import { deepEqual, match, rejects } from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { stat } from "node:fs/promises";
import { after, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { type Context, eventType, Failure, handler, queue, requestType, step, type Workflow, workflow } from "edri";
import { testCluster } from "edri/testing";
import * as pipeline from "../examples/pipeline.js";
import { count } from "./schemas.js";

const echo = step("echo", (value: unknown) => value);
const fail = step("fail", (type: string) => Promise.reject(new Failure(type, "no", { final: true })));
const hang = step("hang", (_: void, { signal }) => sleep(2 ** 31 - 1, undefined, { signal }));
const clock = step("clock", () => Date.now() + Math.random() > 0 && randomUUID().length);
const unsendable = step("unsendable", () => new Map());
let useContext: () => unknown;
const misuse = step("misuse", { retry: { attempts: 1 } }, async () => {
  await stat("/");
  await useContext();
});
const lateCall = Promise.withResolvers<() => unknown>();
let leftBehind: Promise<unknown>;
let useLateContext: () => unknown;
const leave = step("leave", () => {
  leftBehind = lateCall.promise.then((use) => void use());
});
const nest = step("nest", { retry: { attempts: 1 } }, async () => {
  const right = workflow("right", 1, async (ctx) => ctx.run(echo, await ctx.run(echo, 7)));
  const wrong = workflow("wrong", 1, async (ctx) => {
    await Promise.race([ctx.receive("never"), stat("/")]);
    await ctx.sleep(1);
  });
  const warned = Promise.withResolvers<string>();
  const inner = await testCluster({ workflows: [right, wrong], steps: [echo], warn: (message) => warned.resolve(message) });
  try {
    const result = await inner.result(await inner.client.start(right));
    await inner.client.start(wrong);
    return [result, (await warned.promise).includes("outside its turn")];
  } finally {
    await inner.close();
  }
});
const Paid = eventType("paid", count());
const pay = step("pay", (n: string, attempt) =>
  attempt.commit({ op: "append", stream: "payments", event: Paid({ n }) }),
);
const Tax = requestType("tax", { data: count(), response: count() });

const workflows: Workflow[] = [pipeline.review];
const cases: [string, () => Promise<void>][] = [];
const typeOf = (error: Failure) => error.type;

/** Adds a test with its workflow. Its run has the test's name as id, and is started before the test's body. */
function flow(name: string, code: (ctx: Context) => Promise<unknown>, body: (id: string) => Promise<unknown>): void {
  const id = name.replace(/\W+/g, "-");
  const defined = workflow(id, 1, code);
  workflows.push(defined);
  cases.push([name, async () => void (await body((await cluster.client.start(defined, undefined, { id })).id))]);
}

const returns = (want: unknown) => async (id: string) => deepEqual(await cluster.result(id), want);

/** Expects a pause whose reason names a line of this file with a text. */
const pausedAt = (text: string, reason: RegExp) => async (id: string) => {
  const message = await cluster.result(id).then(String, (error: Error) => error.message);
  match(message, reason);
  const line = Number(/flows\.js:(\d+)/.exec(message)?.[1]);
  const source = readFileSync(new URL(import.meta.url).pathname, "utf8").split("\n")[line - 1];
  deepEqual(source?.includes(text), true, `${message} names ${source}`);
};

flow(
  "a month passes at once",
  async (ctx) => {
    const began = ctx.now().getTime();
    await ctx.sleep(new Date(began + 30 * 86_400_000));
    return [Math.round((ctx.now().getTime() - began) / 86_400_000), await ctx.run(clock)];
  },
  returns([30, 36]),
);

flow(
  "setTimeout pauses",
  () => new Promise((resolve) => setTimeout(resolve, 1)),
  pausedAt("setTimeout(", /ctx\.sleep/),
);
flow("a caught violation pauses", () => sleep(1).catch(() => 0), pausedAt("sleep(1)", /ctx\.sleep/));
flow("a foreign promise pauses", () => stat("/"), pausedAt("workflow(id", /does not come from its context/));
flow(
  "a step that uses the context fails",
  async (ctx) => {
    const messages: string[] = [];
    for (const use of [() => ctx.sleep(1), () => ctx.run(echo, 1), () => ctx.receive("go"), () => ctx.now(), () => ctx.newId()]) {
      useContext = use;
      await ctx.run(misuse).catch((error: Failure) => messages.push(error.message));
    }
    return messages.map((message) => message.includes("step misuse must not use its workflow's context"));
  },
  returns([true, true, true, true, true]),
);
flow(
  "code that an ended step has left behind gets no error that would end the process",
  async (ctx) => {
    useLateContext = () => ctx.sleep(2);
    await ctx.run(leave);
  },
  async (id) => {
    await cluster.result(id);
    lateCall.resolve(useLateContext);
    deepEqual(await Promise.allSettled([leftBehind]), [{ status: "fulfilled", value: undefined }]);
  },
);
flow("workflows that run inside a step do not count as that step", (ctx) => ctx.run(nest), returns([7, true]));
flow("a value that is no JSON pauses", (ctx) => ctx.run(echo, new Set()), pausedAt("new Set()", /JSON cannot hold/));

flow(
  "a bug in a branch pauses",
  async (ctx) => {
    void ctx.run(echo, null).then((value) => (value as string).length);
    await ctx.sleep("1d");
  },
  pausedAt("value.length", /TypeError/),
);

let calls = 0;
flow(
  "code that differs in a replay pauses",
  async (ctx) => {
    if (calls++ === 0) await ctx.sleep("1h");
    await ctx.run(echo, "changed");
  },
  pausedAt('"changed"', /diverge/),
);

flow(
  "a branch may fail before it is awaited",
  async (ctx) => {
    const branch = (async () => ctx.run(fail, "early"))();
    void ctx.run(fail, "never awaited");
    await ctx.sleep("1h");
    return branch.catch(typeOf);
  },
  returns("early"),
);

flow(
  "newId and log work in replays",
  async (ctx) => {
    const id = ctx.newId();
    ctx.log(() => logged.push(Date.now()));
    const same = (await ctx.run(echo, id)) === id && id !== ctx.newId();
    await ctx.sleep("1h");
    return same && /^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/.test(id);
  },
  async (id) => deepEqual([await cluster.result(id), logged.length], [true, 1]),
);
const logged: number[] = [];

flow(
  "withTimeout ends waits and steps",
  async (ctx) => [
    await ctx.withTimeout("1h", (ctx) => ctx.receive("never")).catch(typeOf),
    await ctx.withTimeout("50ms", (ctx) => ctx.run(hang)).catch(typeOf),
    await ctx.withTimeout("1h", (ctx) => ctx.run(echo, 1)),
    await ctx.until(() => false, { timeout: "1d" }).catch(typeOf),
  ],
  returns(["edri.timeout", "edri.timeout", 1, "edri.timeout"]),
);

flow(
  "an async condition pauses the run",
  (ctx) => ctx.until(async () => false),
  (id) => rejects(cluster.result(id), /condition of until cannot wait/),
);

let replays = 0;
flow(
  "another input of a first step pauses the run",
  (ctx) => ctx.run(echo, replays++),
  (id) => rejects(cluster.result(id), /with another input/),
);

flow(
  "a canceled wait loses no signal",
  async (ctx) => {
    const stop = new AbortController();
    await Promise.race([ctx.withSignal(stop.signal).receive("a"), ctx.sleep("1h")]);
    stop.abort();
    await ctx.receive("go");
    return [await ctx.receiveAny(["b", "a"]), ctx.tryReceive("b"), ctx.tryReceive("b") ?? "none"];
  },
  async (id) => {
    await cluster.advance("2h");
    for (const name of ["a", "b", "go"]) await cluster.client.signal(id, name, name);
    await returns([{ name: "a", input: "a" }, { input: "b" }, "none"])(id);
  },
);

flow(
  "a wrong signal pauses",
  (ctx) => ctx.receive("n", { schema: count() }),
  async (id) => {
    await cluster.client.signal(id, "n", "x");
    await pausedAt("schema: count()", /invalid signal[^]*must be digits/)(id);
  },
);

flow(
  "updates are checked and drained",
  async (ctx) => {
    let sum = 0;
    let closing = false;
    ctx.onQuery("sum", () => sum);
    ctx.onQuery("change", () => ctx.run(echo, 1));
    ctx.onUpdate("add", async (n) => {
      closing = true;
      await ctx.sleep(20);
      sum += n;
      return sum;
    }, { schema: count() });
    await ctx.until(() => closing);
    await ctx.drainUpdates();
    return sum;
  },
  async (id) => {
    const { client } = cluster;
    await rejects(client.update(id, "add", "x"), { name: "Failure", type: "edri.invalid" });
    await rejects(client.query(id, "change"), /must not change/);
    await rejects(client.query(id, "other"), { type: "edri.not_found" });
    deepEqual(
      [await client.update(id, "add", { n: "5" }), await cluster.result(id), await client.query(id, "sum")],
      [5, 5, 5],
    );
  },
);

flow(
  "a cancel spares only withoutCancel and compensations",
  async (ctx) => {
    ctx.compensate(async (ctx) => ctx.run(pay, "2"));
    ctx.compensate(fail, "stuck");
    ctx.compensate(echo, 1n << 70n);
    try {
      await ctx.until(() => false);
    } finally {
      await ctx.withoutCancel().run(pay, ctx.signal.aborted ? "1" : "0");
    }
  },
  async (id) => {
    await cluster.advance();
    await cluster.client.cancel(id, "enough");
    await rejects(cluster.result(id), { status: "canceled", message: "enough; compensation: stuck: no" });
    const paid = [];
    for await (const { data } of cluster.client.read({ stream: "payments", correlation: id })) paid.push(data);
    deepEqual(paid, [{ n: "1" }, { n: "2" }]);
  },
);

flow(
  "events and requests have their types",
  async (ctx) => {
    await ctx.run(pay, "40");
    const { data } = await ctx.nextEvent(Paid, { after: ctx.info.position, timeout: "1h" });
    return ctx.request(Tax, { n: String(data) });
  },
  returns(8),
);

flow(
  "values that cannot be sent fail only their step",
  async (ctx) => [
    await ctx.run(unsendable).catch(typeOf),
    await ctx.run(step("unlisted", { retry: { attempts: 2 } }, () => {})).catch(typeOf),
    await ctx.run(echo, [1n << 70n, "\u2028😀"]),
  ],
  returns(["edri.invalid", "edri.not_found", [1n << 70n, "\u2028😀"]]),
);

flow(
  "nested branches and races replay",
  async (ctx) => {
    const order: string[] = [];
    const inner = async (name: string) => {
      await Promise.race([ctx.sleep(Math.floor(ctx.random() * 3)), ctx.run(echo, name)]);
      order.push(name);
    };
    await Promise.all(
      ["x", "y"].map((outer) =>
        Promise.all(["a", "b", "c"].map((name) => inner(outer + name))).then(() => inner(outer)),
      ),
    );
    const recorded = await ctx.run(echo, order.join());
    await ctx.sleep("1h");
    return [order.length, recorded === order.join()];
  },
  returns([8, true]),
);

flow(
  "a wait that is canceled before it begins sends nothing",
  async (ctx) => {
    const stop = new AbortController();
    const both = [ctx.sleep("1h", stop), ctx.run(hang, undefined, stop)];
    stop.abort();
    both.push(ctx.run(hang, undefined, stop));
    return [...(await Promise.all(both.map((wait) => wait.catch(typeOf)))), await ctx.run(echo, 1)];
  },
  returns(["edri.canceled", "edri.canceled", "edri.canceled", 1]),
);

const twin = (await import(String("../src/errors.js?twin"))) as { Failure: typeof Failure };
flow(
  "a failure of another copy of the package counts",
  () => Promise.reject(new twin.Failure("twin")),
  (id) => rejects(cluster.result(id), { type: "twin" }),
);
flow("a thrown text pauses", () => Promise.reject("no error"), pausedAt("workflow(id", /no error/));

const listener = workflow("listener", 1, async (ctx, input: string) => [input, await ctx.receive("word")]);
workflows.push(listener);
const talk = step("talk", (id: string, attempt) => {
  attempt.commit(
    { op: "start", workflow: listener, input: "started", id, priority: 1 },
    { op: "signal", run: id, name: "word", input: 1n << 60n },
  );
  attempt.commit({ op: "appendLater", stream: id, event: { type: "due" }, delayMs: 1 });
});
flow(
  "a step starts, signals and delays",
  (ctx) => ctx.run(talk, "told"),
  async (id) => {
    await cluster.result(id);
    await returns(["started", 1n << 60n])("told");
    for await (const { type } of cluster.client.follow({ stream: "told" })) return deepEqual(type, "due");
  },
);

flow(
  "code spawns, signals and emits",
  async (ctx) => {
    const { id } = await ctx.spawn(listener, "spawned", { id: "spawned", priority: 2 });
    await ctx.signalRun(id, "word", 7);
    await ctx.spawn("listener", "early", { id: "early", firstSignal: { name: "word", input: 8 } });
    await ctx.emitAt(new Date(ctx.now().getTime() + 3_600_000), id, { type: "reminder", data: 9 });
    return ctx.signalRun("nobody", "word").catch(typeOf);
  },
  async (id) => {
    const results = [];
    for (const run of [id, "spawned", "early"]) results.push(await cluster.result(run));
    deepEqual(results, ["edri.not_found", ["spawned", 7], ["early", 8]]);
    await cluster.advance("1h");
    deepEqual((await cluster.client.follow({ stream: "spawned" }).next()).value?.data, 9);
  },
);

const imports = queue("imports", { atOnce: 50, atOncePerKey: 1 });
const bank = queue("bank", { rate: 100, per: "1s" });

const charge = step("charge", { queue: bank }, (customer: string) => "charged " + customer);

const options = { queue: imports, keyAttribute: "customer", attributes: { customer: "string" } } as const;
const importFile = workflow("import", 1, options, (ctx, customer: string) => {
  return ctx.run(charge, customer, { key: customer, priority: 1 });
});
workflows.push(importFile);

const checked = workflow("checked", 1, { input: count() }, async (_, n) => n + 1);
const cluster = await testCluster({
  workflows: [...workflows, checked],
  steps: [charge, talk, echo, fail, hang, clock, unsendable, misuse, leave, nest, pay, ...pipeline.steps],
  handlers: [handler("tax").answer(Tax, (n) => ({ n: String(n / 5) }))],
  warn() {},
});
after(() => cluster.close());
for (const [name, body] of cases) test(name, body);

test("a workflow's input is checked", async () => {
  deepEqual(await cluster.result(await cluster.client.start(checked, { n: "1" })), 2);
  await rejects(cluster.client.start(checked, { n: "x" }), TypeError);
  await rejects(cluster.result(await cluster.client.start("checked", 1)), { type: "edri.invalid" });
});

test("the example discards a draft that nobody approves", async () => {
  const { client } = cluster;
  const run = await client.start(pipeline.review, { id: "d", text: "One. Two.\n\nThree." });
  await cluster.advance("47h");
  deepEqual(
    [await client.query(run, "stage"), (await client.get("drafts/d"))?.key],
    ["waiting for a decision", "drafts/d"],
  );
  await rejects(cluster.result(run), { type: "edri.timeout" });
  deepEqual(await client.get("drafts/d"), undefined);
});

test("a queue is set, paused, listed and deleted", async () => {
  const { client } = cluster;
  await client.setQueue("q", { rate: 5, per: "1m" });
  await client.setQueue("q", { atOnce: 2 });
  await client.setQueue("q", { key: "c", weight: 3 });
  await client.pauseQueue("q");
  const { limits, paused, keys } = (await client.describeQueue("q", { key: "c" })) ?? {};
  deepEqual([limits?.rate, limits?.per, limits?.atOnce, paused, keys?.[0].weight], [5, 60_000, 2, true, 3]);
  deepEqual((await client.queues()).filter(({ name }) => name === "q").length, 1);
  deepEqual([await client.deleteQueue("q"), await client.describeQueue("q")], [true, undefined]);
});

test("runs and steps wait in their queues", async () => {
  const { client } = cluster;
  await client.setQueue("bank", { rate: 100 });
  await client.pauseQueue("bank");
  const start = () => client.start(importFile, "c-17", { attributes: { customer: "c-17" } });
  const runs = [await start(), await start()];
  await cluster.advance();
  const use = async (name: string) => (await client.describeQueue(name))?.keys.map((k) => [k.key, k.held, k.waiting]);
  deepEqual([await use("imports"), await use("bank")], [[["c-17", 1, 1]], [["c-17", 0, 1]]]);
  await client.pauseQueue("bank", false);
  for (const run of runs) deepEqual(await cluster.result(run), "charged c-17");
});
