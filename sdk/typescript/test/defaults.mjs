// Each difference of the defaults 0.7, without and with the declaration.
import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { eventType, Failure, handler, queue, requestType, Retry, step, tunnelType, workflow } from "edri";
import { Transport } from "../dist/src/transport.js";
import { cluster, connect, idle, startProxy, startWorker, unique, until } from "./rig.mjs";

/** `refused` expects a call to fail only with the declaration. */
function row(title, body) {
  for (const defaults of [undefined, "0.7"]) {
    test(`${title} (${defaults ?? "undeclared"})`, async (t) => {
      t.mock.method(console, "warn", () => {});
      const refused = (call, error) => (defaults ? rejects(async () => call(), error, String(call)) : call());
      await body({ t, defaults, refused, client: connect(t, { defaults }), name: unique() });
    });
  }
}

row("buckets", async ({ client, refused, name }) => {
  const changes = client.watch(name, { initial: true }); // in the first test, no put has created the default bucket
  const first = changes.next();
  equal(await client.get(name), undefined);
  ok((await client.entries(name).next()).done);
  await client.put(name, 1);
  equal((await first).value.value, 1);
  await changes.return();
  const inBucket = { bucket: name };
  await refused(async () => equal(await client.get("k", inBucket), undefined), { code: "not_found" });
  await refused(() => client.entries(undefined, inBucket).next(), { code: "not_found" });
  await client.createBucket(name);
  equal(await client.get("k", inBucket), undefined);
  const start = await client.put("k", 1, inBucket);
  const watch = async (options) => {
    for await (const change of client.watch(undefined, { ...inBucket, start, ...options })) return change;
  };
  await watch();
  await client.deleteBucket(name);
  for (const options of [{}, { key: "k" }]) await refused(() => watch(options), { code: "not_found" });
});

async function idsIn(client, stream) {
  const ids = [];
  for await (const { id } of client.read({ stream })) ids.push(id);
  return ids;
}

row("delayed events", async ({ defaults, client, name }) => {
  let later;
  for (const ms of [1000, 1000, 2000]) {
    later = await client.appendLater(name, { type: "due", id: name }, { at: new Date(ms) });
    await cluster.advance(1);
  }
  deepEqual(await idsIn(client, name), defaults ? [1, 2].map((second) => `${name}@1970-01-01T00:00:0${second}Z`) : [name]);
  equal(await client.cancelLater(later), false);
  const canceling = client.commit([{ op: "cancelLater", ...later }]);
  await (defaults ? canceling : rejects(canceling, { code: "not_found" }));
});

row("delays on the test clock, and a run that starts once", async ({ t, defaults, client, name }) => {
  const Go = eventType(name);
  const once = workflow(unique(), 1, async () => {});
  const start = { op: "start", workflow: once, id: name, conflict: "use", reuse: "never" };
  const later = { op: "appendLater", stream: name, event: { type: "due" }, delayMs: 3_600_000 };
  const remind = step("remind", { retry: { attempts: 1 } }, (_, attempt) => attempt.commit(later, start));
  const code = workflow(name, 1, (ctx) => ctx.run(remind));
  await startWorker(t, { defaults, workflows: [code, once], steps: [remind], handlers: [handler(name).on(Go, () => [later, start])] });
  await client.commit([start]);
  await cluster.advance("2h");
  await cluster.result(await client.start(code));
  await client.append(unique(), Go());
  await client.appendLater(name, later.event, { delayMs: later.delayMs });
  await cluster.advance("30m");
  deepEqual(await idsIn(client, name), []);
  await cluster.advance("1h");
  deepEqual((await idsIn(client, name)).map((id) => id.includes("@")), [false, false, false]);
  await rejects(client.commit([start]), { code: "exists" });
});

row("updates", async ({ defaults, client, name }) => {
  const run = await client.start(workflow(name, 1, async () => {})); // it has no worker
  const slow = { name: "OutcomeUnknown", message: /has not answered update reserve yet/ };
  await rejects(client.update(run, "reserve", null, { id: "7", timeoutMs: 500 }), slow);
  await client.terminate(run);
  await rejects(client.update(run, "release", null, { id: "7" }), defaults ? { code: "id_conflict" } : { type: "edri.unhandled" });
});

