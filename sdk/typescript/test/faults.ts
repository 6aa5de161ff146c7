// integration/harness/sdk_proxy.go explains the faults.
import { deepEqual, rejects } from "node:assert/strict";
import { env } from "node:process";
import { type Handler, OutcomeUnknown } from "edri";
import { control, range, take, test } from "./harness.js";

for (const plan of ["lose,lose", "drop", "502", "expire", "lose,deny"]) {
  test(`a retried write takes effect once: ${plan}`, async (t) => {
    const revision = await (await t.faulty("Commit", plan)).put(t.name, 1, { expected: 0 });
    deepEqual((await t.client.get(t.name))?.revision, revision);
  });
}

for (const plan of ["lose,deny,deny", "502,deny,deny", "lose,expire"]) {
  test(`an unknown outcome is no failure: ${plan}`, async (t) => {
    const client = await t.faulty("Commit", plan);
    await rejects(client.put(t.name, 1), OutcomeUnknown);
    deepEqual((await client.get(t.name))?.value, 1);
    await client.put(t.name, 2);
    deepEqual((await client.get(t.name))?.value, 2);
  });
}

test("a timeout is an unknown outcome", async (t) => {
  await rejects((await t.faulty("Commit", "outage", 500)).put(t.name, 1), OutcomeUnknown);
});

test("a failure is certain after a lost answer", async (t) => {
  await rejects((await t.faulty("Commit", "lose")).put(t.name, 1, { expected: 1 }), { code: "revision_conflict" });
  await rejects((await t.faulty("Commit", "drop,deny")).put(t.name, 1), { code: "unauthenticated" });
  deepEqual(await t.client.get(t.name), undefined);
});

test("a silent node is left", async (t) => {
  deepEqual(await (await t.faulty("Get", "hang", 4000, env.EDRI_URL?.split(","))).get(t.name), undefined);
});

test("a call that gives up has the reason of each node", async (t) => {
  const client = await t.faulty("Get", "outage", 2000, [`http://${env.EDRI_TEST_PROXY}/second`]);
  await rejects(client.get(t.name), /:\d+\/?: .*; .*\/second: /);
});

test("a broken read resumes", async (t) => {
  await t.client.commit(range(20).map(() => ({ op: "append", stream: t.name, event: t.event("x".repeat(50_000)) })));
  const client = await t.faulty("events", "cut-event,cut-cursor,cut-event");
  deepEqual(
    (await take(client.read({ stream: t.name, limit: 19 }))).map((e) => e.revision - 1),
    range(19),
  );
});

test("follow outlasts an answer that ends", async (t) => {
  await t.client.append(t.name, t.event());
  deepEqual((await take((await t.faulty("events", "empty,cut-cursor")).follow({ stream: t.name }), 1)).length, 1);
});

test("a frozen leader is left, and nothing is doubled", async (t) => {
  const servers = (await control("/servers")).split(",");
  await t.consume(() => [{ op: "respond", data: 1 }], t.connect({ servers: servers.slice(1) }));
  const [client, hour] = [t.connect({ servers }), 3_600_000];
  await client.put(t.name, "leaves a session and a connection");
  t.cleanups.push(() => control("/thaw"));
  await control("/freeze-leader");
  // By its own timeout, this call would wait for the frozen node for an hour.
  await Promise.all([
    client.call(t.event(), { timeoutMs: hour }),
    client.append(t.out, { type: "once" }, { expected: 0 }),
  ]);
  await control("/thaw");
  deepEqual((await take(t.client.read({ types: [t.name] }))).length, 1);
});

test("the leader is killed", async (t) => {
  const client = t.connect({ servers: await control("/servers") });
  const handle: Handler = async ({ event }) => {
    if (event.data === 10) await control("/kill-leader");
    return [t.done(event.data)];
  };
  await t.consume(handle, client, { ackWaitMs: 2000, concurrency: 4 });
  const following = take(client.follow({ stream: t.out }), 60);
  for (const i of range(60)) await client.append(t.name, t.event(i), { expected: i });
  const followed = await following;
  deepEqual(new Set(followed.map((e) => e.data)), new Set(range(60)));
  deepEqual(await take(client.read({ stream: t.out })), followed);
});
