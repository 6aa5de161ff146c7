// Cursors, and the numbers that a client holds across a restore.
import { deepEqual, match, rejects } from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import type { Client, Handler, Op } from "edri";
import { accounts } from "../examples/bank.js";
import { control, range, take, test } from "./harness.js";
import "./restore-workers.js";

const changed = { code: "epoch_changed" };
const deposited = (cents: number) => ({ type: "account.deposited.v2", data: { cents } });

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

  await Promise.all([writer.put("new", 1, { expected: 0 }), rejects(writer.put("lock", 1, { expected }), /make a new client/)]);

  // Each kind of read finds the cached number again, but the write may come from other code.
  deepEqual((await writer.get("lock"))?.revision, expected);
  deepEqual((await take(writer.entries("lock")))[0].revision, expected);
  deepEqual((await take(writer.watch("lock", { start: expected }), 1))[0].revision, expected);
  deepEqual((await take(writer.read({ stream: "account" }))).length, 1);
  for (const op of stale) await rejects(writer.commit([op]), changed);
  await other.put("lock", 1, { expected });
});

test("after a restore, an attempt may expect only what it has read", async (t) => {
  const [servers, token] = (await control("/restore")).split(" ");
  const warnings: string[] = [];
  const client = t.connect({ servers, token, warn: (warning) => warnings.push(warning) });
  const expected = await client.put("lock", "mine");
  await control("/restore");
  const other = t.connect({ servers, token });
  deepEqual(await other.put("lock", "theirs"), expected);
  await other.append("bank", deposited(1));
  const holds: Op = { op: "check", key: "lock", expected };
  const current: Op = { op: "checkStream", stream: "bank", expected: 1 };
  const cases: [() => Promise<unknown>, Op][] = [
    [() => client.get("lock"), holds],
    [() => take(client.entries("lock")), holds],
    [() => take(client.watch("lock", { start: expected }), 1), holds],
    [() => take(client.read({ stream: "bank" })), current],
    [() => accounts.load(client, "bank"), current],
  ];
  const outside = AsyncLocalStorage.snapshot();
  let inEndedAttempt = outside;
  const passed: string[] = [];
  await other.subscribe("stale", { types: ["go"], backoffMs: [10] });
  const stop = new AbortController();
  const handle: Handler<number> = async ({ event, attempt }) => {
    const [read, op] = cases[event.data];
    await outside(read);
    if (attempt === 1) {
      await rejects(other.commit([op]), changed); // a new client is checked too
    } else {
      await read();
      // The writes of other code share its requests.
      await Promise.all([client.commit([op]), rejects(outside(() => client.commit([op])), changed)]);
      await client.delete("own", { expected: await client.put("own", 1) });
      inEndedAttempt = AsyncLocalStorage.snapshot();
    }
    passed.push(`${event.data}/${attempt}`);
    return [op];
  };
  const member = client.consume("stale", handle, { signal: stop.signal });
  t.cleanups.push(
    () => member,
    () => stop.abort(),
  );
  for (const data of cases.keys()) await other.waitHandled("stale", (await other.append("go", { type: "go", data })).position);
  deepEqual(passed, range(cases.length).flatMap((i) => [`${i}/1`, `${i}/2`]));
  match(warnings.join(), /attempt 1 failed/);
  await inEndedAttempt(async () => {
    await client.get("lock");
    await rejects(client.commit([holds]), changed);
  });
});

test("a decider goes on after a restore, unless it gets a revision", async (t) => {
  const [servers, token] = (await control("/restore")).split(" ");
  const client = t.connect({ servers, token });
  const { revision: expected } = await client.append("bank", deposited(5));
  await control("/restore");
  await t.connect({ servers, token }).append("bank", deposited(100));
  deepEqual((await accounts.load(client, "bank")).state, { balance: 100 }); // its first call in the new epoch
  await rejects(accounts.execute(client, "bank", { type: "Withdraw", cents: 1 }, { expected }), changed);
  deepEqual((await accounts.execute(client, "bank", { type: "Withdraw", cents: 1 })).state, { balance: 99 });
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
