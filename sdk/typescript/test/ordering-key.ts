// A deploy that changes a handler's ordering key.
import { match, rejects } from "node:assert/strict";
import { eventType, handler, work } from "edri";
import { test } from "./harness.js";

test("an omitted ordering key is refused", async (t) => {
  await t.client.subscribe(t.name, { orderingKey: "stream", stream: "s" });
  await rejects(t.client.subscribe(t.name), /lacks the stored ordering key/);
  await rejects(t.client.subscribe(t.name, { remove: ["stream"] }), { code: "invalid" });
  await t.client.subscribe(t.name, { version: 1 });
});

test("a blocked ordering key stops only its handler", async (t) => {
  await t.client.append(t.name, t.event());
  const previous = new AbortController();
  const fail = () => {
    previous.abort();
    throw new Error("later");
  };
  const unordered = handler(t.name, { backoffMs: [3_600_000] }).on(eventType(t.name), fail);
  await work({ client: t.client, handlers: [unordered], signal: previous.signal });

  const warnings: string[] = [];
  const client = t.connect({ warn: (text) => warnings.push(text) });
  const keyed = handler(t.name, { orderingKey: "stream" }).on(eventType(t.name), fail);
  const other = handler(t.name + "/other").on(eventType(t.name), () => [t.done(1)]);
  const stop = new AbortController();
  t.cleanups.push(() => stop.abort());
  // A worker without other work fails. The error has advice once the leader knows that the previous worker has left.
  let refusal = "";
  for (let tries = 0; tries < 1000 && !refusal.includes("previous"); tries++) {
    refusal = await work({ client, handlers: [keyed], signal: stop.signal }).then(String, String);
  }
  match(refusal, /check_failed.* previous ordering key ""/);
  const working = work({ client, handlers: [keyed, other], signal: stop.signal });
  await Promise.race([working, t.first(t.out)]);
  stop.abort();
  await working;
  match(warnings.join(), /does not run: .* previous ordering key ""/);
});
