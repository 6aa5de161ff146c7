// Deciders with mutable code, with changed code, and with many writers.
import { deepEqual, match, rejects } from "node:assert/strict";
import { spawn } from "node:child_process";
import { rmSync, writeFileSync } from "node:fs";
import { type CommandOptions, decider, type DeciderOptions, type Delivery, eventType, handler, step, workflow, type Write } from "edri";
import { accounts } from "../examples/bank.js";
import { purge, serve } from "./decider.js";
import { type Case, range, take, test } from "./harness.js";

type Add = { type: "Add"; numbers: number[] };
type Added = { type: "added"; data: unknown };
type Cart = { items: unknown[] };

const bills = 50;
const add = (...numbers: number[]): Add => ({ type: "Add", numbers });
const added = (data: unknown): Added => ({ type: "added", data });
const addAll = (_: unknown, { numbers }: Add) => numbers.map(added);
const ones = (count: number) => add(...range(count).map(() => 1));

function push(cart: Cart, { data }: Added): Cart {
  cart.items.push(data);
  return cart;
}

function carts(options: Partial<DeciderOptions<Cart, Add, Added>> = {}) {
  return decider<Cart, Add, Added>({ events: ["added"], initial: () => ({ items: [] }), evolve: push, decide: addAll, ...options });
}

test("a shared initial state never leaks", async (t) => {
  const empty: Cart = { items: [] };
  const pure = carts({ initial: () => empty, evolve: ({ items }, { data }) => ({ items: [...items, data] }) });
  deepEqual((await pure.execute(t.client, t.out, add(1))).state, { items: [1] });
  const leaking = carts({ initial: () => ({ ...empty }) });
  await rejects(leaking.execute(t.client, t.name, add(1)), /all aggregates share/);
  await rejects(leaking.load(t.client, t.name), /all aggregates share/);
  deepEqual(await take(t.client.read({ stream: t.name })), []);
});

test("a change of the state in decide is discarded", async (t) => {
  class Hidden {
    readonly #items: unknown[] = [];
    get items() {
      return this.#items;
    }
  }
  const decide = (cart: Cart) => [added(cart.items.push("changed"))];
  for (const [i, initial] of [() => ({ items: [] }), () => new Hidden()].entries()) {
    const changing = carts({ initial, decide });
    const stream = `${t.name}/${i}`;
    deepEqual((await changing.execute(t.client, stream, add())).state.items, [1]);
    const effects: Write[] = [];
    await changing.prepare(t.client, effects, stream, add());
    deepEqual((await changing.prepare(t.client, effects, stream, add())).state.items, [1, 2, 3]);
  }
  const shared = new Hidden();
  await rejects(carts({ initial: () => shared }).load(t.client, t.name), /private fields/);
});

test("an event is stored as it was decided, or refused", async (t) => {
  await carts({ decide: (cart) => [added(1), added(cart.items)] }).execute(t.client, t.name, add());
  deepEqual((await take(t.client.read({ stream: t.name }))).map(({ data }) => data), [1, []]);
  const deciding = (data: unknown, events = [eventType("added")]) => carts({ events, decide: () => [added(data)] }).execute(t.client, t.out, add());
  await rejects(deciding({ until: new Date(0) }), /until: a Date would arrive as a string/);
  await rejects(deciding(5n), /bigint would arrive as a number/);
  const dated = eventType("added", { "~standard": { validate: (text: unknown) => ({ value: new Date(String(text)) }) } });
  const anything = eventType("added", { "~standard": { validate: (value: unknown) => ({ value }) } });
  await rejects(deciding({ until: new Date(0) }, [anything as never]), /until: a Date would arrive as a string/);
  deepEqual((await deciding(new Date(0), [dated as never])).state.items, [new Date(0)]);
});

test("the options of a command", async (t) => {
  const execute = (options: CommandOptions) => carts().execute(t.client, t.name, add(1), options);
  await execute({ id: "a", expected: 0, attributes: { clerk: "ann" }, correlation: "order-1" });
  const { attributes } = await t.first(t.name);
  deepEqual([attributes.clerk, attributes.correlationid], ["ann", "order-1"]);
  deepEqual((await execute({ id: "a", expected: 0 })).duplicate, true);
  await rejects(execute({ expected: 0 }), { code: "revision_conflict" });
  await rejects(execute({ attributes: { commandid: "b" } }), { code: "invalid" });
  deepEqual((await execute({ expected: 1 })).revision, 2);
});

