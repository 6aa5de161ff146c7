// Typed events, batches, delayed events, schedules, buckets and options.
import { deepEqual, match, rejects } from "node:assert/strict";
import { type Change, eventType, type Op, requestType } from "edri";
import { control, range, take, test } from "./harness.js";
import { count } from "./schemas.js";

test("a schema checks writes and parses reads", async ({ client, name }) => {
  for (const Counted of [eventType(name, count()), eventType(name, count({ later: true }))]) {
    await rejects(client.append(name, Counted({ n: "x" })), {
      name: "TypeError",
      message: `${name}: /n must be digits`,
    });
    await rejects(client.commit([{ op: "append", stream: name, event: Counted({ n: "" }) }]), TypeError);
    const { position } = await client.append(name, Counted({ n: "7" }));
    const [event] = await take(client.read({ types: [Counted], start: position }));
    deepEqual([event.data, (await Counted.parse(event)).data], [{ n: "7" }, 7]);
  }
  deepEqual((await take(client.read({ stream: name }))).length, 2);
});

test("the cluster learns a type from its schema", async ({ client, name }) => {
  await client.applyTypes(name, [eventType(name + ".a", count()), requestType(name + ".b")], { closed: [name + "."] });
  await rejects(client.append(name, { type: name + ".a", data: { n: 1 } }), { code: "invalid" });
  await rejects(client.append(name, { type: name + ".c" }), /not registered/);
  await client.append(name, { type: name + ".a", data: { n: "1" } });
});

test("a response is parsed", async (t) => {
  const Doubled = requestType(t.name, { data: count(), response: count() });
  await t.consume<{ n: string }>(({ event }) => [
    { op: "respond", data: { n: event.data.n + "0" }, http: { status: 201 } },
  ]);
  const { data, attributes } = await t.client.call(Doubled({ n: "4" }));
  deepEqual([data + 1, attributes.edrihttp], [41, '{"status":201}']);
});

test("writes of one moment share a commit, and fail one by one", async (t) => {
  const client = await t.faulty("Commit", "lose,pass,outage");
  const writes = range(60).map((i) => client.append(t.name, t.event(i), i === 30 ? { expected: 0 } : {}));
  const outcomes = await Promise.allSettled(writes);
  deepEqual(
    outcomes.map((o) => (o.status === "fulfilled" ? o.value.revision : o.reason.code)),
    range(60).map((i) => (i === 30 ? "revision_conflict" : i < 30 ? i + 1 : i)),
  );
  deepEqual((await take(t.client.read({ stream: t.name }))).length, 59);
});

test("a refused write does not fail the others of its moment", async ({ client, name }) => {
  const writes = [name, "kv/reserved", name].map((stream) => client.append(stream, { type: name }));
  const outcomes = await Promise.allSettled([...writes, client.put(name, 1, { expected: NaN }), client.put(name, 2)]);
  deepEqual(outcomes.map((o) => o.status).join(), "fulfilled,rejected,fulfilled,rejected,fulfilled");
  deepEqual((await take(client.read({ stream: name }))).length, 2);
});

test("deliveries share fetches and acknowledgements", async (t) => {
  await t.client.commit(range(40).map((i) => ({ op: "append", stream: t.name, event: t.event(i) })));
  const seen: number[] = [];
  const stop = new AbortController();
  await t.client.subscribe(t.name, { types: [t.name] });
  const client = await t.faulty(
    "Commit",
    range(40)
      .map(() => "pass")
      .join(),
  );
  await client.consume<number>(t.name, ({ event }) => void (seen.push(event.data) === 40 && stop.abort()), {
    concurrency: 64,
    signal: stop.signal,
  });
  deepEqual(new Set(seen), new Set(range(40)));
  deepEqual((await control("/faults")).split(",").length > 20, true, "most commits of the plan are unused");
  deepEqual(await t.client.waitHandled(t.name), { dead: [], held: [] });
});

test("an idempotency key makes a repeat harmless", async ({ client, name }) => {
  const { position } = await client.append(name, { type: name, data: 1 }, { idempotencyKey: name });
  deepEqual(await client.append(name, { type: name, data: 1 }, { idempotencyKey: name }), {
    position,
    revision: 0,
    duplicate: true,
  });
  await rejects(client.append(name, { type: name, data: 2 }, { idempotencyKey: name }), { code: "id_conflict" });
  await rejects(client.append(name, { type: name }, { idempotencyKey: name + 1, expected: 0 }), {
    code: "revision_conflict",
  });
  const ops: Op[] = [
    { op: "start", workflow: "divide", input: 1, correlation: name },
    { op: "put", key: name, value: 1, expected: 0 },
  ];
  for (const idempotencyKey of [name + 2, name + 2]) await client.commit(ops, { idempotencyKey });
  deepEqual((await take(client.read({ stream: name }))).length, 1);
});

