// How clients, workers and runs get their defaults, and how warnings are logged.
import { deepEqual, equal, match, rejects, throws } from "node:assert/strict";
import { test } from "node:test";
import { Client, eventType, handler, Problem, queue, Reject, step, workflow } from "edri";
import { testCluster } from "edri/testing";
import { cluster, connect, idle, startProxy, startWorker, unique, until } from "./rig.mjs";

const defaults = "0.7";
const slip = (client) => client.put("slip", 1, { expected: undefined });
const someWorkflows = (options = {}) => [workflow(unique(), 1, options, async () => {})];

test("a worker and its client share one known version", async (t) => {
  for (const unknown of ["0.8", "0.7.0", "", 0.7]) throws(() => new Client({ defaults: unknown }), /defaults/);
  const workflows = someWorkflows();
  const earlier = connect(t, { defaults: "0.6" });
  await rejects(startWorker(t, { defaults, workflows, client: earlier }), /declare one version/);
  await rejects(startWorker(t, { workflows, client: connect(t, { defaults }), concurency: 1 }), /doubtful-option/);
  const client = connect(t);
  await startWorker(t, { defaults, workflows, client });
  await rejects(slip(client), /empty-value/);
  await slip(earlier);
  await slip(connect(t));
});

test("a test cluster takes the declaration", async (t) => {
  const { client, close } = await testCluster({ defaults, workflows: [idle] });
  t.after(close);
  await rejects(slip(client), /empty-value/);
});

for (const [first, second] of [[undefined, defaults], [defaults, undefined]]) {
  test(`a run keeps the defaults ${first} on a worker with the defaults ${second}`, async (t) => {
    const calls = step("calls", { retry: { attempts: 1 } }, (_, { client }) => slip(client));
    const own = connect(t);
    const others = step("others", { retry: { attempts: 1 } }, async () => {
      await slip(cluster.client);
      await (second && slip(connect(t, { defaults })));
      await slip(own);
    });
    const dated = step("dated", () => new Date());
    const cases = [(ctx) => ctx.run(calls), (ctx) => ctx.run(others), (ctx) => ctx.run(dated), () => new Date()];
    const job = workflow(unique(), 1, (ctx, i) => ctx.receive("go").then(() => cases[i](ctx)));
    const code = { workflows: [job], steps: [calls, others, dated] };
    const stop = await startWorker(t, { defaults: first, ...code });
    const runs = await Promise.all(cases.map((_, i) => cluster.client.start(job, i)));
    await cluster.advance();
    await stop();
    await startWorker(t, { defaults: second, client: own, ...code });
    for (const run of runs) {
      await cluster.client.signal(run, "go");
      await (first ? rejects(cluster.result(run), /\[\w+-value\]/) : cluster.result(run));
    }
  });
}

test("an idempotency key stays valid when a deploy adds the declaration", async (t) => {
  const id = unique();
  const ops = [{ op: "append", stream: id, event: { type: "t", id } }, { op: "start", workflow: idle, id, conflict: "use" }];
  for (const options of [{}, { defaults }]) await connect(t, options).commit(ops, { idempotencyKey: id });
});

test("below feature level 7, a client fails and a worker waits", async (t) => {
  const proxy = await startProxy(t, { level: 6 });
  const client = connect(t, { defaults, servers: proxy.url });
  let said = "";
  const ready = startWorker(t, { defaults, servers: proxy.url, workflows: someWorkflows(), warn: (line) => (said += line) });
  for (const call of [() => client.put("k", 1), () => client.read().next()]) {
    await rejects(call, { code: "invalid", message: /need feature level 7, and the cluster has level 6/ });
  }
  await until(() => said.includes("has level 6"));
  deepEqual([[...new Set(proxy.paths)], proxy.sockets], [["/edri.v1.Cluster/Status"], []]);
  await connect(t, { servers: proxy.url }).put("k", 1);
  proxy.level = 7;
  await ready;
  await client.get("k");
  proxy.level = 6; // the client does not ask again
  await client.get("k");
});

