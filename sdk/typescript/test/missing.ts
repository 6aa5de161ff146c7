// Reads that lack deleted events.
import { deepEqual, match } from "node:assert/strict";
import { take, test } from "./harness.js";

test("a read of a purged stream warns", async (t) => {
  const warnings: unknown[] = [];
  const client = t.connect({ warn: (message, error) => warnings.push(message, error) });
  deepEqual(await take(client.read({ stream: "purged" })), []);
  match(warnings.join(), /purged.*events are missing.* revision 2/);
});

test("an empty list of types warns", async (t) => {
  const warnings: unknown[] = [];
  const client = t.connect({ warn: (_, error) => warnings.push(error) });
  await take(client.read({ stream: "unused" }));
  deepEqual(warnings.length, 0);
  await take(client.read({ stream: "unused", types: [] }));
  match(warnings.join(), /events of all types/);
});