test("a request with a key is handled once", async (t) => {
  let calls = 0;
  await t.consume(() => [{ op: "respond", data: ++calls }]);
  for (const idempotencyKey of [t.name, t.name])
    deepEqual((await t.client.call(t.event(), { idempotencyKey })).data, 1);
});

test("a delayed event comes, unless it is canceled", async (t) => {
  const later = await t.client.appendLater(t.name, t.event("never"), { at: new Date(Date.now() + 3_600_000) });
  deepEqual([await t.client.cancelLater(later), await t.client.cancelLater(later)], [true, false]);
  const { id } = await t.client.appendLater(t.name, t.event("soon"), { delayMs: 20 });
  deepEqual((await t.first(t.name)).id, id);
});

test("a delayed event after 2262 is refused with the limit", async (t) => {
  for (const due of [{ at: new Date("2600-01-01") }, { delayMs: 1e15 }]) {
    await rejects(t.client.appendLater(t.name, t.event(), due), { code: "invalid", message: /2199/ });
  }
});

test("a subscription loses a condition only on purpose", async (t) => {
  const types = [t.name];
  await t.client.subscribe(t.name, { types, streamPrefix: "a/", where: "data.n > 1" });
  await rejects(t.client.subscribe(t.name, { types }), /would get more events/);
  await rejects(t.client.subscribe(t.name, { types, remove: ["where"] }), /would get more events/);
  await t.client.subscribe(t.name, { types, remove: ["where", "streamPrefix"] });
  await t.client.subscribe(t.name, { types, filter: { exact: { subject: "a", source: "/shop" } } });
  await rejects(t.client.subscribe(t.name, { types, filter: { exact: { source: "/shop" } }, remove: ["where"] }), /condition on the subject/);
  await t.client.subscribe(t.name, { types, remove: ["filter"] });
});

test("a schedule refuses lost and extra fires", async (t) => {
  const warnings: string[] = [];
  const client = t.connect({ warn: (message) => warnings.push(message) });
  const schedule = { everyMs: 86_400_000, limit: 3, action: { op: "request", event: t.event(1) } } as const;
  await client.schedule(t.name, schedule);
  deepEqual(await client.triggerSchedule(t.name), true);
  await client.schedule(t.name, schedule);
  deepEqual(await client.triggerSchedule(t.name), false);
  deepEqual(warnings, []);
  await rejects(client.schedule(t.name, { ...schedule, catchUp: "all" }), /overlap policy/);
  await rejects(client.schedule(t.name, { ...schedule, limit: 4 }), /has fired 1 time/);
  await client.schedule(t.name, { ...schedule, limit: 4, limitCounts: "in_all", overlap: "allow", action: { op: "start", workflow: t.name } });
  await rejects(client.triggerSchedule(t.name), { code: "not_found" });
  await client.deleteSchedule(t.name);
});

test("a schedule is created, replaced, fired and deleted", async (t) => {
  const { client, name } = t;
  await client.schedule(name, { everyMs: 86_400_000, action: { op: "put", key: name, value: "fired" } });
  await client.pauseSchedule(name, "for a test");
  await client.triggerSchedule(name);
  deepEqual((await client.get(name))?.value, "fired");
  await client.schedule(name, {
    cron: "@yearly",
    overlap: "allow",
    action: { op: "start", workflow: "divide", input: 1, id: name },
  });
  await client.triggerSchedule(name);
  deepEqual((await client.describe(name))?.status, "running");
  await client.resumeSchedule(name);
  await client.schedule(name, {
    everyMs: 1000,
    zone: "Europe/Berlin",
    catchUp: "none",
    action: { op: "append", stream: name, event: t.event(7) },
  });
  deepEqual((await t.first(name)).data, 7);
  deepEqual([await client.deleteSchedule(name), await client.deleteSchedule(name)], [true, false]);
});

test("a schedule keeps the options that are left out", async (t) => {
  const { client, name } = t;
  const schedule = { everyMs: 86_400_000, action: { op: "request", event: t.event(1) } } as const;
  await client.schedule(name, { ...schedule, overlap: "allow" });
  await client.schedule(name, schedule);
  deepEqual([await client.triggerSchedule(name), await client.triggerSchedule(name)], [true, true]);
  await client.schedule(name, { ...schedule, overlap: "skip" });
  await client.triggerSchedule(name);
  deepEqual(await client.triggerSchedule(name), false);
  await client.deleteSchedule(name);
});