test("a restart uses the snapshot unless the code has changed", async (t) => {
  const file = `dist/test/${t.name}.mjs`;
  const [prices, rates] = ["prices", "rates"].map((part) => `${t.name}-${part}.mjs`);
  for (const each of [file, `dist/test/${prices}`, `dist/test/${rates}`]) t.cleanups.push(() => rmSync(each));
  const missingSource = { version: 3, sources: ["missing.ts"], names: [], mappings: range(10).map(() => "AAAA").join(";") };
  const run = (count: number, factor = 1, importedFactor = 1) => {
    writeFileSync(`dist/test/${prices}`, `export * from "./${rates}";`);
    writeFileSync(`dist/test/${rates}`, `import "./${prices}"; export const rate = ${importedFactor};`);
    writeFileSync(
      file,
      `import { Client, decider } from "edri";
      import { rate } from "./${prices}";
      let read = 0;
      const amount = (n) => n * ${factor} * rate;
      const decide = (_, { length }) => Array.from({ length }, () => ({ type: "added", data: 1 }));
      const sums = decider({ events: ["added"], initial: () => 0, evolve: (sum, { data }) => (read++, sum + amount(data)), decide, snapshots: "${t.name}" });
      const client = new Client();
      const { state } = await sums.execute(client, "${t.name}", { type: "Add", length: Number(process.argv[2]) });
      console.log(state + " " + read);
      await client.close();
      //# sourceMappingURL=data:application/json;base64,${btoa(JSON.stringify(missingSource))}`,
    );
    let out = "";
    const child = spawn("node", ["--enable-source-maps", file, String(count)], { stdio: ["ignore", "pipe", "inherit"] });
    child.stdout.on("data", (bytes) => (out += String(bytes)));
    return new Promise<string>((resolve) => child.on("close", () => resolve(out.trim())));
  };
  await run(250);
  deepEqual([await run(1), await run(0)], ["251 251", "251 1"]);
  deepEqual([await run(0, 2), await run(0), await run(0, 2)], ["502 251", "251 1", "502 1"]); // as in a rolling deploy
  deepEqual([await run(0, 2, 3), await run(0, 2, 3)], ["1506 251", "1506 1"]);
});

test("a snapshot of other code is used only if its events are gone", async (t) => {
  const bucket = t.name;
  const counted = carts({ snapshots: bucket });
  for (const count of [100, 1]) await counted.execute(t.client, t.name, ones(count));
  const stored = async () => (await t.client.get<Record<string, unknown>>(t.name, { bucket }))?.value;
  const { shape, revision, position, ids, olderIds } = (await stored()) ?? {};
  const old = { shape, revision, position, ids, olderIds, state: { items: [7] } }; // as in 0.7.0
  await t.client.put(t.name, old, { bucket });
  deepEqual((await counted.load(t.client, t.name)).state.items.length, 101);
  await purge(t.name, 50);
  await t.client.put(t.name, old, { bucket });
  deepEqual((await counted.execute(t.client, t.name, add(2))).state.items, [7, 1, 2]);
  await rejects(carts({ snapshots: bucket, initial: () => ({ items: [0] }) }).execute(t.client, t.name, add(1)), { code: "compacted" });
  deepEqual(await stored(), old);
});

test("a correction begins at the snapshot that stands for deleted events", async (t) => {
  const evolves: ((sum: number) => number)[] = [(sum) => sum + 1, (sum) => sum + 2, (sum) => 1 + sum];
  const execute = (version: number, count: number) =>
    decider({ events: ["added"], initial: () => 0, evolve: evolves[version], decide: addAll, snapshots: t.name }).execute(t.client, t.name, ones(count));
  for (const count of [100, 1]) await execute(0, count);
  await purge(t.name, 101);
  for (const count of [600, 600, 1]) await execute(1, count);
  deepEqual((await execute(2, 0)).state, 1302);
});

test("a snapshot that cannot be stored never blocks a command", async (t) => {
  const warnings: string[] = [];
  const client = t.connect({ warn: (message) => void warnings.push(message) });
  await client.createBucket(t.name, { maxValueBytes: 10 });
  await carts().execute(client, t.name, ones(100));
  for (const each of [carts({ snapshots: t.name }), carts({ snapshots: t.name, evolve: () => ({ items: [new Map()] }) })]) {
    const effects: Write[] = [];
    await each.prepare(client, effects, t.name, add(1));
    await client.commit(effects);
    await each.execute(client, t.name, add(1));
  }
  deepEqual((await carts().load(client, t.name)).revision, 104);
  deepEqual(warnings.filter((each) => each.includes("snapshot-skipped")).length, 2);
});

/** A ledger has each tally in its list, and the newest of each kind also in its index. */
type Ledger = { all: Record<string, number>[]; index: Record<string, Record<string, number>> };

function addUp(ledger: Ledger, n: number, field: string): Ledger {
  if (!ledger.index[n % 3] || n > 90) ledger.all.push((ledger.index[n % 3] = { [field]: 0 }));
  ledger.index[n % 3][field] += n;
  return ledger;
}

const releases: ((ledger: Ledger, event: Added) => Ledger)[] = [
  (ledger, { data }) => addUp(ledger, Number(data), "qty"),
  (ledger, { data }) => addUp(ledger, Number(data), "quantity"),
  (ledger, { data }) => addUp(ledger, 99 - Number(data), "qty"),
  (ledger, { data }) => ({ ...ledger, all: [...ledger.all, { qty: Number(data) }] }),
];

