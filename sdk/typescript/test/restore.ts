// Cursors, and the numbers that a client holds across a restore.
import { deepEqual, match, rejects } from "node:assert/strict";
import type { Client, Op } from "edri";
import { control, range, take, test } from "./harness.js";
import "./restore-workers.js";

test("a cursor continues a read", async (t) => {
  const stream = t.name;
  await t.client.commit(range(5).map((n) => ({ op: "append", stream, event: t.event(n) })));
  for (const reverse of [false, true]) {
    const cursor = (await take(t.client.readBatches({ stream, reverse, limit: 2 }))).at(-1)?.cursor;
    const batches = await take(t.client.readBatches({ stream, reverse, cursor }));
    const rest = batches.flatMap(({ events }) => events.map(({ data }) => data));
    deepEqual(rest, reverse ? [2, 1, 0] : [2, 3, 4]);
  }
});

test("a follower gets a cursor without an event", async (t) => {
  const [idle] = await take(t.client.followBatches({ types: [t.name] }), 1);
  deepEqual(idle.events, []);
  await t.client.append(t.name, t.event(1));
  for await (const { events } of t.client.followBatches({ types: [t.name], cursor: idle.cursor })) {
    if (events.length) return deepEqual(events[0].data, 1);
  }
});

test("numbers from before a restore are refused", async (t) => {
  const [servers, token] = (await control("/restore")).split(" ");
  const warnings: string[] = [];
  const warn = (warning: string) => warnings.push(warning);
  const [writer, reader, waiter, other] = range(4).map(() => t.connect({ servers, token, warn }));
  // The same writes get the same revisions in each epoch.
  const write = async (client: Client) => {
    await client.append("account", t.event(), { expected: 0 });
    return client.put("lock", "mine", { expected: 0 });
  };
  const expected = await write(writer);
  const [{ cursor }] = await take(reader.readBatches({ stream: "account" }));
  await waiter.get("lock");
  await control("/restore");
  deepEqual(await write(other), expected);

  const changed = { code: "epoch_changed" };
  const stale: Op[] = [
    { op: "append", stream: "account", event: t.event(), expected: 1 },
    { op: "checkStream", stream: "account", expected: 1 },
    { op: "check", key: "lock", expected },
    { op: "put", key: "lock", value: 1, expected },
    { op: "delete", key: "lock", expected },
  ];
  for (const client of [writer, reader]) for (const op of stale) await rejects(client.commit([op]), changed);
  deepEqual(warnings.filter((w) => w.includes("moved from epoch")).length, 2);
  await rejects(take(reader.readBatches({ stream: "account", cursor })), changed);
  await rejects(take(reader.followBatches({ stream: "account", cursor })), changed);
  await other.subscribe("idle", { types: ["none"] });
  await rejects(waiter.waitHandled("idle", expected), changed);

  const [revision] = await Promise.all([writer.put("new", 1), rejects(writer.put("lock", 1, { expected }), changed)]);
  await writer.put("new", 2, { expected: revision });

  await writer.put("lock", 1, { expected: (await writer.get("lock"))?.revision });
  const [listed] = await take(reader.entries("lock"));
  const start = await reader.put("lock", 2, { expected: listed.revision });
  const [watched] = await take(waiter.watch("lock", { start }), 1);
  await waiter.put("lock", 3, { expected: watched.revision });
  const [read] = await take(writer.read({ stream: "account" }));
  await writer.append("account", t.event(), { expected: read.revision });

  // An empty read counts only after a refusal.
  const afterSnapshot = async () => {
    deepEqual(await take(waiter.read({ stream: "account", start: 1000 })), []);
    await waiter.append("account", t.event(), { expected: 2 });
  };
  await rejects(afterSnapshot(), changed);
  await afterSnapshot();

  // Earlier revisions do not count, and a handler's effects are refused too.
  await other.append("account", t.event());
  await take(waiter.read({ stream: "account", limit: 1 }));
  const unseen: Op = { op: "append", stream: "account", event: t.event(), expected: 4 };
  await rejects(waiter.commit([unseen]), changed);
  await waiter.subscribe("stale", { types: ["go"] });
  await other.append("go", { ...t.event(), type: "go" });
  const stop = new AbortController();
  const handle = () => {
    stop.abort();
    return [unseen];
  };
  await waiter.consume("stale", handle, { signal: stop.signal });
  match(warnings.join(), /attempt 1 failed/);
  deepEqual((await take(other.read({ stream: "account" }))).length, 4);
});

test("deleting a subscription under a member warns", async (t) => {
  const warnings: string[] = [];
  const client = t.connect({ warn: (w) => warnings.push(w) });
  await client.subscribe(t.name, { types: [t.name] });
  const member = t.client.consume(t.name, () => [t.done(1)], { concurrency: 2 });
  const ended = rejects(member, { code: "not_found" });
  await client.append(t.name, t.event());
  await t.first(t.out);
  await client.unsubscribe(t.name);
  match(warnings.join(), /has members/);
  await ended;
});