row("a worker that hears no node", async ({ t, defaults, client, name }) => {
  const proxy = await startProxy(t);
  const copy = step("copy", { heartbeat: "3s", retry: { attempts: 1 } }, async (_, attempt) => {
    proxy.edit = () => "";
    try {
      for (let i = 0; i < (defaults ? 600 : 42); i++) {
        attempt.heartbeat();
        await sleep(100, undefined, { signal: attempt.signal });
      }
      return "done";
    } finally {
      proxy.edit = undefined;
    }
  });
  const code = workflow(name, 1, (ctx) => ctx.run(copy).catch((error) => error.type));
  await startWorker(t, { defaults, servers: proxy.url, workflows: [code], steps: [copy] });
  equal(await client.wait(await client.start(code)), defaults ? "edri.timeout" : "done");
});

row("mistakes of a client", async ({ client, refused, name }) => {
  await refused(() => client.put(name, 1, { ttl: 5 }), /ttl .* is unknown.*\[doubtful-option\]$/);
  await refused(() => client.start(idle, new Date()), /a Date.*\[lossy-value\]$/);
  await refused(async () => client.signal(await client.start(idle), "s", 1n), /lossy-value/);
  await refused(() => client.schedule(name, { everyMs: 1e9, action: { op: "start", workflow: idle, input: 1n } }), /lossy-value/);
});

