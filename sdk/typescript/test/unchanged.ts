// Values arrive as they were sent, or are refused. It needs the program edri, on the PATH or in EDRI_BINARY.
import { deepEqual, match, rejects } from "node:assert/strict";
import { after, test } from "node:test";
import { type Attempt, type Context, eventType, handler, Problem, type Recorded, type Step, step, workflow } from "edri";
import { testCluster } from "edri/testing";
import { clusterWithRules, olderRules } from "./rules.js";

class Money {
  readonly #cents = 70;
  get cents() {
    return this.#cents;
  }
}

class Row {
  id = 7;
}

const dated = { lines: [{ at: new Date(0) }] };
const results: Record<string, unknown> = { dated, money: [new Money()], big: 7n, row: [new Row(), 2n ** 70n, ""] };
const give = step("give", (name: string) => results[name]);
const take = step("take", (value: unknown) => value);
const gets = workflow("gets", 1, (ctx, name: string) => ctx.run(give, name));
const other = workflow("other", 1, async (_, value: unknown) => value);
const dates = { "~standard": { validate: (text: unknown) => ({ value: new Date(text as string) }) } };
const parses = workflow("parses", 1, { input: dates }, async (_, at) => at.getTime());

const senders: Record<string, (ctx: Context) => unknown> = {
  step: (ctx) => ctx.run(take, dated),
  compensation: (ctx) => ctx.compensate(take, dated),
  child: (ctx) => ctx.child(other, dated),
  spawn: (ctx) => ctx.spawn(other, dated),
  continue: (ctx) => ctx.continueAsNew(dated),
  signal: (ctx) => ctx.signalRun("r", "s", dated),
  first: (ctx) => ctx.spawn("other", 1, { firstSignal: { name: "s", input: dated } }),
  result: () => dated,
};
const sends = workflow("sends", 1, async (ctx, name: string) => senders[name](ctx));

const pay = step("pay", (_: undefined, { effectId }) => [effectId, new Money()]);
const pays = workflow("pays", 1, (ctx) => ctx.run(pay));

const Never = eventType("never", { "~standard": { validate: async () => ({ issues: [{ message: "is wrong" }] }) } });
const measured = { op: "append", stream: "s", event: { type: "measured", data: NaN } } as const;
const refused: Record<string, (attempt: Attempt) => unknown> = {
  event: (attempt) => attempt.commit(measured),
  schema: (attempt) => attempt.commit({ ...measured, event: Never(1) }),
  start: (attempt) => attempt.commit({ op: "start", workflow: other, input: new Money() }),
  noEffect: (attempt) => attempt.commit({} as never),
  heartbeat: (attempt) => attempt.heartbeat(new Map()),
  call: (attempt) => attempt.client.signal("r", "s", dated),
};
const mail = step("mail", async (name: string, attempt) => {
  if (attempt.number === 1) await refused[name](attempt);
  return attempt.number;
});
const mailThrice = step("mailThrice", { retry: { attempts: 3 } }, mail.run);
const mails = workflow("mails", 1, (ctx, name: string) => ctx.run(mail, name));
const mailsThrice = workflow("mailsThrice", 1, (ctx, name: string) => ctx.run(mailThrice, name));
const lowered = workflow("lowered", 1, (ctx) => ctx.run(mail, "event", { retry: { attempts: 3 } }));
let handled = 0;
const mailer = handler("mailer", { maxDeliver: 2, deadLetterStream: "dead" }).on(eventType("asked"), () => {
  handled++;
  return [measured];
});

const cluster = await testCluster({
  workflows: [gets, lowered, mails, mailsThrice, other, parses, pays, sends],
  steps: [give, mail, mailThrice, pay, take],
  handlers: [mailer],
  warn() {},
});
after(() => cluster.close());
const { client } = cluster;
const outcome = ({ id }: { id: string }) => cluster.result(id).then(String, (error: Error) => error.message);

