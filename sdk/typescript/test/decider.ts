// Aggregates as streams of events, with the accounts of examples/bank.ts.
import { deepEqual, rejects, throws } from "node:assert/strict";
import { spawn } from "node:child_process";
import { env } from "node:process";
import { type Client, decider, type DeciderOptions, eventType, handler, type Op, OutcomeUnknown, step, work, workflow, type Write } from "edri";
import { type Account, accounts, type Change, type Withdraw } from "../examples/bank.js";
import { type Case, control, range, test } from "./harness.js";

const bucket = "accounts-1";
const deposited = (cents: number): Change => ({ type: "account.deposited.v2", data: { cents } });
const withdraw = (cents: number): Withdraw => ({ type: "Withdraw", cents });

/** Returns a decider that counts events, unless the options say otherwise. */
function counter(options: Partial<DeciderOptions<unknown, Withdraw, Change>>) {
  return decider({ events: ["account.deposited.v2"], initial: () => 0, evolve: (n) => Number(n) + 1, decide: () => [], ...options });
}

/** Opens an account with 100 cents. */
async function open(t: Case) {
  const client = t.connect();
  await client.append(t.name, deposited(100));
  return {
    client,
    take: (cents: number, id?: string) => accounts.execute(client, t.name, withdraw(cents), id ? { id } : {}),
    async has(balance: number, revision: number) {
      const account = await accounts.load(client, t.name);
      deepEqual([account.state, account.revision], [{ balance }, revision]);
    },
    snapshot: async () => (await client.get<{ ids: unknown[] }>(t.name, { bucket }))?.value,
  };
}

function fill(client: Client, stream: string, count: number, cents = 1) {
  return client.commit(range(count).map((i) => ({ op: "append", stream, event: { ...deposited(cents), attributes: { commandid: `fill-${i}` } } })));
}

export async function purge(stream: string, before: number) {
  const args = ["streams", "purge", stream, "--before", String(before)];
  const options = { stdio: ["ignore", "ignore", "inherit"], env: { ...env, EDRI_TLS: env.EDRI_TEST_ADMIN, EDRI_TOKEN_FILE: "" } };
  await new Promise<void>((resolve) => spawn(env.EDRI_TEST_CLI ?? "", args, options).on("close", resolve));
}

export function serve(t: Case, program: Omit<Parameters<typeof work>[0], "client">) {
  const stop = new AbortController();
  return new Promise<void>((onReady) => {
    const working = work({ client: t.client, ...program, signal: stop.signal, onReady });
    t.cleanups.push(
      () => working,
      () => stop.abort(),
    );
  });
}

test("a scenario of a decider needs no node", async () => {
  const account = accounts.given({ type: "account.deposited.v2", data: { cents: 5000 } });
  const events = await account.when({ type: "Withdraw", cents: 2000 });
  deepEqual(events, [{ type: "account.withdrawn", data: { cents: 2000 } }]);
  await rejects(account.when(withdraw(5001)), RangeError);
});

test("a scenario finds what could not be stored", async () => {
  await rejects(counter({ events: [] }).given(deposited(1)).when(withdraw(0)), /unknown type/);
  await rejects(counter({ evolve: () => new Date(), snapshots: bucket }).given(deposited(1)).when(withdraw(0)), /snapshot/);
  await rejects(counter({ decide: (async () => []) as never }).given().when(withdraw(1)), /return an array/);
  const flat = { type: "account.deposited.v2", cents: 1 } as never;
  await rejects(counter({ decide: () => [flat] }).given().when(withdraw(1)), /cents .* would not be stored/);
  const refusing = eventType("account.deposited.v2", { "~standard": { validate: () => ({ issues: [{ message: "too much" }] }) } });
  await rejects(counter({ events: [refusing] }).given(deposited(1)).when(withdraw(0)), /too much/);
  throws(() => counter({ events: [refusing, "account.deposited.v2"] }), /same type/);
});

test("concurrent withdrawals take only the money that is there", async (t) => {
  const { client, has } = await open(t);
  const calls = range(8).map(() => accounts.execute(client, t.name, withdraw(30)).then(() => "paid", String));
  const refusal = "RangeError: the account has only 10 cents";
  deepEqual((await Promise.all(calls)).sort(), [...range(5).map(() => refusal), "paid", "paid", "paid"]);
  await has(10, 4);
});

test("a command with an id takes effect once", async (t) => {
  const { client, take, has } = await open(t);
  await client.append("account/17", deposited(5000));
  const account = await accounts.execute(client, "account/17", { type: "Withdraw", cents: 2000 }, { id: "withdrawal-1" });
  deepEqual([account.state, account.revision, account.duplicate], [{ balance: 3000 }, 2, false]);
  const first = await take(60, "a");
  deepEqual(await take(60, "a"), { ...first, duplicate: true });
  await rejects(take(6, "a"), { code: "id_conflict" });
  const idle = counter({ events: ["account.deposited.v2", "account.withdrawn"] });
  deepEqual((await idle.execute(client, t.name, withdraw(1), { id: "b" })).duplicate, false);
  await take(1, "b");
  await has(39, 3);
});

test("the repeat of a command after an unknown outcome has no effect", async (t) => {
  const { take, has } = await open(t);
  const client = await t.faulty("/Commit", "lose,outage", 3000);
  await rejects(accounts.execute(client, t.name, withdraw(60), { id: "a" }), OutcomeUnknown);
  deepEqual((await take(60, "a")).duplicate, true);
  await has(40, 2);
});

