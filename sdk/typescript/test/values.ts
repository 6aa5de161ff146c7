import { deepEqual, match, rejects } from "node:assert/strict";
import { readFileSync } from "node:fs";
import { env } from "node:process";
import { ExactNumber } from "edri";
import { take, test } from "./harness.js";

test("what JSON cannot hold is refused", async ({ client, name }) => {
  const circle: unknown[] = [];
  circle.push(circle);
  const objects = [new Map([[1, 2]]), new Set([1]), new Date(NaN), new Error("x"), /x/, Promise.resolve(), circle];
  const others = [NaN, -Infinity, [undefined], Array(1), () => 1, Symbol(), [Uint8Array.of(1)], new ArrayBuffer(1)];
  for (const value of [...objects, ...others]) {
    await rejects(client.put(name, value), TypeError);
    await rejects(client.append(name, { type: name, data: { a: value } }), TypeError);
    await rejects(client.start("divide", value), TypeError);
  }
  for (const value of [undefined, "\ud800"]) await rejects(client.put(name, value), TypeError);
  await rejects(client.append(name, { type: name, attributes: new Map() as never }), TypeError);
  await rejects(client.subscribe(name, { maxDeliver: NaN }), TypeError);
  await rejects(client.signal({ id: name, number: NaN }, "by", 1), TypeError);
  deepEqual([await client.get(name), await take(client.read({ stream: name }))], [undefined, []]);
});

test("values come back", async ({ client, name }) => {
  const digits = "0.12345678901234567890123";
  const value = [2n ** 64n + 1n, 2 ** 60, 1e21, 5e-324, -0, 0.1 + 0.2, "\ud800", new ExactNumber(digits)];
  await client.put(name, value);
  const got = (await client.get<unknown[]>(name))?.value ?? [];
  deepEqual(got, value);
  deepEqual([String(got.at(-1)), Number(got.at(-1))], [digits, Number(digits)]);
  await client.put(name, { at: new Date(0), absent: undefined });
  deepEqual((await client.get(name))?.value, { at: "1970-01-01T00:00:00.000Z" });
});

test("a result has all its digits", async ({ client }) => {
  const run = await client.start("divide", 9007199254740993n);
  await client.signal(run, "by", 1);
  deepEqual(await client.wait(run), 9007199254740993n);
});

test("a reason has the causes and the content of what was thrown", async (t) => {
  const circular = new Error("again");
  circular.cause = circular;
  const cases: [unknown, RegExp][] = [
    [new Error("no invoice", { cause: new AggregateError([new Error("offline")]) }), /no invoice.*offline/],
    [{ code: 402n, message: "card declined" }, /402.*card declined/],
    [Object.create(null), /null prototype/],
    [circular, /again/],
    [new Error("€".repeat(9000)), /€€€/],
  ];
  await t.client.subscribe(t.name, { types: [t.name], maxDeliver: 1 });
  for (const [thrown, want] of cases) {
    const { position } = await t.client.append(t.name, t.event());
    const handled = new AbortController();
    const fail = () => {
      handled.abort();
      throw thrown;
    };
    await t.client.consume(t.name, fail, { signal: handled.signal });
    const [dead] = await take(t.client.read({ stream: "dead/" + t.name, start: position }));
    match(JSON.stringify(dead.data), want);
  }
});

test("a token function may fail, and a timeout is reported", async (t) => {
  let calls = 0;
  const token = () => {
    if (calls++ % 2 === 0) throw new Error("the issuer is away");
    return readFileSync(env.EDRI_TOKEN_FILE ?? "", "utf8");
  };
  const warnings: string[] = [];
  const client = t.connect({ token, warn: (message) => warnings.push(message) });
  const late = (signal: AbortSignal) => new Promise((resolve) => signal.addEventListener("abort", resolve));
  await t.consume(async ({ signal }) => {
    await late(signal);
    return [t.done(1)];
  }, client, { ackWaitMs: 3000, timeoutMs: 10 });
  await t.client.append(t.name, t.event());
  await t.first(t.out);
  match(warnings.join(), /the issuer is away.*its timeout is 10 ms/);
  await rejects(t.connect({ token: () => "", timeoutMs: 100 }).put(t.name, 1), { code: "unauthenticated" });
});