test("in an older run, a Date and an object with private fields arrive in their JSON form, with one warning", async () => {
  const said: string[] = [];
  const older = await clusterWithRules(olderRules, { workflows: [gets], steps: [give], warn: (line) => void said.push(line) });
  try {
    const get = async (name: string) => older.result(await older.client.start(gets, name));
    for (let i = 0; i < 2; i++) deepEqual(await get("dated"), { lines: [{ at: "1970-01-01T00:00:00.000Z" }] });
    deepEqual(said.filter((text) => text.includes("step give: /lines/0/at: a Date")).length, 1);
    deepEqual(await get("money"), [{}]);
    match(said.join("\n"), /step give: \/0: a Money would arrive as {}, without its private fields/);
  } finally {
    await older.close();
  }
});

test("a refusal in a step is not retried", async () => {
  for (const name of Object.keys(refused)) match(await outcome(await client.start(mails, name)), /paused.*step mail/s);
  await rejects(cluster.result(await client.start(mailsThrice, "event")), { type: "edri.invalid" });
});

test("a refusal fails a step whose call limits its attempts", async () => {
  await rejects(cluster.result(await client.start(lowered)), { type: "edri.invalid" });
});

test("a Problem converts its fields", async () => {
  const { status, title, detail } = new Problem("404" as never, 4711 as never, [1] as never);
  deepEqual([status, title, detail], [404, "4711", "[1]"]);
});

test("a refusal in a handler is not retried", async () => {
  await client.append("asks", { type: "asked" });
  while ((await client.read({ stream: "dead" }).next()).done) await cluster.advance("1s");
  deepEqual(handled, 1);
});

test("a result whose data would be lost fails its step, or pauses the run if the step may have had effects", async () => {
  await rejects(cluster.result(await client.start(gets, "money")), { type: "edri.invalid" });
  match(await outcome(await client.start(pays)), /paused.*step pay: \/1: a Money/s);
});

test("a client refuses a Date in signals, queries and updates", async () => {
  for (const call of ["signal", "query", "update"] as const) await rejects(client[call]("r", "s", dated), /a Date/);
  await rejects(client.start(other, 1, { signal: { name: "s", input: dated } }), /a Date/);
});

test("a step fails if its result would change", async () => {
  match(await outcome(await client.start(gets, "dated")), /step give: \/lines\/0\/at: a Date .* toISOString/);
  match(await outcome(await client.start(gets, "money")), /\/0: a Money would arrive without its methods/);
  match(await outcome(await client.start(gets, "big")), /bigint would arrive as a number/);
  deepEqual(await cluster.result(await client.start(gets, "row")), [{ id: 7 }, 2n ** 70n, ""]);
});

test("code that sends such a value is paused", async () => {
  for (const name of Object.keys(senders)) {
    match(await outcome(await client.start(sends, name)), /paused.*\/lines\/0\/at: a Date/s);
  }
});

test("a start needs a schema that restores a Date", async () => {
  await rejects(client.start(other, dated), TypeError);
  deepEqual(await cluster.result(await client.start(parses, new Date(7))), 7);
});

// The compiler checks that an event without a schema has the type in which it arrives.
const Placed = eventType<typeof dated>("placed");
export const placedAt = async (event: Recorded): Promise<string> => (await Placed.parse(event)).data.lines[0].at;

// So have results and signals. Types that do not change stay as they are, also in generic code.
type Dated = typeof dated;
type Tree = string | null | Tree[] | { [key: string]: Tree };
export async function types<T>(ctx: Context, load: Step<Dated, Dated>, any: Step<void, T>, tree: Step<Tree, Tree>) {
  const loaded = await ctx.run(load, dated);
  const texts: { lines: { at: string }[] }[] = [
    await ctx.run(load, loaded),
    await ctx.receive<Dated>("s"),
    await ctx.child<Dated>("w"),
    await client.wait<Dated>("r"),
    await client.query<Dated>("r", "q"),
  ];
  const parsed: Date = await ctx.receive("s", { schema: dates });
  const inferred: Row = await ctx.receive("s");
  const same: T[] = [await ctx.run(any), await ctx.receive<T>("s"), await client.wait<T>("r")];
  const grown: Tree = await ctx.run(tree, [{ a: null }]);
  return [texts, parsed, inferred, same, grown];
}
