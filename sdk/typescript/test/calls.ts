import { deepEqual, match, rejects, throws } from "node:assert/strict";
import { readFileSync } from "node:fs";
import { env } from "node:process";
import { Client, type Op } from "edri";
import { range, take, test } from "./harness.js";

test("only a copy has an origin", async ({ client, name }) => {
  const [copy] = await take(client.read({ stream: "copied" }));
  match(`${copy.attributes.edriorigin} ${copy.attributes.edriroute}`, /^([0-9a-f]{32}):\d+ \1$/);
  await client.append(name, { type: name, attributes: { ...copy.attributes, edricause: "1" } });
  const [again] = await take(client.read({ stream: name }));
  deepEqual(again.attributes, { edriactor: "token/sdk" });
});

test("data and attributes come back", async ({ client, name }) => {
  const values = [{ ü: [1, null] }, "text", 0, Uint8Array.of(255, 0), undefined];
  const attributes = { subject: "s", time: "2026-01-02T03:04:05Z", count: 0, urgent: false, edriroute: "north" };
  let done;
  for (const [expected, data] of values.entries())
    done = await client.append(name, { type: name, data, attributes }, { expected });
  const events = await take(client.read({ stream: name }));
  deepEqual(
    events.map((e) => e.data),
    values,
  );
  deepEqual(events[4].attributes, { ...attributes, edriactor: "token/sdk" });
  deepEqual(done, { position: events[4].position, revision: 5, duplicate: false });
  deepEqual(await take(client.read({ types: [name], reverse: true, limit: 2 })), [events[4], events[3]]);
  deepEqual(await take(client.read({ streamPrefix: name, start: events[4].position })), [events[4]]);
});

test("an id is stored once", async ({ client, name }) => {
  const { position } = await client.append(name, { type: name, id: name });
  deepEqual(await client.append(name, { type: name, id: name }), { position, revision: 0, duplicate: true });
});

test("a commit is all or nothing", async ({ client, name }) => {
  const ops: Op[] = [
    { op: "put", key: name, value: 1 },
    { op: "append", stream: name, event: { type: name }, expected: 3 },
  ];
  await rejects(client.commit(ops), { code: "check_failed", message: /operation 1: revision_conflict/ });
  deepEqual(await client.get(name), undefined);
});

test("writes go on after refusals", async ({ client, name }) => {
  await rejects(client.append(name, { type: name }, { expected: NaN }), TypeError);
  for (const size of [2 << 20, 12 << 20])
    await rejects(client.append(name, { type: name, data: new Uint8Array(size) }), { code: "too_large" });
  deepEqual((await client.append(name, { type: name })).revision, 1);
});

test("more writes than sessions wait for their turn", async ({ client, name }) => {
  const done = await Promise.all(range(100).map(() => client.append(name, { type: name })));
  deepEqual(new Set(done.map((d) => d.revision - 1)), new Set(range(100)));
});

test("a signal ends follow", async ({ client, name }) => {
  await rejects(take(client.follow({ stream: name, signal: AbortSignal.timeout(50) })), { name: "TimeoutError" });
});

test("put, get, delete", async ({ client, name }) => {
  let revision = 0;
  for (const value of [{ a: 1 }, "7", "", Uint8Array.of(255), null]) {
    revision = await client.put(name, value, { expected: revision, ttlMs: 3_600_000 });
    deepEqual(await client.get(name), { key: name, value, revision });
  }
  await rejects(client.put(name, 1, { expected: 0 }), { code: "revision_conflict" });
  deepEqual([await client.delete(name), await client.delete(name)], [true, false]);
});

test("entries span pages", async ({ client, name }) => {
  const puts = range(1001).map((value): Op => ({ op: "put", key: `${name}/${1000 + value}`, value }));
  await client.commit(puts.slice(0, 500));
  await client.commit(puts.slice(500));
  deepEqual(
    (await take(client.entries(name))).map((e) => e.value),
    range(1001),
  );
});

test("start, signal, wait", async ({ client, name }) => {
  const run = await client.start("divide", 12, { id: name });
  await rejects(client.start("divide", 12, { id: name }), { code: "exists" });
  await rejects(client.wait(run, { signal: AbortSignal.timeout(10) }), { name: "TimeoutError" });
  await client.signal(name, "by", 4);
  deepEqual(await client.wait(run), 3);
});

test("the same cause gives the same key", async ({ client, name }) => {
  const keys = new Set<string>();
  for (const cause of [name, name, "other"]) {
    const run = await client.start("divide", 12, { cause });
    match(run.id, /^effect\//);
    const [started] = await take(client.read({ stream: "run/" + run.id }));
    keys.add((started.data as { key: string }).key);
  }
  deepEqual(keys.size, 2);
});

test("a failed run throws", async ({ client }) => {
  const run = await client.start("divide", 12);
  await client.signal(run, "by", 0);
  await rejects(client.wait(run), { name: "RunFailed", status: "failed", type: "zero" });
});

test("a certificate names the caller", async (t) => {
  const file = env.EDRI_TOKEN_FILE;
  t.cleanups.push(() => (env.EDRI_TOKEN_FILE = file));
  env.EDRI_TOKEN_FILE = "";
  await t.connect({ tls: env.EDRI_TEST_ADMIN }).append(t.name, t.event());
  deepEqual((await t.first(t.name)).attributes.edriactor, "client/admin");
});

test("a wrong token is refused", async (t) => {
  const client = t.connect({ token: async () => "wrong" });
  await rejects(client.put(t.name, 1), { code: "unauthenticated" });
  await rejects(client.follow().next(), { code: "unauthenticated" });
});

test("nodes of another authority are not trusted", async (t) => {
  await rejects(t.connect({ tls: env.EDRI_TEST_FOREIGN, timeoutMs: 300 }).put(t.name, 1), { code: "unavailable" });
});

test("a call goes on with a newer token", async (t) => {
  const tokens = ["ended"];
  await t.connect({ token: () => tokens.pop() ?? readFileSync(env.EDRI_TOKEN_FILE ?? "", "utf8") }).put(t.name, 1);
  await rejects(t.connect({ token: () => String(Math.random()) }).put(t.name, 1), { code: "unauthenticated" });
});

test("a token in the place of its file is not repeated", async (t) => {
  const file = env.EDRI_TOKEN_FILE;
  t.cleanups.push(() => (env.EDRI_TOKEN_FILE = file));
  env.EDRI_TOKEN_FILE = "edri_" + "Z".repeat(43);
  throws(() => t.connect({}), { message: /^EDRI_TOKEN_FILE has a token[^Z]*$/ });
});

test("a token needs TLS", async () => {
  throws(() => new Client({ servers: "http://edri.invalid" }), /plain text/); // the constructor does not connect
});

test("a target is set, kept and removed", async ({ client, name }) => {
  const types = [name];
  const target = { signal: "paid", runId: "/id" };
  await client.subscribe(name, { types, target });
  await client.subscribe(name, { types, maxDeliver: 1 });
  await client.append(name, { type: name, data: {} }); // it has no run id, so the nodes give it up
  const [dead] = await take(client.follow({ stream: "dead/" + name }), 1);
  deepEqual(JSON.stringify(dead.data).includes("no run id at /id"), true);
  await client.subscribe(name, { types, target: {} });
  await rejects(client.subscribe(name, { types, target: { signal: "paid" } }), /needs run_id/);
  await rejects(client.subscribe(name, { types, target: { headers: "a.headers" } }), /headers: needs push/);
});