row("mistakes in definitions", async ({ t, defaults, client, refused, name }) => {
  const odd = workflow(name, 1, { retension: "1d" }, async () => {});
  const Odd = requestType(name, { record: false });
  const atItsLine = /(defaults|rig)\.mjs:\d+: [^[]*\[(doubtful-option|empty-value)\]$/;
  await refused(() => client.start(odd), atItsLine);
  await refused(() => client.append(name, Odd()), atItsLine);
  for (const options of [
    { workflows: [odd] },
    { steps: [step("s", { retry: 3 }, () => {})] },
    { steps: [step("s", { queue: queue("q", { at_once: 1 }) }, () => {})] },
    { handlers: [handler(unique(), { start: "now" }).answer(Odd, () => {})] },
    { handlers: [handler(unique(), { start: "now", streamPrefix: undefined }).on(eventType(name), () => {})] },
    { client: connect(t, { timeout: 5 }) },
  ]) {
    await refused(async () => (await startWorker(t, { defaults, workflows: [workflow(name, 1, odd.code)], ...options }))(), atItsLine);
  }
});

row("mistakes in workflows and steps", async ({ t, defaults, client, refused, name }) => {
  const dated = step("dated", () => new Date());
  const puts = step("puts", (_, attempt) => attempt.commit({ op: "put", key: name, value: 1, expected: undefined }));
  const cases = [(ctx) => ctx.run(dated), (ctx) => ctx.run(puts), (ctx) => ctx.sleep(1, { sygnal: 1 }), async () => new Date()];
  const odd = workflow(name, 1, (ctx, i) => cases[i](ctx));
  await startWorker(t, { defaults, workflows: [odd], steps: [dated, puts] });
  for (const i of cases.keys()) await refused(async () => cluster.result(await client.start(odd, i)), /\[\w+-(value|option)\]/);
});

row("mistakes in handlers", async ({ t, defaults, client, name }) => {
  const put = (key) => ({ op: "put", key: name + key, value: 1, expected: undefined });
  const odd = handler(name, { backoffMs: [1] })
    .on(eventType(name + "on"), () => [put("on")])
    .answer(requestType(name + "answer"), (_, request) => request.commit(put("answer")))
    .serve(tunnelType(name), (tunnel) => tunnel.commit(put("serve")))
    .on(eventType(name + "retry"), (_, { attempt }) => (attempt > 1 ? [] : Promise.reject(new Retry("busy", "soon"))));
  let refusals = 0;
  await startWorker(t, { defaults, handlers: [odd], warn: (_, error) => (refusals += Number(error.message.endsWith("]"))) });
  for (const kind of ["on", "answer", "retry"]) await client.append(name, { type: name + kind });
  await client.openTunnel({ type: name });
  await until(() => (defaults ? refusals === 4 : client.get(name + "serve")));
  await cluster.advance("1s");
  for (const key of ["on", "answer", "serve"]) equal((await client.get(name + key))?.value, defaults ? undefined : 1);
});

row("empty values", async ({ client, refused, name }) => {
  const entry = await client.get(name);
  await refused(() => client.put(name, 1, { expected: entry?.revision }), /empty-value/);
  await refused(() => client.commit([{ op: "delete", key: name, expected: null }]), /empty-value/);
  const selectors = [{ types: [] }, { streamPrefix: "" }, { typePrefix: "" }, { stream: undefined }, { stream: "" }, { where: "" }];
  for (const query of [...selectors, { subject: "" }]) {
    await refused(() => client.read({ ...query, limit: 0 }).next(), /empty-value/);
  }
  for (const options of [...selectors, { filter: {} }, { filter: { exact: { subject: "a", tenant: undefined } } }]) {
    await refused(() => client.subscribe(name, options), /empty-value/);
    await client.unsubscribe(name);
  }
  for (const call of ["entries", "watch", "runs"]) await refused(() => client[call](""), /empty-value/);
  await refused(() => client.watch(undefined, { key: "" }), /empty-value/);
  await client.subscribe(name, { types: [], typePrefix: name, stream: "a", where: "data.n = 1", filter: { exact: { subject: "a" } } });
  await client.subscribe(name, { typePrefix: name, remove: ["stream", "where", "filter"] });
  await client.append("b", { type: name });
  const stop = new AbortController();
  const consuming = client.consume(name, () => stop.abort(), { signal: stop.signal });
  await until(() => stop.signal.aborted).finally(() => stop.abort());
  await consuming;
});

row("undefined in a match or filter", async ({ t, defaults, client, refused, name }) => {
  const cases = [
    { match: { "/order": 2, "/shop": undefined } },
    { filter: { exact: { subject: "2", shop: undefined } } },
    { match: { "/order": undefined } },
    { match: { "/order": 2, "/shop": null } },
  ];
  const paid = workflow(name, 1, async (ctx, i) => (await ctx.nextEvent(name, cases[i])).data.order);
  await startWorker(t, { defaults, workflows: [paid] });
  const runs = await Promise.all(cases.map((_, i) => client.start(paid, i)));
  await cluster.advance();
  for (const order of [1, 2]) await client.append(name, { type: name, data: { order, shop: "a" }, attributes: { subject: order } });
  for (const run of runs.slice(0, 2)) await refused(async () => equal(await cluster.result(run), 2), /shop .* is undefined/);
  for (const run of runs.slice(2)) await rejects(cluster.result(run), /paused.* is (undefined|null)/s);
});

row("reads", async ({ t, defaults, name }) => {
  const proxy = await startProxy(t);
  await connect(t, { defaults, servers: proxy.url }).read({ stream: name }).next();
  match(proxy.paths.at(-1), /consistency=linearizable/);
});

row("duplicates", async ({ defaults, client, refused, name }) => {
  const paid = { op: "append", stream: name, event: { type: "paid", id: name } };
  const book = (value, options) => client.commit([paid, { op: "put", key: name, value }], options);
  await book(10, { idempotencyKey: name });
  await book(10, { idempotencyKey: name });
  const namesEvent = (error) => error.violations.get(0).code === "exists" && error.message.includes(name);
  await refused(() => book(20), namesEvent);
  await refused(() => book(20, { idempotencyKey: unique() }), namesEvent);
  equal((await client.get(name)).value, defaults ? 10 : 20);
  await client.commit([{ op: "checkStream", stream: name, expected: 1 }, paid, { ...paid, event: { type: "other" } }]);
  const [{ duplicate }] = await Promise.all([client.append(name, paid.event), client.put(name, 30)]);
  ok(duplicate);
});

row("lost events", async ({ defaults, client, name }) => {
  const call = async (procedure, request) => {
    const post = { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(request) };
    return (await fetch(`${cluster.url}/edri.v1.${procedure}`, post)).json();
  };
  const onLoss = async () => (await call("Subscriptions/Get", { name })).config.onLoss;
  await client.subscribe(name, { stream: name });
  equal(await onLoss(), defaults && "alarm");
  await client.subscribe(name, { stream: name, onLoss: "allow" });
  await client.subscribe(name, { stream: name });
  equal(await onLoss(), "allow");
  const { position } = await client.append(name, { type: "placed" });
  deepEqual(await call("Cluster/PurgeStream", { stream: name, before: 2 }), {});
  deepEqual(await client.waitHandled(name, position), { dead: [], held: [], lost: [position] });
});

row("a deletion before the answer to a creation", async ({ t, defaults, client, name }) => {
  const { call } = Transport.prototype;
  t.mock.method(Transport.prototype, "call", async function (procedure, ...rest) {
    const answer = await call.call(this, procedure, ...rest);
    if (procedure !== "Subscriptions/Create") return answer;
    await client.unsubscribe(answer.name);
    return this.call("Subscriptions/Get", { name: answer.name }); // as the node does for its answer
  });
  const seen = [];
  const handlers = [
    handler(name + "-deleted", { stream: name, start: new Date(1) }).otherwise(() => {}),
    handler(name, { stream: name }).otherwise((data) => void seen.push(data)),
  ];
  const starting = startWorker(t, { defaults, handlers });
  if (!defaults) return rejects(starting, { code: "not_found" });
  await starting;
  await client.append(name, { type: name, data: "later" });
  await client.waitHandled(name);
  deepEqual([seen, await client.unsubscribe(name + "-deleted")], [["later"], false]);
});

row("subscriptions", async ({ t, defaults, client, name }) => {
  await client.append(name, { type: name, data: "early" });
  const seen = [];
  await startWorker(t, { defaults, handlers: [handler(name, { stream: name }).otherwise((data) => void seen.push(data))] });
  await client.waitHandled(name);
  deepEqual(seen, ["early"]);
});

row("queues", async ({ t, defaults, client, name }) => {
  const names = ["step", "run", "call"].map((kind) => name + kind);
  const deploy = async (limits) => {
    const [ofStep, ofRun, ofCall] = names.map((each) => queue(each, limits));
    const limited = step("limited", { queue: ofStep }, () => {});
    const job = workflow(name, 1, { queue: ofRun }, async (ctx) => ctx.run(limited, await ctx.run(limited), { queue: ofCall }));
    const stop = await startWorker(t, { defaults, workflows: [job], steps: [limited], queues: [ofCall] });
    await cluster.result(await client.start(job));
    await stop();
    return Promise.all(names.map(async (each) => (await client.describeQueue(each)).limits.atOnce));
  };
  deepEqual(await deploy({ atOnce: 4 }), [4, 4, 4]);
  deepEqual(await deploy({ atOnce: 1 }), defaults ? [1, 1, 1] : [4, 4, 4]);
  await client.setQueue(names[0], { atOnce: 9 });
  for (const limits of [{ atOnce: 2 }, {}]) deepEqual(await deploy(limits), defaults ? [9, 2, 2] : [9, 4, 4]);
});

row("signals in races", async ({ t, defaults, client, name }) => {
  const lose = (ctx, wait) => Promise.race([wait, ctx.sleep(1)]);
  const leave = {
    race: (ctx) => lose(ctx, ctx.receive("s")),
    any: (ctx) => Promise.any(new Set([ctx.receive("s"), ctx.sleep(1)])),
    chain: (ctx) => lose(ctx, ctx.receive("s").then(String).catch(String).finally(String)),
    nested: (ctx) => lose(ctx, Promise.race([Promise.all([ctx.receiveAny(["s"])])])),
    batch: (ctx) => lose(ctx, ctx.receiveBatch("s")),
    failedAll: (ctx) => Promise.all([ctx.receive("s"), ctx.receive("never", { timeout: 1 })]).catch(String),
    neverAwaited: (ctx) => void ctx.receive("s"),
    silenced(ctx) {
      const wait = ctx.receive("s");
      wait.catch(String);
      return lose(ctx, wait);
    },
  };
  const take = {
    listener: (ctx) => void ctx.receive("s").then(String),
    asyncWrapper: (ctx) => lose(ctx, (async () => await ctx.receive("s"))()),
    async awaitedAgain(ctx) {
      const wait = ctx.receive("s").then(String);
      await lose(ctx, wait);
      void (async () => await wait)();
    },
    async racedAgain(ctx) {
      const wait = ctx.receiveBatch("s");
      await lose(ctx, wait);
      Promise.race([wait, ctx.receive("never")]).then(String);
    },
  };
  const cases = { ...leave, ...take };
  const isLeft = workflow(name, 1, async (ctx, how) => {
    await cases[how](ctx);
    await ctx.signalRun(ctx.info.id, "s");
    await ctx.sleep(1);
    return ctx.tryReceive("s") !== undefined;
  });
  await startWorker(t, { defaults, workflows: [isLeft] });
  for (const how in cases) equal(await cluster.result(await client.start(isLeft, how)), !!defaults && how in leave, how);
});

row("a signal that comes in time can be awaited after the timeout", async ({ t, defaults, client, name }) => {
  const late = workflow(name, 1, async (ctx) => {
    const waits = [1, 2].map(() => ctx.receive("s", { timeout: "1h" }).catch((error) => error.type));
    await ctx.signalRun(ctx.info.id, "s", 7);
    await ctx.sleep("2h");
    return Promise.all(waits);
  });
  await startWorker(t, { defaults, workflows: [late] });
  deepEqual(await cluster.result(await client.start(late)), [7, "edri.timeout"]);
});

row("a batch of signals that is due after its race can be awaited again", async ({ t, defaults, client, name }) => {
  const late = workflow(name, 1, async (ctx) => {
    await ctx.signalRun(ctx.info.id, "s", 7);
    const batch = ctx.receiveBatch("s", { within: "1h" });
    await Promise.race([batch, ctx.sleep(1)]);
    await ctx.sleep("2h");
    return batch;
  });
  await startWorker(t, { defaults, workflows: [late] });
  deepEqual(await cluster.result(await client.start(late)), [7]);
});

row("effects that a step returns", async ({ t, defaults, client, name }) => {
  const echo = step(name, (value) => value);
  const calls = workflow(name, 1, (ctx, value) => ctx.run(echo, value));
  await startWorker(t, { defaults, workflows: [calls], steps: [echo] });
  const put = { op: "put", key: name, value: 1 };
  const effects = [put, [{ op: "append", stream: name, event: { type: name } }]];
  for (const value of [...effects, { put }, [null, { op: "delete", path: "/a" }, { op: "constructor" }]]) {
    const result = cluster.result(await client.start(calls, value));
    if (defaults && effects.includes(value)) await rejects(result, /paused.*attempt\.commit/s);
    else deepEqual(await result, value);
  }
});

row("effects that check keys and end runs", async ({ t, defaults, client, name }) => {
  const runs = [await client.start(idle), await client.start(idle)];
  const effects = [{ op: "check", key: name, expected: 0 }, { op: "cancel", run: runs[0].id }, { op: "terminate", run: runs[1].id, reason: "late" }];
  const ends = step(name, { retry: { attempts: 1 } }, (_, attempt) => void attempt.commit(...effects));
  const calls = workflow(name, 1, (ctx) => ctx.run(ends, null));
  await startWorker(t, { defaults, workflows: [calls], steps: [ends] });
  await client.put(name, 1);
  await rejects(cluster.result(await client.start(calls)), /revision/);
  equal((await client.describe(runs[1])).status, "running");
  await client.delete(name);
  await cluster.result(await client.start(calls));
  equal((await client.describe(runs[1])).status, "terminated");
  await until(async () => (await client.describe(runs[0])).status === "canceled");
});

row("a race in a compensation", async ({ t, defaults, client, name }) => {
  const refund = step(name, { retry: { initial: "1h" } }, () => Promise.reject(new Error("the bank is down")));
  const undone = [];
  const races = workflow(name, 1, (ctx, wrapped) => {
    const call = wrapped ? async () => await ctx.run(refund, null) : () => ctx.run(refund, null);
    ctx.compensate(async () => void undone.push(wrapped));
    ctx.compensate(() => Promise.race([call(), ctx.sleep("10s")]));
    throw new Failure("rejected");
  });
  await startWorker(t, { defaults, workflows: [races], steps: [refund] });
  for (const wrapped of [false, true]) {
    await rejects(cluster.result(await client.start(races, wrapped)), /rejected/);
    ok(undone.includes(wrapped));
  }
});

row("the other members of a rejected Promise.all", async ({ t, defaults, client, name }) => {
  const paid = [];
  const pay = step(name, { retry: { initial: "10s" } }, (who, attempt) => {
    if (who === "declined") throw new Failure("declined", "no funds", { final: true });
    if (attempt.number === 1) throw new Error("not yet");
    paid.push(who);
  });
  const pays = workflow(name, 1, (ctx) => Promise.all([ctx.run(pay, "declined"), ctx.run(pay, "ann")]).catch(() => null));
  await startWorker(t, { defaults, workflows: [pays], steps: [pay] });
  await cluster.result(await client.start(pays));
  deepEqual(paid, defaults ? ["ann"] : []);
});

row("handles", async ({ t, defaults, client, name }) => {
  const monthly = workflow(name, 1, (ctx, month) => {
    ctx.onQuery("month", () => month);
    ctx.onUpdate("month", () => month);
    return month < 3 ? ctx.continueAsNew(month + 1) : ctx.receive("never");
  });
  await startWorker(t, { defaults, workflows: [monthly] });
  const run = await client.start(monthly, 1);
  await until(async () => (await client.query(run.id, "month")) === 3);
  equal(await client.query(run, "month"), defaults ? 3 : 1);
  const signal = [[{ op: "signal", run: await client.start(idle), name }], { idempotencyKey: name }];
  for (const each of [connect(t), client]) await each.commit(...signal); // the declaration changes no digest
  for (const call of ["update", "signal", "cancel"]) {
    await (defaults ? client[call](run, "month") : rejects(client[call](run, "month"), { code: "run_ended" }));
  }
});

row("cron", async ({ client, refused, name }) => {
  const schedule = (times) => client.schedule(name, { ...times, action: { op: "put", key: name, value: 1 } });
  for (const cron of ["*/90 * * * *", "0 1,*/25 * * *", "*/61 * * * * *", "0 0 0 1 */13 *", "0 0 * * */8"]) {
    await refused(() => schedule({ cron }), /cron-step-too-large/);
  }
  await refused(() => schedule({ cron: "@daily", excludeCron: ["* * */32 * *"] }), /cron-step-too-large/);
  await schedule({ cron: "*/60 */24 */31 */12 */7" });
  await client.deleteSchedule(name);
});

row("starts", async ({ t, defaults, client, refused, name }) => {
  const use = { id: name, conflict: "use" };
  const refund = workflow(name, 1, (ctx) => ctx.spawn(name, null, use));
  const start = { op: "start", workflow: refund, ...use };
  await startWorker(t, { defaults, workflows: [refund], handlers: [handler(name, { maxDeliver: 1 }).on(eventType(name), () => [start])] });
  deepEqual(await client.start(idle, null, use), await client.start(idle, null, use));
  await refused(() => client.start(refund, null, use), { code: "exists" });
  await refused(() => client.commit([start], { idempotencyKey: name }), { code: "exists" });
  await refused(async () => cluster.result(await client.start(refund)), { status: "failed" });
  await client.append(name, { type: name });
  equal((await client.waitHandled(name)).dead.length, defaults ? 1 : 0);
  await client.subscribe(name + "t", { stream: name, maxDeliver: 1, target: { startWorkflow: name, signal: "go", runId: "stream" } });
  equal((await client.waitHandled(name + "t")).dead.length, defaults ? 1 : 0);
});
