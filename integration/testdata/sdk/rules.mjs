// Makes the call that its arguments name, for rules_test.go, and prints its error. rules.py does the same in Python.

import console from "node:console";
import { argv } from "node:process";
import { Client } from "edri";

const [verb, name, value] = argv.slice(2);
const client = new Client({ timeoutMs: verb === "read" ? value * 1000 : 50_000 });
const paid = { op: "append", stream: name, event: { type: "paid", id: name } };
const calls = {
  read: () => client.read({ stream: name }).next(),
  select: () => client.read({ streamPrefix: value }).next(),
  get: () => client.get(name, { bucket: value }),
  book: () => client.commit([paid, { op: "put", key: name, value: Number(value) }]),
  subscribe: () => client.subscribe(name, { stream: name, maxHoldAgeMs: 3_600_000 }),
  start: () => client.start(value, null, { id: name, conflict: "use" }),
  update: () => client.update(name, value, null, { id: "7" }),
  signal: () => client.signal({ id: name, number: Number(value) }, "end"),
  schedule: () => client.schedule(name, { cron: value, action: { op: "put", key: name, value: 1 } }),
  remind: () => client.appendLater(name, { type: "due", id: name }, { at: new Date(value) }),
};
try {
  await calls[verb]();
} catch (error) {
  console.log(error.code ?? "", error.message);
} finally {
  await client.close();
}
