// Deliveries and requests that end without a result.
import { deepEqual, match, rejects } from "node:assert/strict";
import { test } from "./harness.js";

test("an effect with a used id is not retried", async (t) => {
  const booked = (data: number) => ({ type: "booked", id: t.name, source: "/bank", data });
  await t.client.append(t.out, booked(1));
  let attempts = 0;
  await t.consume(({ attempt }) => {
    attempts = attempt;
    return [{ op: "append", stream: t.out, event: booked(2) }];
  });
  await t.client.append(t.name, t.event(1));
  match(JSON.stringify((await t.first("dead/" + t.name)).data), /id_conflict/);
  deepEqual(attempts, 1);
});

test("nobody answers", async ({ client, name }) => {
  await rejects(client.call({ type: name }), { code: "no_responder" });
  await client.subscribe(name, { types: [name] });
  await rejects(client.call({ type: name }, { timeoutMs: 10 }), { name: "TimeoutError" });
});
