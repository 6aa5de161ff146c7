// Values arrive as they were sent, or are refused. It needs the program edri, on the PATH or in EDRI_BINARY.
import { deepEqual, match, rejects } from "node:assert/strict";
import { after, test } from "node:test";
import { type Context, eventType, type Recorded, step, workflow } from "edri";
import { testCluster } from "edri/testing";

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
  result: () => dated,
};
const sends = workflow("sends", 1, async (ctx, name: string) => senders[name](ctx));

const cluster = await testCluster({ workflows: [gets, other, parses, sends], steps: [give, take] });
after(() => cluster.close());
const { client } = cluster;
const outcome = ({ id }: { id: string }) => cluster.result(id).then(String, (error: Error) => error.message);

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