test("the repeat of a command loses against a commit that was on its way", async (t) => {
  const { client, take, has } = await open(t);
  const sent: Op[] = [];
  await accounts.prepare(client, sent, t.name, withdraw(10), { id: "a" });
  const commit = client.commit.bind(client);
  client.commit = (ops) => commit(sent).then(() => commit(ops));
  deepEqual((await take(10, "a")).duplicate, true);
  await has(90, 2);
});

test("unknown and deleted events stop a load", async (t) => {
  const { client, take } = await open(t);
  await client.append(t.out, { type: "account.frozen" });
  await rejects(accounts.load(client, t.out), { code: "invalid" });
  await take(1);
  for (const before of [2, 3]) {
    await purge(t.name, before);
    await rejects(take(0), { code: "compacted" });
  }
});

test("a snapshot has the state and the recent ids", async (t) => {
  const { client, take, has, snapshot } = await open(t);
  await take(1, "a");
  await fill(client, t.name, 100);
  await take(1);
  await purge(t.name, 103);
  deepEqual((await take(1, "a")).duplicate, true);
  await client.put(t.name, { ...(await snapshot()), position: 1 }, { bucket }); // as if retention had passed it
  await has(198, 103);
});

test("an id that has left the snapshot is never executed again", async (t) => {
  const { client, take, has, snapshot } = await open(t);
  const old = 'an "old" \\ id';
  await take(1, old);
  await fill(client, t.name, 1000);
  await take(1);
  deepEqual((await snapshot())?.ids.length, 1000);
  deepEqual([(await take(1, old)).duplicate, (await take(1, "new")).duplicate], [true, false]);
  await purge(t.name, 3);
  await rejects(take(1, old), { code: "compacted" });
  await has(1097, 1004);
});

test("a snapshot that does not fit is ignored", async (t) => {
  const { client, take, has, snapshot } = await open(t);
  await fill(client, t.name, 100);
  await take(1);
  const wrong = { ...(await snapshot()), state: { balance: 8 } };
  await client.put(t.name, wrong, { bucket });
  await has(7, 102);
  for (const other of [{ ...wrong, shape: "" }, { ...wrong, revision: 102 }, null]) {
    await client.put(t.name, other, { bucket });
    await has(199, 102);
  }
});

test("a new history is never added to an old snapshot", async (t) => {
  const restore = async (cents: number) => {
    const [servers, token] = (await control("/restore")).split(/\s+/);
    const client = t.connect({ servers, token, timeoutMs: 300_000 });
    await client.createBucket(bucket);
    await fill(client, t.name, 100, cents);
    await accounts.execute(client, t.name, withdraw(1));
    return client;
  };
  const client = await restore(9);
  const get = client.get.bind(client);
  client.get = async <T>(...args: Parameters<Client["get"]>) => {
    client.get = get;
    const snapshot = await get<T>(...args);
    await restore(1);
    return snapshot;
  };
  deepEqual((await accounts.execute(client, t.name, withdraw(9))).state satisfies Account, { balance: 90 });
});

test("a command sees the events that are in the effects", async (t) => {
  const { client, has } = await open(t);
  await fill(client, t.name, 100);
  const effects: Op[] = [t.out, t.name].map((stream) => ({ op: "append", stream, event: deposited(5) }));
  const prepare = (cents: number, id?: string) => accounts.prepare(client, effects, t.name, withdraw(cents), id ? { id } : {});
  const outcomes = await Promise.all([prepare(60, "a"), prepare(60, "a"), prepare(100)]);
  deepEqual(outcomes.map((each) => each.duplicate), [false, true, false]);
  await rejects(prepare(46), /only 45/);
  await client.commit(effects);
  await has(45, 104);
  deepEqual((await prepare(1)).state, { balance: 44 }); // only the commit fails
  await rejects(client.commit(effects), { code: "check_failed" });
});

test("a handler commits a decider's events with the acknowledgement", async (t) => {
  const { client, has } = await open(t);
  const cardPaid = eventType<{ account: string; cents: number }>("card.paid");
  const cards = handler("cards", { orderingKey: "stream", concurrency: 8 }).on(cardPaid, async ({ account, cents }) => {
    const effects: Write[] = [];
    await accounts.prepare(client, effects, account, { type: "Withdraw", cents });
    return effects;
  });
  await serve(t, { handlers: [cards] });
  await client.commit(range(5).map(() => ({ op: "append", stream: t.out, event: cardPaid({ account: t.name, cents: 10 }) })));
  await client.waitHandled("cards");
  await has(50, 6);
});

test("a conflict between two commands uses up no attempt of a handler or a step", async (t) => {
  const { client, has } = await open(t);
  const attempts: number[] = [];
  const effects = async (attempt: number) => {
    const writes: Write[] = [];
    await accounts.prepare(client, writes, t.name, withdraw(10));
    if (attempts.push(attempt) % 2) await client.append(t.name, deposited(1));
    await accounts.prepare(client, writes, t.name, withdraw(20));
    return writes;
  };
  await t.consume(({ attempt }) => effects(attempt));
  await client.waitHandled(t.name, (await client.append(t.out, t.event())).position);
  await has(71, 4);
  const pay = step("pay", { retry: { initial: 10 } }, async (_: undefined, attempt) => {
    attempt.commit(...(await effects(attempt.number)));
  });
  const order = workflow(t.name, 1, (ctx) => ctx.run(pay, undefined));
  await serve(t, { workflows: [order], steps: [pay] });
  await client.wait(await client.start(order, undefined));
  await has(42, 7);
  deepEqual(attempts, [1, 1, 1, 1]);
});
