// The order of concurrent writes.
import { deepEqual } from "node:assert/strict";
import { range, take, test } from "./harness.js";

test("writes that begin together keep their order", async ({ client, name }) => {
  const refused = 290;
  const write = (i: number) => {
    const event = { type: i === refused ? "" : name, data: i };
    if (i === 5) return client.commit([{ op: "append", stream: name, event }]);
    return client.append(name, event, i < 10 && i % 2 ? { idempotencyKey: name + i } : {});
  };
  await Promise.allSettled(range(300).map(write));
  deepEqual(
    (await take(client.read({ stream: name }))).map((e) => e.data),
    range(300).filter((i) => i !== refused),
  );
});

test("an append without a stream is ordered by its subject", async ({ client, name }) => {
  const event = { type: name, attributes: { subject: name } };
  const done = await Promise.all(range(10).map((i) => client.append(i < 9 ? name : "", event, { idempotencyKey: name + i })));
  deepEqual(done.map(({ revision }) => revision - 1), range(10));
});
