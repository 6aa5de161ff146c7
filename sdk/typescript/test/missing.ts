// Reads that lack deleted events.
import { deepEqual, match } from "node:assert/strict";
import { take, test } from "./harness.js";

test("a read of a purged stream warns", async (t) => {
  const warnings: unknown[] = [];
  const client = t.connect({ warn: (message, error) => warnings.push(message, error) });
  deepEqual(await take(client.read({ stream: "purged" })), []);
  match(warnings.join(), /purged.*events are missing.* revision 2/);
});
