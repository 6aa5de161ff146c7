// Each test has a temporary cluster with a virtual clock, on which days pass at once.
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Client } from "edri";
import { testCluster } from "edri/testing";
import { app, fulfil } from "./app.js";

async function eventsOf(client: Client, stream: string) {
  const events = [];
  for await (const event of client.read({ stream })) events.push(event);
  return events;
}

test("an approved order is shipped and gets an invoice", async (t) => {
  const cluster = await testCluster(app);
  t.after(() => cluster.close());
  const run = await cluster.client.start(fulfil, { id: "1", total: 70 });
  await cluster.advance("47h");
  await cluster.client.signal(run, "approved", "Ann");
  assert.equal(await cluster.result(run), "shipped, approved by Ann");
  await cluster.advance("1s"); // returns when the handler is done
  const invoices = (await eventsOf(cluster.client, "invoices")).map((event) => event.data);
  assert.deepEqual(invoices, [{ order: "1", total: 70 }]);
});

test("an order that nobody approves is refunded", async (t) => {
  const cluster = await testCluster(app);
  t.after(() => cluster.close());
  const run = await cluster.client.start(fulfil, { id: "1", total: 70 });
  await assert.rejects(cluster.result(run), { type: "edri.timeout" }); // lets time pass until the run ends
  const types = (await eventsOf(cluster.client, "order/1")).map((event) => event.type);
  assert.deepEqual(types, ["order.charged", "order.refunded"]);
});
