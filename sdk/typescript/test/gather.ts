// Gathered commits share requests. integration/harness/sdk_proxy.go explains the faults.
import { deepEqual } from "node:assert/strict";
import { type Client, type Op, OutcomeUnknown } from "edri";
import { type Case, control, range, take, test } from "./harness.js";

function keyed(t: Case, client: Client, i: number, expected?: number) {
  return client.append(t.name, t.event(i), { idempotencyKey: `${t.name}/${i}`, ...(expected !== undefined && { expected }) });
}

/** Starts transactions, keyed writes and plain writes. A transaction fails if it is executed twice. */
function mixed(t: Case, client: Client, count: number, refused = -1) {
  return range(count).map((i) => {
    const event = i === refused ? { type: "" } : t.event(i);
    const key = `${t.name}/${i}`;
    if (i % 3) return client.append(t.name, event, i % 3 === 1 ? { idempotencyKey: key } : {});
    return client.commit([
      { op: "append", stream: t.name, event },
      { op: "put", key, value: i, expected: 0 },
    ]);
  });
}

async function kinds(writes: Promise<unknown>[]): Promise<string[]> {
  return (await Promise.allSettled(writes)).map((outcome) => {
    if (outcome.status === "fulfilled") return "ok";
    return outcome.reason instanceof OutcomeUnknown ? "unknown" : outcome.reason.code;
  });
}

const stored = (t: Case) => take(t.client.read({ stream: t.name }));
const data = async (t: Case) => (await stored(t)).map((e) => e.data);

async function check(t: Case, writes: ReturnType<typeof mixed>, refused = -1) {
  const all = range(writes.length);
  deepEqual(await kinds(writes), all.map((i) => (i === refused ? "invalid" : "ok")));
  deepEqual(await data(t), all.filter((i) => i !== refused));
  for (const event of await stored(t)) {
    const done = await writes[event.data as number];
    if (typeof done === "object") deepEqual([done.position, done.duplicate], [event.position, false]);
  }
}

const counted = (t: Case) => t.faulty("", Array(500).fill("pass").join());
const requests = async () => 500 - (await control("/faults")).split(",").length;

test("gathered keyed writes share requests", async (t) => {
  const client = await counted(t);
  const done = await Promise.all(range(400).map((i) => keyed(t, client, i)));
  deepEqual(await requests(), 8);
  deepEqual(done.map(({ revision }) => revision - 1), range(400));
});

test("gathered mixed writes share requests, also after a refusal", async (t) => {
  await check(t, mixed(t, await counted(t), 200, 41), 41);
  deepEqual(await requests(), 8);
});

test("each gathered write has its own outcome", async (t) => {
  const { client, name } = t;
  const writes = [
    keyed(t, client, 0),
    keyed(t, client, 1),
    client.commit([
      { op: "append", stream: name, event: t.event(2) },
      { op: "put", key: name, value: 1, expected: 7 },
    ]),
    keyed(t, client, 1),
    client.append(name, t.event(3), { expected: 7 }),
    keyed(t, client, 4, 2),
  ] as const;
  deepEqual(await kinds([...writes]), ["ok", "ok", "check_failed", "ok", "revision_conflict", "ok"]);
  const { duplicate, position } = await writes[3];
  deepEqual([duplicate, position], [true, (await writes[1]).position]);
  deepEqual(await data(t), [0, 1, 4]);
});

for (const plan of ["lose,502", "drop", "expire", "unsure", "deny", "lose,deny", "drop,deny"]) {
  for (const refused of [-1, 5]) {
    test(`faults change no outcome of gathered writes: ${plan}${refused < 0 ? "" : ", with a refusal"}`, async (t) => {
      await check(t, mixed(t, await t.faulty("CommitMany", plan), 12, refused), refused);
    });
  }
}

test("an unknown outcome reaches only the gathered writes that were sent", async (t) => {
  const client = await t.faulty("", "pass,lose,deny,deny,deny");
  const want = ["ok", ...Array(64).fill("unknown"), ...Array(5).fill("unavailable")];
  deepEqual(await kinds(range(70).map((i) => keyed(t, client, i))), want);
  await keyed(t, client, 65);
  deepEqual(await data(t), range(66));
});

test("a node's doubt about gathered writes is no failure", async (t) => {
  const client = await t.faulty("", "pass,unsure,deny,deny");
  deepEqual(await kinds(range(4).map((i) => keyed(t, client, i))), ["ok", "ok", "unknown", "unknown"]);
});

test("the order of gathered writes outlasts a failover", async (t) => {
  const client = t.connect({ servers: await control("/servers") });
  await client.put(t.name, "leaves a session and a connection");
  t.cleanups.push(() => control("/thaw"));
  const writes = mixed(t, client, 2000);
  await writes[10];
  await control("/freeze-leader");
  await Promise.allSettled(writes);
  await control("/thaw");
  await check(t, writes);
});

test("a gathered commit with a revision from before a restore is refused", async (t) => {
  const [servers, token] = (await control("/restore")).trim().split(/\s+/);
  const client = t.connect({ servers, token });
  const expected = await client.put("lock", "mine");
  await control("/restore");
  deepEqual(await t.connect({ servers, token }).put("lock", "theirs"), expected);
  await client.get("another");
  const stale: Op = { op: "delete", key: "lock", expected };
  const commits = range(5).map((i) => client.commit(i === 3 ? [t.done(i), stale] : [t.done(i)]));
  deepEqual(await kinds(commits), ["ok", "ok", "ok", "epoch_changed", "ok"]);
});