test("a bucket keeps the settings that are left out", async (t) => {
  const { client, name: bucket } = t;
  await client.createBucket(bucket, { maxKeys: 1 });
  await client.createBucket(bucket, { history: 2 });
  await client.put("first", 1, { bucket });
  await rejects(client.put("second", 2, { bucket }), /keys/);
  await client.createBucket(bucket, { maxKeys: 0 });
  await client.put("second", 2, { bucket });
});

test("a watch gives the keys and then each change", async (t) => {
  const { client, name: bucket } = t;
  await client.createBucket(bucket, { history: 5, maxKeys: 10 });
  const first = await client.put("a/1", { ü: 1 }, { bucket });
  const watch = client.watch("a/", { bucket, initial: true });
  const next = async () => (await watch.next()).value as Change;
  deepEqual(await next(), { kind: "put", key: "a/1", value: { ü: 1 }, revision: first });
  await client.put("b/1", 0, { bucket });
  await client.put("a/ü", "x".repeat(300_000), { bucket, ttlMs: 1 });
  deepEqual([(await next()).key, (await next()).kind], ["a/ü", "expired"]);
  await client.delete("a/1", { bucket });
  deepEqual((await next()).kind, "deleted");
  await watch.return();
  const resumed = (await t.faulty("Watch", "drop,empty,cut-change")).watch(undefined, { bucket, key: "a/1", start: first });
  deepEqual((await resumed.next()).value?.revision, first);
  await client.put("a/1", 2, { bucket });
  deepEqual(
    (await take(resumed, 2)).map((change) => change.value),
    [undefined, 2],
  );
  deepEqual([await client.deleteBucket(bucket), await client.deleteBucket(bucket)], [true, false]);
  await rejects(client.watch(undefined, { bucket, initial: true }).next(), { code: "not_found" });
});

test("a type prefix selects, and settings that are left out stay", async ({ client, name }) => {
  for (const type of [name + ".a", name + "-b", name + ".c"])
    await client.append(name, { type, attributes: { subject: type } });
  deepEqual((await take(client.read({ typePrefix: name + "." }))).length, 2);
  deepEqual((await take(client.read({ subject: name + "-b" }))).length, 1);
  await rejects(client.commit([{ op: "check", key: name, expected: 1 }]), { code: "revision_conflict" });
  const filter = { not: { exact: { subject: name + ".a" } } };
  await client.subscribe(name, {
    typePrefix: name + "-",
    filter,
    start: new Date(1),
    deadLetterStream: name + "/dead",
    priority: 3,
    maxHoldBytes: 1 << 30,
    version: 2,
  });
  await client.subscribe(name, { typePrefix: name + ".", maxDeliver: 1 });
  await rejects(client.subscribe(name, { version: 1 }), { code: "exists" });
  const stop = new AbortController();
  await client.consume(name, ({ event }) => {
    stop.abort();
    return Promise.reject(new Error(event.type));
  }, stop);
  const [dead] = await take(client.follow({ stream: name + "/dead", types: ["edri.deadletter"] }), 1);
  match(JSON.stringify(dead.data), new RegExp(name + "\\.c"));
  deepEqual((await client.waitHandled(name)).dead.length, 1);
  deepEqual([await client.unsubscribe(name), await client.unsubscribe(name)], [true, false]);
});

test("a start has options, and a run can be ended", async ({ client, name: id }) => {
  const run = await client.start("divide", 12, { id, memo: { by: "test" }, timeoutMs: 3_600_000 });
  deepEqual(await client.start("divide", 0, { id, conflict: "use", signal: { name: "by", input: 3 } }), run);
  deepEqual([await client.wait(run), (await client.describe(run))?.memo], [4, { by: "test" }]);
  await rejects(client.start("divide", 1, { id, reuse: "if_failed" }), { code: "exists" });
  await client.cancel(await client.start("divide", 1, { id }), "sold out");
  await rejects(client.wait(id), { status: "canceled" });
  await client.terminate(await client.start("divide", 1, { id, delayMs: 3_600_000 }), "enough");
  deepEqual(
    (await take(client.runs(`id = "${id}"`))).map((r) => r.status),
    ["terminated", "canceled", "completed"],
  );
  deepEqual(await client.describe(id + "x"), undefined);
});

test("a producer's own edricause shows in a delivery", async (t) => {
  await t.consume(({ event }) => [t.done(event.attributes.edricause)]);
  await t.client.append(t.name, t.event(null, { attributes: { edricause: "mine" } }));
  deepEqual((await t.first(t.out)).data, "mine");
});
