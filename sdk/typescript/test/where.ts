// Conditions on the data of events.
import { deepEqual, match, rejects } from "node:assert/strict";
import { eventType, handler, type Recorded, work } from "edri";
import { type Case, take, test } from "./harness.js";

const where = 'data.total > 2 and data.shop = "a&b +ü"';

const totals = (events: Recorded[]) => events.map(({ data }) => (data as { total: number }).total);

function order(t: Case, ...amounts: number[]) {
  const events = amounts.map((total) => t.event({ total, shop: "a&b +ü" }));
  return t.client.commit(events.map((event) => ({ op: "append", stream: t.name, event })));
}

test("reads and tails select by where, and resume", async (t) => {
  const stream = t.name;
  await order(t, 1, 3, 2, 4, 0, 5);
  deepEqual(totals(await take(t.client.read({ stream, where, reverse: true }))), [5, 4, 3]);
  deepEqual(totals(await take(t.client.follow({ stream, where }), 3)), [3, 4, 5]);
  const cut = await t.faulty("/v1/events", "cut-event");
  deepEqual(totals(await take(cut.read({ stream, where }))), [3, 4, 5]);
  const cursor = (await take(t.client.readBatches({ stream, where, limit: 1 }))).at(-1)?.cursor;
  const rest = await take(t.client.readBatches({ stream, where, cursor }));
  deepEqual(totals(rest.flatMap(({ events }) => events)), [4, 5]);
  await rejects(take(t.client.readBatches({ stream, cursor })), { code: "invalid" });
  await rejects(take(t.client.follow({ stream, where: "total > 2" })), { code: "invalid" });
});

test("a read that misreads values is refused, and a doubtful one warns", async (t) => {
  await order(t, 1, 3);
  const warnings: unknown[] = [];
  const client = t.connect({ warn: (_, error) => warnings.push(error) });
  await take(client.read({ stream: t.name, where }));
  deepEqual(warnings.length, 0);
  await rejects(take(client.read({ stream: t.name, where: "data.Total > 2" })), /write data.total/);
  await rejects(take(client.follow({ stream: t.name, where: 'data.total = "3"' })), { code: "invalid" });
  deepEqual(await take(client.read({ stream: t.name, where: 'unchecked(data.total = "3")' })), []);
  await take(client.read({ stream: t.name, where: "data.price > 2" }));
  match(String(warnings), /no event has data.price \(2 events searched\)/);
  deepEqual(totals(await take(client.read({ stream: t.name, reverse: true, start: 1 }))), [3, 1]);
  await take(client.read({ stream: `${t.name}*` }));
  match(String(warnings), /ends at start.*not a wildcard/);
});

test("a handler gets only events that match where, until it is removed", async (t) => {
  const settings = { types: [t.name], orderingKey: "stream" };
  const review = handler(t.name, { orderingKey: "stream", where }).on(eventType(t.name), (data) => [t.done(data)]);
  const stop = new AbortController();
  const working = work({ client: t.client, handlers: [review], signal: stop.signal });
  t.cleanups.push(
    () => working,
    () => stop.abort(),
  );
  const handled = async (n: number) => totals(await take(t.client.follow({ stream: t.out }), n));
  await order(t, 1, 3);
  deepEqual(await handled(1), [3]);
  await t.client.subscribe(t.name, { ...settings, maxDeliver: 7 });
  await order(t, 2, 4);
  deepEqual(await handled(2), [3, 4]);
  await t.client.subscribe(t.name, { ...settings, maxDeliver: 7, remove: ["where"] });
  await order(t, 0, 5);
  deepEqual(await handled(3), [3, 4, 0]);
});

test("a stored selector that the program omits warns", async (t) => {
  const warnings: string[] = [];
  const client = t.connect({ warn: (w) => warnings.push(w) });
  await client.subscribe(t.name, { typePrefix: "x", stream: "o/1", where: "data.n > 5" });
  await client.subscribe(t.name, { remove: ["where"] });
  await client.subscribe(t.name, { types: ["a", "b"], remove: ["stream"] });
  deepEqual(warnings.join().match(/stored \w+/g), ["stored stream", "stored filter"]);
});
