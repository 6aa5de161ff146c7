// Deleted subscriptions, hung handlers and watches.
import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import { test } from "node:test";
import { eventType, handler, work, workflow } from "edri";
import { testCluster } from "edri/testing";
import { cluster, connect, idle, startProxy, unique, until, withClient } from "./rig.mjs";

/** Starts a worker behind a proxy. Each of its handlers notes the data of the events of the type `name`. */
async function startHandlers(t, name, suffixes, { refusesHosts, ...options }) {
  const worker = { proxy: await startProxy(t, { refusesHosts }), handled: [], warnings: [] };
  const handlers = suffixes.map((suffix) => handler(name + suffix).on(eventType(name), (data) => void worker.handled.push(suffix + data)));
  const stop = new AbortController();
  const settings = { servers: worker.proxy.url, grace: 100, signal: stop.signal, warn: (text) => worker.warnings.push(text) };
  worker.ended = work({ ...settings, handlers, ...options }).catch((error) => error);
  t.after(() => {
    stop.abort();
    return worker.ended;
  });
  worker.send = async (client, data, ...expected) => {
    await client.append(name, { type: name, data });
    await until(() => expected.every((suffix) => worker.handled.includes(suffix + data)));
  };
  worker.reportsEnd = (suffix) => until(() => worker.warnings.some((text) => text.includes(`handler ${name}${suffix} has ended`)));
  worker.disconnect = () => worker.proxy.sockets.splice(0).forEach((socket) => socket.destroy());
  return worker;
}

for (const refusesHosts of [false, true]) {
  withClient(`deleted subscriptions${refusesHosts ? " of handlers that fetch" : ""}`, async ({ t, client, name }) => {
    const worker = await startHandlers(t, name, ["mail", "audit", "bill"], { refusesHosts });
    await worker.send(client, 1, "mail", "audit", "bill");
    await client.unsubscribe(name + "mail");
    await worker.reportsEnd("mail");
    await worker.send(client, 2, "audit", "bill");
    worker.proxy.refusesHosts = "for now";
    worker.disconnect();
    await client.unsubscribe(name + "audit");
    worker.proxy.refusesHosts = false;
    await worker.reportsEnd("audit");
    await worker.send(client, 3, "bill");
    equal(await client.unsubscribe(name + "mail"), false);
    equal(await client.unsubscribe(name + "audit"), false);
    await client.unsubscribe(name + "bill");
    equal((await worker.ended).code, "not_found");
  });
}

test("workflows outlive the last handler", async (t) => {
  const client = connect(t);
  const name = unique();
  const seven = workflow(name, 1, () => 7);
  const worker = await startHandlers(t, name, ["mail"], { workflows: [seven] });
  await worker.send(client, 1, "mail");
  await client.unsubscribe(name + "mail");
  await worker.reportsEnd("mail");
  equal(await cluster.result(await client.start(seven)), 7);
});

test("a worker creates its subscriptions in a cluster that replaces its own", async (t) => {
  const name = unique();
  const worker = await startHandlers(t, name, ["mail", "bill"], {});
  await worker.send(connect(t), 1, "mail", "bill");
  const other = await testCluster({ workflows: [idle] });
  t.after(() => other.close());
  worker.proxy.target = other.url;
  worker.disconnect();
  await worker.send(connect(t, { servers: other.url }), 2, "mail", "bill");
});

withClient("hung handlers", async ({ t, client, name }) => {
  let release;
  const hanging = new Promise((resolve) => (release = resolve));
  t.after(release);
  const consume = async (suffix, concurrency) => {
    const consumer = { stop: new AbortController(), began: 0 };
    t.after(() => consumer.stop.abort());
    await client.subscribe(name + suffix, { types: [name], ackWaitMs: 3_600_000 });
    const hang = () => {
      consumer.began++;
      return hanging;
    };
    const options = { concurrency, timeoutMs: 50, signal: consumer.stop.signal };
    client.consume(name + suffix, hang, options).then(
      () => (consumer.outcome = "stopped"),
      (error) => (consumer.outcome = error.code),
    );
    return consumer;
  };
  const consumers = [await consume("one", 1), await consume("two", 2), await consume("stopped", 2)];
  const [one, two, stopped] = consumers;
  await client.append(name, { type: name });
  await until(() => consumers.every(({ began }) => began));
  stopped.stop.abort();
  await until(() => one.outcome && stopped.outcome);
  deepEqual([one.outcome, two.outcome, stopped.outcome], ["deadline_exceeded", undefined, "stopped"]);
  await client.append(name, { type: name });
  await until(() => two.outcome === "deadline_exceeded");
});

withClient("writes before a watch's first iteration", async ({ client, name }) => {
  await client.put(name + "earlier", 1);
  const changes = client.watch(name);
  const withKeys = client.watch(name + "first", { initial: true });
  await Promise.all([client.put(name + "first", 1), client.commit([{ op: "delete", key: name + "first" }])]);
  let firsts;
  void Promise.all([changes.next(), withKeys.next()]).then((results) => (firsts = results));
  await until(async () => (await client.put(name + "first", 2)) && firsts);
  for (const { value: change } of firsts) deepEqual([change.key, change.value], [name + "first", 1]);
});

test("a watch that cannot begin fails alone", async (t) => {
  const client = connect(t);
  const bucket = unique();
  const early = client.watch(undefined, { bucket });
  await client.createBucket(bucket);
  await rejects(early.next(), { code: "not_found" });
  const changes = client.watch(undefined, { bucket });
  await client.deleteBucket(bucket);
  equal((await changes.next()).value.kind, "bucket_deleted");
});

withClient("a watch ends with its client", async ({ client, name }) => {
  const start = await client.put(name, 1);
  await client.put(name, 2);
  const unused = client.watch(name);
  const paused = client.watch(name, { start });
  const busy = client.watch(name, { start: start + 1 });
  await paused.next();
  await busy.next();
  const waiting = busy.next();
  await client.close();
  for (const next of [waiting, unused.next(), paused.next()]) ok((await next).done);
});

withClient("follow after its client is closed", async ({ client, name }) => {
  await client.commit([1, 2].map((data) => ({ op: "append", stream: name, event: { type: name, data } })));
  const [unused, paused, busy] = [1, 2, 3].map(() => client.follow({ stream: name }));
  const batches = client.followBatches({ stream: name });
  for (const events of [paused, busy, busy]) await events.next();
  const waiting = busy.next();
  await client.close();
  for (const next of [waiting, unused.next(), paused.next(), batches.next()]) ok((await next).done);
});
