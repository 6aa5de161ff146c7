import { deepEqual, match, rejects } from "node:assert/strict";
import { type Delivery, type Handler, OutcomeUnknown, Problem, Reject, Retry } from "edri";
import { control, take, test } from "./harness.js";

test("failures are retried, and effects committed once", async (t) => {
  const seen: Delivery[] = [];
  const handle: Handler = (d) => {
    seen.push(d);
    if (d.attempt === 1) throw new Error("a bug");
    if (d.attempt === 2) throw new Retry("busy \ud800", 10);
    if (d.event.data === "bad") throw new Reject("no amount");
    return [t.done(d.attempt), { op: "put", key: t.name, value: d.attempt, expected: d.attempt === 3 ? 1 : 0 }];
  };
  await t.consume(handle, await t.faulty("Commit", "pass,pass,pass,pass,lose"), { ackWaitMs: 3_600_000 });
  await t.client.append(t.name, t.event({ a: 1 }, { attributes: { correlationid: "c" } }));
  const [cause, effect] = [await t.first(t.name), await t.first(t.out)];
  deepEqual(
    seen.map((d) => [d.event, d.effectId]),
    Array(4).fill([cause, seen[0].effectId]),
  );
  deepEqual([effect.data, (await t.client.get(t.name))?.value], [4, 4]);
  deepEqual([effect.attributes.correlationid, effect.attributes.causationid], ["c", cause.id]);

  await t.client.append(t.name, t.event("bad"));
  match(JSON.stringify((await t.first("dead/" + t.name)).data), /no amount/);
  deepEqual([seen.length, await take(t.client.read({ stream: t.out }))], [7, [effect]]);
});

test("a lease is renewed until the timeout", async (t) => {
  const handle: Handler = ({ signal }) => new Promise((resolve) => (signal.onabort = () => resolve([t.done(true)])));
  // The plan is used up only by a renewal that is repeated.
  await t.consume(handle, await t.faulty("Extend", "lose,pass"), { ackWaitMs: 1000, timeoutMs: 1500 });
  await t.client.append(t.name, t.event());
  await t.first(t.out);
});

test("a handler learns of a lost lease", async (t) => {
  const handle: Handler = async ({ attempt, signal }) => {
    if (attempt > 1) return void (await control("/faults")); // ends the outage
    await new Promise((resolve) => (signal.onabort = resolve));
    await t.client.append(t.out, { type: "done", data: String(signal.reason) });
  };
  await t.consume(handle, await t.faulty("Extend", "outage"), { ackWaitMs: 1000, concurrency: 2 });
  await t.client.append(t.name, t.event());
  match(String((await t.first(t.out)).data), /lease is lost/);
});

test("a missing subscription ends the consumer", async ({ client, name }) => {
  await rejects(
    client.consume(name, () => {}, { concurrency: 2 }),
    { code: "not_found" },
  );
});

test("requests get answers and problems", async (t) => {
  await t.consume<number>(({ event }) => {
    if (event.data < 0) throw new Problem(422, "negative", "use 0 or more");
    return [{ op: "respond", data: 2 * event.data }];
  });
  const response = await (await t.faulty("Call", "lose")).call(t.event(21));
  deepEqual([response.type, response.data], [t.name + ".response", 42]);
  deepEqual((await take(t.client.read({ types: [t.name] }))).length, 1);
  await rejects(t.client.call(t.event(-1)), new Problem(422, "negative", "use 0 or more"));
  await rejects((await t.faulty("Call", "lose,deny")).call(t.event(1)), OutcomeUnknown);
});
