// The releases that a program, its nodes and its hosts must have, and how warnings are logged.
import { deepEqual, equal, match, rejects, throws } from "node:assert/strict";
import { test } from "node:test";
import { Client, eventType, handler, queue, Reject, step, VERSION, workflow } from "edri";
import { cluster, connect, startProxy, startWorker, unique, until } from "./rig.mjs";

const someWorkflows = (options = {}) => [workflow(unique(), 1, options, async () => {})];
const statusPath = "/edri.v1.Cluster/Status";

test("the option defaults takes the releases from 0.7 up to the SDK's, and selects nothing", async (t) => {
  for (const defaults of [undefined, "0.7", "0.8"]) {
    const client = connect(t, { defaults });
    await startWorker(t, { defaults: "0.7", workflows: someWorkflows(), client });
    await rejects(client.put("slip", 1, { expected: undefined }), /sets no condition/);
  }
  const older = /defaults "0.6" is not supported: every program has the behavior of 0.7, so remove the option$/;
  throws(() => new Client({ defaults: "0.6" }), older);
  await rejects(startWorker(t, { defaults: "0.6", workflows: someWorkflows(), client: connect(t) }), older);
  const newer = new RegExp(`defaults "0.99" needs edri 0.99 or later, but this is edri ${VERSION}: upgrade edri$`);
  throws(() => new Client({ defaults: "0.99" }), newer);
  for (const defaults of ["0.7.0", "", "latest"]) throws(() => new Client({ defaults }), /is not supported/);
});

test("with a node of 0.7.0, a client fails and a worker waits", async (t) => {
  const proxy = await startProxy(t, { version: "v0.7.0" });
  const client = connect(t, { servers: proxy.url });
  let said = "";
  const ready = startWorker(t, { servers: proxy.url, workflows: someWorkflows(), warn: (line) => (said += line) });
  const message = /node http\S+ runs edri 0.7.0, but this SDK needs 0.8 or later: upgrade the nodes first$/;
  for (const call of [() => client.put("k", 1), () => client.read().next()]) await rejects(call, { code: "invalid", message });
  await until(() => said.includes("runs edri 0.7.0"));
  deepEqual([[...new Set(proxy.paths)], proxy.sockets], [[statusPath], []]);
  proxy.version = "v0.10.0";
  await ready;
  await client.get("k");
});

test("a node that hides its version is older", async (t) => {
  const proxy = await startProxy(t, { version: "" });
  await rejects(connect(t, { servers: proxy.url }).get("k"), /runs edri 0.7.0 or earlier/);
});

test("a client checks the node only once", async (t) => {
  for (const version of ["v0.8.0", "0.8"]) {
    const proxy = await startProxy(t, { version });
    const client = connect(t, { servers: proxy.url });
    for (const key of ["a", "b", "c"]) await client.get(key);
    equal(proxy.paths.filter((path) => path === statusPath).length, 1);
  }
});

test("a worker leaves a host from before 0.7.0", async (t) => {
  const proxy = await startProxy(t, { edit: (text) => text.replace('"defaults"', '"whatever"') });
  let said = "";
  const ready = startWorker(t, { hosts: proxy.url, workflows: someWorkflows(), warn: (line) => (said += line) });
  await Promise.race([ready, until(() => said)]);
  match(said, /the host is older than edri 0.7.0/);
  proxy.edit = undefined;
  await ready;
});

test("a worker that reconnects sets its limits again only after a restore", async (t) => {
  const proxy = await startProxy(t);
  const limited = (atOnce) => someWorkflows({ queue: queue("bank", { atOnce }) });
  let connections = 0;
  void startWorker(t, { hosts: proxy.url, workflows: limited(4), onReady: () => connections++ });
  await until(() => connections === 1);
  await startWorker(t, { workflows: limited(1) });
  proxy.sockets[0].destroy();
  await until(() => connections === 2);
  equal((await cluster.client.describeQueue("bank")).limits.atOnce, 1);
  proxy.edit = (text) => text.replace(/"epoch":"./, '"epoch":"z');
  proxy.sockets[1].destroy();
  await until(async () => (await cluster.client.describeQueue("bank")).limits.atOnce === 4);
  await rejects(startWorker(t, { workflows: [1, 2].flatMap(limited) }), /two definitions of queue bank/);
});

test("a warning has a code, which silences the warning but no error", async (t) => {
  const codes = [];
  const warn = (line) => codes.push(/\[([\w-]+)\]$/.exec(line)?.[1]);
  const read = (options, query) => connect(t, { warn, ...options }).read({ ...query, limit: 0 }).next();
  await read({}, { stream: "a*" });
  await read({ silence: ["literal-star", "unknown"] }, { stream: "a*" });
  await rejects(read({ silence: ["empty-value"] }, { types: [] }), /types .* is empty/);
  const job = workflow(unique(), 1, async (ctx) => void ctx.receive("late"));
  await startWorker(t, { workflows: [job], warn, silence: ["missing-await"] });
  await cluster.result(await cluster.client.start(job));
  deepEqual(codes, ["literal-star"]);
});

test("a worker sets the limits of a queue that only a call names", async (t) => {
  const name = unique();
  const nothing = step("nothing", () => {});
  for (const atOnce of [1, 2]) {
    const job = workflow(name, 1, (ctx) => ctx.run(nothing, null, { queue: queue(name, { atOnce }) }));
    const stop = await startWorker(t, { workflows: [job], steps: [nothing] });
    await cluster.result(await cluster.client.start(job));
    await until(async () => (await cluster.client.describeQueue(name)).limits.atOnce === atOnce);
    await stop();
  }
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
