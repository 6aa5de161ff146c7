// The behavior that keeps a program's slip from losing data or repeating work.
import { deepEqual, equal, ok, rejects, throws } from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { Client, eventType, handler, queue, requestType, Retry, step, tunnelType, workflow } from "edri";
import { Transport } from "../dist/src/transport.js";
import { cluster, idle, startProxy, startWorker, unique, until, withClient } from "./rig.mjs";

const refused = (call, error) => rejects(async () => call(), error, String(call));
const noCondition = /sets no condition|pass a value|is undefined: pass/;

withClient("buckets", async ({ client, name }) => {
  const changes = client.watch(name, { initial: true }); // in the first test, no put has created the default bucket
  const first = changes.next();
  equal(await client.get(name), undefined);
  ok((await client.entries(name).next()).done);
  await client.put(name, 1);
  equal((await first).value.value, 1);
  await changes.return();
  const inBucket = { bucket: name };
  await refused(() => client.get("k", inBucket), { code: "not_found" });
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

withClient("delayed events", async ({ client, name }) => {
  let later;
  for (const ms of [1000, 1000, 2000]) {
    later = await client.appendLater(name, { type: "due", id: name }, { at: new Date(ms) });
    await cluster.advance(1);
  }
  deepEqual(await idsIn(client, name), [1, 2].map((second) => `${name}@1970-01-01T00:00:0${second}Z`));
  equal(await client.cancelLater(later), false);
  await client.commit([{ op: "cancelLater", ...later }]);
});

withClient("delays on the test clock, and a run that starts once", async ({ t, client, name }) => {
  const Go = eventType(name);
  const once = workflow(unique(), 1, async () => {});
  const start = { op: "start", workflow: once, id: name, conflict: "use", reuse: "never" };
  const later = { op: "appendLater", stream: name, event: { type: "due" }, delayMs: 3_600_000 };
  const remind = step("remind", { retry: { attempts: 1 } }, (_, attempt) => attempt.commit(later, start));
  const code = workflow(name, 1, (ctx) => ctx.run(remind));
  await startWorker(t, { workflows: [code, once], steps: [remind], handlers: [handler(name).on(Go, () => [later, start])] });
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

withClient("updates", async ({ client, name }) => {
  const run = await client.start(workflow(name, 1, async () => {})); // it has no worker
  const slow = { name: "OutcomeUnknown", message: /has not answered update reserve yet/ };
  await rejects(client.update(run, "reserve", null, { id: "7", timeoutMs: 500 }), slow);
  await client.terminate(run);
  await rejects(client.update(run, "release", null, { id: "7" }), { code: "id_conflict" });
});

withClient("a worker that hears no node", async ({ t, client, name }) => {
  const proxy = await startProxy(t);
  const copy = step("copy", { heartbeat: "3s", retry: { attempts: 1 } }, async (_, attempt) => {
    proxy.edit = () => "";
    try {
      for (let i = 0; i < 600; i++) {
        attempt.heartbeat();
        await sleep(100, undefined, { signal: attempt.signal });
      }
      return "done";
    } finally {
      proxy.edit = undefined;
    }
  });
  const code = workflow(name, 1, (ctx) => ctx.run(copy).catch((error) => error.type));
  await startWorker(t, { servers: proxy.url, workflows: [code], steps: [copy] });
  equal(await client.wait(await client.start(code)), "edri.timeout");
});

withClient("mistakes of a client", async ({ client, name }) => {
  await refused(() => client.put(name, 1, { ttl: 5 }), /ttl .* is unknown/);
  await refused(() => client.start(idle, new Date()), /a Date/);
  await refused(async () => client.signal(await client.start(idle), "s", 1n), /bigint/);
  await refused(() => client.schedule(name, { everyMs: 1e9, action: { op: "start", workflow: idle, input: 1n } }), /bigint/);
});

withClient("a mistake in a definition is refused where it is built", async ({ name }) => {
  const mistakes = {
    retension: () => workflow(name, 1, { retension: "1d" }, async () => {}),
    record: () => requestType(name, { record: false }),
    retry: () => step("s", { retry: 3 }, () => {}),
    at_once: () => queue("q", { at_once: 1 }),
    streamPrefix: () => handler(name, { streamPrefix: undefined }),
    timeout: () => new Client({ timeout: 5 }),
    delayMs: () => new Retry("busy", "soon"),
  };
  for (const [option, define] of Object.entries(mistakes)) throws(define, new RegExp(`^TypeError: ${option} `));
});

withClient("mistakes in workflows and steps", async ({ t, client, name }) => {
  const dated = step("dated", () => new Date());
  const puts = step("puts", (_, attempt) => attempt.commit({ op: "put", key: name, value: 1, expected: undefined }));
  const cases = [(ctx) => ctx.run(dated), (ctx) => ctx.run(puts), (ctx) => ctx.sleep(1, { sygnal: 1 }), async () => new Date()];
  const odd = workflow(name, 1, (ctx, i) => cases[i](ctx));
  await startWorker(t, { workflows: [odd], steps: [dated, puts] });
  for (const i of cases.keys()) await refused(async () => cluster.result(await client.start(odd, i)), /a Date|sets no condition|sygnal .* is unknown/);
});

withClient("mistakes in handlers", async ({ t, client, name }) => {
  const put = (key) => ({ op: "put", key: name + key, value: 1, expected: undefined });
  const odd = handler(name, { backoffMs: [1] })
    .on(eventType(name + "on"), () => [put("on")])
    .answer(requestType(name + "answer"), (_, request) => request.commit(put("answer")))
    .serve(tunnelType(name), (tunnel) => tunnel.commit(put("serve")))
    .on(eventType(name + "retry"), (_, { attempt }) => (attempt > 1 ? [] : Promise.reject(new Retry("busy", "soon"))));
  let refusals = 0;
  await startWorker(t, { handlers: [odd], warn: (_, error) => (refusals += Number(error instanceof TypeError)) });
  for (const kind of ["on", "answer", "retry"]) await client.append(name, { type: name + kind });
  await client.openTunnel({ type: name });
  await until(() => refusals === 4);
  await cluster.advance("1s");
  for (const key of ["on", "answer", "serve"]) equal(await client.get(name + key), undefined);
});

withClient("empty values", async ({ client, name }) => {
  const entry = await client.get(name);
  await refused(() => client.put(name, 1, { expected: entry?.revision }), noCondition);
  await refused(() => client.commit([{ op: "delete", key: name, expected: null }]), noCondition);
  const selectors = [{ types: [] }, { streamPrefix: "" }, { typePrefix: "" }, { stream: undefined }, { stream: "" }, { where: "" }];
  for (const query of [...selectors, { subject: "" }]) {
    await refused(() => client.read({ ...query, limit: 0 }).next(), noCondition);
  }
  for (const options of [...selectors, { filter: {} }, { filter: { exact: { subject: "a", tenant: undefined } } }]) {
    await refused(() => client.subscribe(name, options), noCondition);
    await client.unsubscribe(name);
  }
  for (const call of ["entries", "watch", "runs"]) await refused(() => client[call](""), noCondition);
  await refused(() => client.watch(undefined, { key: "" }), noCondition);
  await client.subscribe(name, { types: [], typePrefix: name, stream: "a", where: "data.n = 1", filter: { exact: { subject: "a" } } });
  await client.subscribe(name, { typePrefix: name, remove: ["stream", "where", "filter"] });
  await client.append("b", { type: name });
  const stop = new AbortController();
  const consuming = client.consume(name, () => stop.abort(), { signal: stop.signal });
  await until(() => stop.signal.aborted).finally(() => stop.abort());
  await consuming;
});

withClient("undefined in a match or filter", async ({ t, client, name }) => {
  const cases = [
    { match: { "/order": 2, "/shop": undefined } },
    { filter: { exact: { subject: "2", shop: undefined } } },
    { match: { "/order": undefined } },
    { match: { "/order": 2, "/shop": null } },
  ];
  const paid = workflow(name, 1, async (ctx, i) => (await ctx.nextEvent(name, cases[i])).data.order);
  await startWorker(t, { workflows: [paid] });
  const runs = await Promise.all(cases.map((_, i) => client.start(paid, i)));
  await cluster.advance();
  for (const order of [1, 2]) await client.append(name, { type: name, data: { order, shop: "a" }, attributes: { subject: order } });
  for (const run of runs.slice(0, 2)) await refused(() => cluster.result(run), /shop .* is undefined/);
  for (const run of runs.slice(2)) await rejects(cluster.result(run), /paused.* is (undefined|null)/s);
});

withClient("duplicates", async ({ client, name }) => {
  const paid = { op: "append", stream: name, event: { type: "paid", id: name } };
  const book = (value, options) => client.commit([paid, { op: "put", key: name, value }], options);
  await book(10, { idempotencyKey: name });
  await book(10, { idempotencyKey: name });
  const namesEvent = (error) => error.violations.get(0).code === "exists" && error.message.includes(name);
  await refused(() => book(20), namesEvent);
  await refused(() => book(20, { idempotencyKey: unique() }), namesEvent);
  equal((await client.get(name)).value, 10);
  await client.commit([{ op: "checkStream", stream: name, expected: 1 }, paid, { ...paid, event: { type: "other" } }]);
  const [{ duplicate }] = await Promise.all([client.append(name, paid.event), client.put(name, 30)]);
  ok(duplicate);
});

withClient("lost events", async ({ client, name }) => {
  const call = async (procedure, request) => {
    const post = { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(request) };
    return (await fetch(`${cluster.url}/edri.v1.${procedure}`, post)).json();
  };
  const onLoss = async () => (await call("Subscriptions/Get", { name })).config.onLoss;
  await client.subscribe(name, { stream: name });
  equal(await onLoss(), "alarm");
  await client.subscribe(name, { stream: name, onLoss: "allow" });
  await client.subscribe(name, { stream: name });
  equal(await onLoss(), "allow");
  const { position } = await client.append(name, { type: "placed" });
  deepEqual(await call("Cluster/PurgeStream", { stream: name, before: 2 }), {});
  deepEqual(await client.waitHandled(name, position), { dead: [], held: [], lost: [position] });
});

withClient("a deletion before the answer to a creation", async ({ t, client, name }) => {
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
  await startWorker(t, { handlers });
  await client.append(name, { type: name, data: "later" });
  await client.waitHandled(name);
  deepEqual([seen, await client.unsubscribe(name + "-deleted")], [["later"], false]);
});

withClient("subscriptions", async ({ t, client, name }) => {
  await client.append(name, { type: name, data: "early" });
  const seen = [];
  await startWorker(t, { handlers: [handler(name, { stream: name }).otherwise((data) => void seen.push(data))] });
  await client.waitHandled(name);
  deepEqual(seen, ["early"]);
});

withClient("a new subscription with a target needs a start if matching events are stored", async ({ client, name }) => {
  const options = { stream: name, target: { startWorkflow: idle.name } };
  await client.subscribe(name + "-early", options);
  await client.append(name, { type: name });
  await client.subscribe(name + "-early", { ...options, maxDeliver: 3 });
  await rejects(client.subscribe(name, options), { code: "invalid", message: /start: is missing/ });
  await client.subscribe(name, { ...options, start: "now" });
  await client.subscribe(name, options);
});

withClient("queues", async ({ t, client, name }) => {
  const names = ["step", "run", "call"].map((kind) => name + kind);
  const deploy = async (limits) => {
    const [ofStep, ofRun, ofCall] = names.map((each) => queue(each, limits));
    const limited = step("limited", { queue: ofStep }, () => {});
    const job = workflow(name, 1, { queue: ofRun }, async (ctx) => ctx.run(limited, await ctx.run(limited), { queue: ofCall }));
    const stop = await startWorker(t, { workflows: [job], steps: [limited], queues: [ofCall] });
    await cluster.result(await client.start(job));
    await stop();
    return Promise.all(names.map(async (each) => (await client.describeQueue(each)).limits.atOnce));
  };
  deepEqual(await deploy({ atOnce: 4 }), [4, 4, 4]);
  deepEqual(await deploy({ atOnce: 1 }), [1, 1, 1]);
  await client.setQueue(names[0], { atOnce: 9 });
  for (const limits of [{ atOnce: 2 }, {}]) deepEqual(await deploy(limits), [9, 2, 2]);
});

withClient("effects that a step returns", async ({ t, client, name }) => {
  const echo = step(name, (value) => value);
  const calls = workflow(name, 1, (ctx, value) => ctx.run(echo, value));
  await startWorker(t, { workflows: [calls], steps: [echo] });
  const put = { op: "put", key: name, value: 1 };
  const effects = [put, [{ op: "append", stream: name, event: { type: name } }]];
  for (const value of [...effects, { put }, [null, { op: "delete", path: "/a" }, { op: "constructor" }]]) {
    const result = cluster.result(await client.start(calls, value));
    if (effects.includes(value)) await rejects(result, /paused.*attempt\.commit/s);
    else deepEqual(await result, value);
  }
});

withClient("effects that check keys and end runs", async ({ t, client, name }) => {
  const runs = [await client.start(idle), await client.start(idle)];
  const effects = [{ op: "check", key: name, expected: 0 }, { op: "cancel", run: runs[0].id }, { op: "terminate", run: runs[1].id, reason: "late" }];
  const ends = step(name, { retry: { attempts: 1 } }, (_, attempt) => void attempt.commit(...effects));
  const calls = workflow(name, 1, (ctx) => ctx.run(ends, null));
  await startWorker(t, { workflows: [calls], steps: [ends] });
  await client.put(name, 1);
  await rejects(cluster.result(await client.start(calls)), /revision/);
  equal((await client.describe(runs[1])).status, "running");
  await client.delete(name);
  await cluster.result(await client.start(calls));
  equal((await client.describe(runs[1])).status, "terminated");
  await until(async () => (await client.describe(runs[0])).status === "canceled");
});

withClient("handles", async ({ t, client, name }) => {
  const monthly = workflow(name, 1, (ctx, month) => {
    ctx.onQuery("month", () => month);
    ctx.onUpdate("month", () => month);
    return month < 3 ? ctx.continueAsNew(month + 1) : ctx.receive("never");
  });
  await startWorker(t, { workflows: [monthly] });
  const run = await client.start(monthly, 1);
  await until(async () => (await client.query(run.id, "month")) === 3);
  equal(await client.query(run, "month"), 3);
  equal(await client.query(run, "month", undefined, { follow: false }), 1);
  for (const call of ["update", "signal", "cancel"]) await client[call](run, "month");
});

withClient("cron", async ({ client, name }) => {
  const schedule = (times) => client.schedule(name, { ...times, action: { op: "put", key: name, value: 1 } });
  for (const cron of ["*/90 * * * *", "0 1,*/25 * * *", "*/61 * * * * *", "0 0 0 1 */13 *", "0 0 * * */8"]) {
    await refused(() => schedule({ cron }), { code: "invalid" });
  }
  await refused(() => schedule({ cron: "@daily", excludeCron: ["* * */32 * *"] }), { code: "invalid" });
  await schedule({ cron: "*/60 */24 */31 */12 */7" });
  await refused(() => schedule({ cron: "*/90 * * * *" }), { code: "invalid" });
  await schedule({ cron: "@daily" });
  await client.deleteSchedule(name);
});

withClient("starts", async ({ t, client, name }) => {
  const use = { id: name, conflict: "use" };
  const refund = workflow(name, 1, (ctx) => ctx.spawn(name, null, use));
  const start = { op: "start", workflow: refund, ...use };
  await startWorker(t, { workflows: [refund], handlers: [handler(name, { maxDeliver: 1 }).on(eventType(name), () => [start])] });
  deepEqual(await client.start(idle, null, use), await client.start(idle, null, use));
  await refused(() => client.start(refund, null, use), { code: "exists" });
  await refused(() => client.commit([start], { idempotencyKey: name }), { code: "exists" });
  await refused(async () => cluster.result(await client.start(refund)), { status: "failed" });
  await client.append(name, { type: name });
  equal((await client.waitHandled(name)).dead.length, 1);
  await client.subscribe(name + "t", { stream: name, start: "first", maxDeliver: 1, target: { startWorkflow: name, signal: "go", runId: "stream" } });
  equal((await client.waitHandled(name + "t")).dead.length, 1);
});
