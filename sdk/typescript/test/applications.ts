// Middleware, large inputs, batches of signals and output, beyond the conformance suite. It needs the program edri.
import { deepEqual, rejects } from "node:assert/strict";
import { after, test } from "node:test";
import { eventType, Failure, handler, type Middleware, type OutputPart, step, workflow } from "edri";
import { testCluster } from "edri/testing";
import { CopyInputs, InputStore } from "../src/host/kept-inputs.js";
import { callInside } from "../src/deliveries/middleware.js";
import { OutputWriter } from "../src/steps/output-writer.js";
import { take } from "./harness.js";
import { count } from "./schemas.js";

const identify = step("identify", (input: object) => Object.keys(input).join());
const large = workflow("large", 1, async (ctx, size: number) => {
  const text = 'é"<\n'.repeat(size / 12);
  const both = await Promise.all([ctx.run(identify, { a: text, b: 1 }), ctx.run(identify, { b: 1, a: text })]);
  await ctx.sleep("1h");
  return both;
});

const checked = workflow("checked", 1, async (ctx) => {
  const batches: unknown[] = [];
  for (let i = 0; i < 3; i++) batches.push(await ctx.receiveBatch("n", { schema: count(), quiet: "1m" }).catch(() => "bad"));
  return batches;
});
const impatient = workflow("impatient", 1, async (ctx) => {
  await ctx.withTimeout("1m", (ctx) => ctx.receiveBatch("n", { quiet: "1h" })).catch(() => {});
  return ctx.receiveBatch("n");
});

const taken: { n: unknown; effectId: string }[] = [];
const note = step("note", (n: unknown, { effectId }) => void taken.push({ n, effectId }));
const takesOne = workflow("takes-one", 1, async (ctx) => {
  await ctx.receive("n").then((n) => ctx.run(note, n));
  await ctx.sleep("1h");
});
const passing = (input: number) => ({ id: "taker", conflict: "use", signal: { name: "n", input }, passSignal: true }) as const;
const Edited = eventType("edited");
const starter = handler("starter").on(Edited, () => [3, 3].map((n) => ({ op: "start", workflow: takesOne, ...passing(n) })));

const speak = step("speak", async (round: number, { number, output, client, runId }) => {
  if (round === 0 && number === 1) {
    output("wrong");
    await take(client.output(runId), 1);
    throw new Failure("cut");
  }
  for (let i = 0; i < 100; i++) output(round * 100 + i);
});
const speaks = workflow("speaks", 1, async (ctx, round: number) => {
  await ctx.run(speak, round);
  if (round === 0) await ctx.continueAsNew(1);
});

const wrapped: string[] = [];
const noteWork: Middleware = ({ name, run, memo, event }, next) => {
  wrapped.push(`${name} ${run ?? event?.type} ${memo}`);
  return next();
};

const cluster = await testCluster({
  workflows: [large, checked, impatient, takesOne, speaks],
  steps: [identify, note, speak],
  handlers: [starter],
  around: [noteWork],
  warn() {},
});
after(() => cluster.close());
const { client } = cluster;

test("large inputs reach their steps as they are, and are freed", async () => {
  const { add } = InputStore.prototype;
  const isKept: (() => boolean)[] = [];
  InputStore.prototype.add = function (json) {
    const ref = add.call(this, json);
    isKept.push(() => this.get(ref) !== undefined);
    return ref;
  };
  for (const size of [120_000, 1_200_000]) deepEqual(await cluster.result(await client.start(large, size)), ["a,b", "b,a"]);
  await cluster.result(await client.start(large, 0)); // its messages follow the host's last release
  deepEqual(new Set(isKept.map((ask) => ask())), new Set([false]));
});

/** Returns the digest that a copy sends for an input with this many bytes. */
function digestSent(bytes: number, isMarked: boolean): { bytes: number } | undefined {
  const copy = { host: { inputs: new InputStore() }, program: {}, adopts: () => isMarked };
  const command = { op: "step", name: "measure", value: "x".repeat(bytes - 2) };
  return JSON.parse(new CopyInputs(copy as never).shrink(1, command, JSON.stringify(command))).digest;
}

test("a run without the mark keeps the host's limit, and no input above 64 MiB is kept", async () => {
  deepEqual(digestSent(1_044_480, false)?.bytes, 1_044_480);
  deepEqual(digestSent(1_044_481, false), undefined);
  deepEqual(digestSent(1_044_481, true)?.bytes, 1_044_481);
  deepEqual(digestSent(67_108_865, true), { bytes: 67_108_865 });
});

test("a wrong signal costs no other signal of its batch", async () => {
  const run = await client.start(checked);
  for (const n of ["1", "2", "x", "3"]) await client.signal(run, "n", { n });
  deepEqual(await cluster.result(run), [[1, 2], "bad", [3]]);
});