test("each result equals a plain fold", async (t) => {
  const initial = (): Ledger => ({ all: [], index: {} });
  for (const seed of range(5)) {
    let random = seed + 1;
    const draw = (below: number) => (random = (random * 48271) % 2147483647) % below;
    const stream = `${t.name}/${seed}`;
    const stored: Added[] = [];
    let evolve = releases[0];
    for (const turn of range(15)) {
      if (!draw(3)) evolve = releases[draw(releases.length)];
      const changes = !draw(3);
      const decide = (ledger: Ledger, command: Add) => addAll(changes && evolve(ledger, added(1)), command);
      const ledgers = decider({ events: ["added"], initial, evolve, decide, snapshots: draw(4) ? t.name : undefined });
      const command = add(...range(draw(70)).map(() => draw(100)));
      if (!draw(3)) await ledgers.prepare(t.client, [], stream, command); // as an attempt that then fails
      stored.push(...command.numbers.map(added));
      deepEqual((await ledgers.execute(t.client, stream, command)).state, stored.reduce(evolve, initial()), `seed ${seed}, turn ${turn}`);
    }
  }
});

/** Opens an account with a cent for each bill. */
async function openBank(t: Case) {
  const deposit = (cents: number) => t.client.append(t.name, { type: "account.deposited.v2", data: { cents } });
  await deposit(bills);
  const calls: string[] = [];
  let allDecided = () => {};
  const decided = new Promise<void>((resolve) => (allDecided = resolve));
  const withdraw = async () => {
    const effects: Write[] = [];
    await accounts.prepare(t.client, effects, t.name, { type: "Withdraw", cents: 1 });
    return effects;
  };
  return {
    /** No first call returns before all have decided, so all but one conflict. */
    async book(effectId: string, attempt: number) {
      const effects = await withdraw();
      if (calls.push(`${effectId} ${attempt}`) === bills) allDecided();
      await decided;
      return effects;
    },
    lose: () => withdraw().finally(() => deposit(1)),
    pay: (count: number) => t.client.commit(range(count).map(() => ({ op: "append", stream: t.out, event: t.event([]) }))),
    async hasAllBills() {
      const { state, revision } = await accounts.load(t.client, t.name);
      deepEqual([state.balance, revision, new Set(calls).size, calls.every((call) => call.endsWith(" 1"))], [0, bills + 1, bills, true]);
    },
  };
}

test("simultaneous bills use up no attempt of a step", async (t) => {
  const bank = await openBank(t);
  const book = step("book", { retry: { attempts: 2 } }, async (_: undefined, attempt) => {
    attempt.commit(...(await bank.book(attempt.effectId, attempt.number)));
  });
  const bill = workflow(t.name, 1, (ctx) => ctx.run(book, undefined));
  await serve(t, { workflows: [bill], steps: [book], concurrency: bills });
  await Promise.all(range(bills).map(async () => t.client.wait(await t.client.start(bill, undefined))));
  await bank.hasAllBills();
});

test("simultaneous bills use up no attempt of a handler", async (t) => {
  const bank = await openBank(t);
  const cards = handler(t.name, { concurrency: bills, timeout: "2m" }).on(eventType(t.name), (_, { effectId, attempt }) => bank.book(effectId, attempt));
  await serve(t, { handlers: [cards] });
  await bank.pay(bills);
  await t.client.waitHandled(t.name);
  await bank.hasAllBills();
});

test("simultaneous bills use up no attempt of a consumer", async (t) => {
  const bank = await openBank(t);
  const book = ({ event, effectId, attempt }: Delivery<string[]>) => {
    deepEqual(event.data.push("changed"), 1);
    return bank.book(effectId, attempt);
  };
  await t.consume(book, t.client, { concurrency: bills, timeoutMs: 120_000 });
  await bank.pay(bills);
  await t.client.waitHandled(t.name);
  await bank.hasAllBills();
});

test("a consumer's conflicts end with its timeout", async (t) => {
  const bank = await openBank(t);
  await t.consume(({ attempt }) => (attempt === 1 ? bank.lose() : []), t.client, { timeoutMs: 1000 });
  await bank.pay(1);
  await t.client.waitHandled(t.name);
});

test("an at-most-once step never runs again after a conflict", async (t) => {
  const bank = await openBank(t);
  let calls = 0;
  const book = step("book", { retry: { attempts: 1 } }, async (_: undefined, attempt) => {
    calls++;
    attempt.commit(...(await bank.lose()));
  });
  const bill = workflow(t.name, 1, (ctx) => ctx.run(book, undefined));
  await serve(t, { workflows: [bill], steps: [book] });
  match(await t.client.wait(await t.client.start(bill, undefined)).then(String, String), /revision_conflict/);
  deepEqual(calls, 1);
});
