// The effects of a worker that caches revisions across a restore.
import { deepEqual } from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { eventType, handler, step, tunnelType, work, workflow, type Write } from "edri";
import { control, take, test } from "./harness.js";

const kinds = ["handler", "step", "tunnel", "ending"];

test("a worker's effects need a revision that the same attempt has read", async (t) => {
  const [servers, token] = (await control("/restore")).trim().split(/\s+/);
  const connect = () => t.connect({ servers, token });
  const append = (type: string, streams: string[]) => connect().commit(streams.map((stream) => ({ op: "append", stream, event: { type } })));
  const outside = AsyncLocalStorage.snapshot();

  const cache = new Map<string, string>(); // the type of the last event that was read of each stream
  // It trusts the cache, except in a retry. It reads with a client that has never seen another epoch.
  const book = async (stream: string, expected: number, attempt: number): Promise<Write[]> => {
    await outside(() => take(connect().read({ stream }))); // other code of the program reads too
    if (!cache.has(stream) || attempt > 1) {
      const [last] = await take(connect().read({ stream, reverse: true, limit: 1 }));
      cache.set(stream, last.type);
    }
    return [
      { op: "append", stream, expected, event: { type: "booked" } },
      { op: "append", stream: "reports", event: { type: stream, data: cache.get(stream) } },
    ];
  };
  const options = { backoffMs: [10] };
  const handlers = [
    handler("handler", options).on(eventType<number>("go"), (revision, { attempt }) => book("handler", revision, attempt)),
    handler("tunnel", options).serve(tunnelType("tunnel"), async (tunnel) => {
      await tunnel.commit(await book("tunnel", Number(tunnel.event.data), tunnel.attempt));
      await tunnel.commit([{ op: "checkStream", stream: "tunnel", expected: Number(tunnel.event.data) + 1 }]); // after its own append
    }),
    handler("ending", options).serve(tunnelType("ending"), (tunnel) => book("ending", Number(tunnel.event.data), tunnel.attempt)),
    handler("delivered", options).on(eventType("first"), (_, { event }) => [
      { op: "append", stream: event.stream, expected: event.revision, event: { type: "followed" } },
    ]),
  ];
  const booking = step("book", { retry: { initial: "10ms" } }, async (revision: number, attempt) => {
    attempt.commit(...(await book("step", revision, attempt.number)));
  });
  const order = workflow("order", 1, (ctx, revision: number) => ctx.run(booking, revision));

  // Has each kind of work append an event after a revision, and returns the types that they have read.
  const bookAll = async (revision: number) => {
    const client = connect();
    const { position } = await client.append("go", { type: "go", data: revision });
    const reports = (count: number) => take(client.follow({ stream: "reports", start: position }), count);
    await reports(1); // so the worker is connected
    await client.start(order, revision);
    for (const type of ["tunnel", "ending"]) await take(await client.openTunnel({ type, data: revision }, { kept: true }));
    return Object.fromEntries((await reports(kinds.length)).map(({ type, data }) => [type, data]));
  };
  const each = (type: string) => Object.fromEntries(kinds.map((kind) => [kind, type]));

  await append("old", kinds);
  const stop = new AbortController();
  const working = work({ servers, token, warn() {}, handlers, steps: [booking], workflows: [order], signal: stop.signal });
  t.cleanups.push(
    () => working,
    () => stop.abort(),
  );
  deepEqual(await bookAll(1), each("old"));
  await control("/restore");
  await append("new", [...kinds, ...kinds]);
  deepEqual(await bookAll(2), each("new"));
  // The revision of a delivered event needs no read.
  await append("first", ["delivered"]);
  deepEqual((await take(connect().follow({ types: ["followed"] }), 1))[0].revision, 2);
});