test("a canceled batch takes no signal", async () => {
  deepEqual(await cluster.result(await client.start(impatient, undefined, { signal: { name: "n", input: 1 } })), [1]);
});

test("each passed signal gets a run with its own effect ids, inside the middleware", async () => {
  for (const n of [1, 2]) await client.start(takesOne, undefined, { ...passing(n), memo: "acme" });
  await client.append("edits", Edited(null));
  await cluster.advance("5h");
  deepEqual(taken.map(({ n }) => n), [1, 2, 3, 3]);
  deepEqual(new Set(taken.map(({ effectId }) => effectId)).size, 4);
  for (const work of ["note taker acme", "starter edited undefined"]) deepEqual(wrapped.includes(work), true, work);
});

test("passSignal refuses options that could lose the signal", async () => {
  for (const wrong of [{ id: undefined }, { signal: undefined }, { conflict: "fail" }, { reuse: "never" }, { cause: "c" }] as const) {
    await rejects(client.start(takesOne, undefined, { ...passing(1), ...wrong }), { message: /passSignal/ });
  }
});

test("middleware neither hides an error nor replaces a result", async () => {
  const work = { name: "pay" };
  const fail = (message: string) => () => Promise.reject(new Error(message));
  deepEqual(await callInside([(_, next) => next().then(() => 2), (_, next) => void next()], work, () => 1), 1);
  await rejects(callInside([(_, next) => next().catch(() => 2)], work, fail("own")), { message: "own" });
  await rejects(callInside([(_, next) => next().catch(fail("other"))], work, fail("own")), { message: "own" });
  await rejects(callInside([(_, next) => next().then(fail("other"))], work, () => 1), { message: "other" });
  await rejects(callInside([() => {}], work, () => 1), { message: /without calling next/ });
  await rejects(callInside([(_, next) => next().then(next)], work, () => 1), { message: /twice/ });
});

function shown(parts: OutputPart[]): unknown[] {
  const calls = new Map<string, unknown[]>();
  for (const { call, items, replaces } of parts) calls.set(call, replaces ? items : [...(calls.get(call) ?? []), ...items]);
  return [...calls.values()].flat();
}

test("a reader follows output through a retry and continue-as-new, and resumes after any part", async () => {
  const run = await client.start(speaks, 0);
  const reader = client.output(run);
  const first = (await reader.next()).value as OutputPart;
  deepEqual(first.items, ["wrong"]);
  const [rest] = await Promise.all([take(reader), cluster.result(run)]);
  const parts = [first, ...rest];
  deepEqual(shown(parts), [...Array(200).keys()]);
  for (const [i, { position }] of parts.entries()) deepEqual(await take(client.output(run.id, { after: position })), parts.slice(i + 1));
  await rejects(take(client.output(run, { after: `${run.number}/gone/0` })), { code: "compacted" });
});

test("a reset of an ended run keeps the output from before continue-as-new", async () => {
  const run = await client.start(speaks, 0);
  await cluster.result(run);
  await cluster.result(await client.reset(run.id, { step: "speak" }));
  deepEqual(shown(await take(client.output(run.id))), [...Array(200).keys()]);
});

test("a live reader shows all items of a frozen worker that wins, and no foreign items", async () => {
  const run = await client.start(checked);
  const origin = { run: String(run.number), call: "1/1", history: [[1, 1]] };
  const write = (type: string, attempt: string, index: number, ...items: string[]) =>
    client.append(`output/${run.id}`, { type, data: { origin, try: attempt, index, items } });
  await write("output.part", "a", 0, "a1");
  const reader = client.output(run);
  deepEqual((await reader.next()).value?.items, ["a1"]);
  await write("output.part", "b", 0, "b1");
  await write("another.program", "a", 1, "foreign");
  await write("output.part", "a", 1, "a2");
  await write("output.done", "a", 2);
  const parts = await take(reader, 2);
  deepEqual(parts.map(({ items }) => items), [["b1"], ["a1", "a2"]]);
});

test("a signal aborts a read of output", async () => {
  const stop = new AbortController();
  const run = await client.start(checked);
  const refused = rejects(take(client.output(run, { signal: stop.signal })), { name: "AbortError" });
  await cluster.advance();
  stop.abort();
  await refused;
});

test("output with a gap fails the attempt, even if the step catches the error", async () => {
  for (const item of ["x".repeat(300_000), NaN]) {
    const writer = new OutputWriter(client, { run: "gap", origin: {} });
    await rejects(Promise.resolve().then(() => writer.add(item)), { message: /256 KiB|NaN/ });
    await rejects(writer.finish(), { message: /256 KiB|NaN/ });
  }
});