test("a worker leaves a host that does not know the defaults", async (t) => {
  const proxy = await startProxy(t, { edit: (text) => text.replace('"defaults"', '"whatever"') });
  await startWorker(t, { hosts: proxy.url, workflows: someWorkflows() });
  let said = "";
  const ready = startWorker(t, { defaults, hosts: proxy.url, workflows: someWorkflows(), warn: (line) => (said += line) });
  await Promise.race([ready, until(() => said)]);
  match(said, /the host does not know the defaults 0.7/);
  proxy.edit = undefined;
  await ready;
});

test("a worker that reconnects sets its limits again only after a restore", async (t) => {
  const proxy = await startProxy(t);
  const limited = (atOnce) => someWorkflows({ queue: queue("bank", { atOnce }) });
  let connections = 0;
  void startWorker(t, { defaults, hosts: proxy.url, workflows: limited(4), onReady: () => connections++ });
  await until(() => connections === 1);
  await startWorker(t, { defaults, workflows: limited(1) });
  proxy.sockets[0].destroy();
  await until(() => connections === 2);
  equal((await cluster.client.describeQueue("bank")).limits.atOnce, 1);
  proxy.edit = (text) => text.replace(/"epoch":"./, '"epoch":"z');
  proxy.sockets[1].destroy();
  await until(async () => (await cluster.client.describeQueue("bank")).limits.atOnce === 4);
  await rejects(startWorker(t, { defaults, workflows: [1, 2].flatMap(limited) }), /two definitions of queue bank/);
});

test("a warning has a code, which silences the warning but no error", async (t) => {
  const codes = [];
  const warn = (line) => codes.push(/\[([\w-]+)\]$/.exec(line)?.[1]);
  const read = (options, query) => connect(t, { warn, ...options }).read({ ...query, limit: 0 }).next();
  await read({}, { stream: "" });
  await read({ defaults }, { stream: "a*" });
  await read({ silence: ["literal-star", "unknown"] }, { stream: "a*", types: [] });
  await rejects(read({ defaults, silence: ["empty-value"] }, { types: [] }), /empty-value/);
  const nothing = step("nothing", () => {});
  const job = workflow(unique(), 1, async (ctx) => {
    await ctx.run(nothing, null, { queue: queue("mail", { atOnce: 1 }) });
    void ctx.receive("late");
  });
  await startWorker(t, { defaults, workflows: [job], steps: [nothing], warn, silence: ["missing-await"] });
  await cluster.result(await cluster.client.start(job));
  deepEqual(codes, ["literal-star", "empty-value", "unlisted-queue"]);
});

test("any silence applies to the warnings that belong to no client or worker", (t) => {
  const { mock } = t.mock.method(console, "warn", () => {});
  new Problem({}, "before");
  connect(t, { silence: ["malformed-problem"] });
  new Problem([], "after");
  equal(mock.callCount(), 1);
});

test("a declared outcome is not logged", async (t) => {
  const name = unique();
  const charge = step("charge", { retry: { nonRetryable: ["RangeError"] } }, () => Promise.reject(new RangeError("declined")));
  const job = workflow(name, 1, (ctx) => ctx.run(charge).catch(() => {}));
  const positive = { "~standard": { validate: (value) => (value > 0 ? { value } : { issues: [{ message: "is negative" }] }) } };
  const picky = handler(name).on(eventType(name, positive), () => Promise.reject(new Reject("declined")));
  const said = [];
  await startWorker(t, { workflows: [job], steps: [charge], handlers: [picky], warn: (_, error) => said.push(error.message) });
  await cluster.result(await cluster.client.start(job));
  for (const data of [1, -1]) await cluster.client.append(name, { type: name, data });
  await cluster.client.waitHandled(name);
  deepEqual(said, [`${name}: is negative`]);
});
