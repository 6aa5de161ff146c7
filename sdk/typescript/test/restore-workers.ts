// The effects of a worker that caches revisions across a restore.
import { deepEqual } from "node:assert/strict";
import { spawn } from "node:child_process";
import { env } from "node:process";
import { eventType, handler, step, tunnelType, work, workflow, type Write } from "edri";
import { control, take, test } from "./harness.js";

const kinds = ["handler", "step", "tunnel", "ending"];

test("a worker's effects need a revision that was read since the restore", async (t) => {
  const [servers, token] = (await control("/restore")).trim().split(/\s+/);
  const connect = () => t.connect({ servers, token });
  // It writes in another process, so that this one does not learn the revisions.
  const appendElsewhere = async (type: string, streams: string[]) => {
    const variables = { ...env, EDRI_URL: servers, EDRI_TOKEN: token, EDRI_TOKEN_FILE: "", EDRI_TLS: "" };
    const options = { stdio: ["ignore", "ignore", "inherit"], env: variables };
    for (const stream of streams) {
      const args = ["events", "append", "--stream", stream, "--type", type];
      await new Promise<void>((resolve) => spawn(env.EDRI_TEST_CLI ?? "", args, options).on("close", resolve));
    }
  };

  const cache = new Map<string, string>(); // the type of the last event that was read of each stream
  // It trusts the cache, except in a retry after the restore. It reads with a client that has never seen another epoch.
  const book = async (stream: string, expected: number, attempt: number): Promise<Write[]> => {
    if (!cache.has(stream) || (attempt > 1 && cache.get(stream) === "old")) {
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
    // A read of their streams would count for the worker.
    const reports = (count: number) => take(client.follow({ stream: "reports", start: position }), count);
    await reports(1); // so the worker is connected
    await client.start(order, revision);
    for (const type of ["tunnel", "ending"]) await take(await client.openTunnel({ type, data: revision }, { kept: true }));
    return Object.fromEntries((await reports(kinds.length)).map(({ type, data }) => [type, data]));
  };
  const each = (type: string) => Object.fromEntries(kinds.map((kind) => [kind, type]));

  await appendElsewhere("old", kinds);
  const stop = new AbortController();
  const working = work({ servers, token, warn() {}, handlers, steps: [booking], workflows: [order], signal: stop.signal });
  t.cleanups.push(
    () => working,
    () => stop.abort(),
  );
  deepEqual(await bookAll(1), each("old"));
  await control("/restore");
  await appendElsewhere("new", [...kinds, ...kinds]);
  deepEqual(await bookAll(2), each("new"));
  // The revisions of the worker's own appends, and of a delivered event, need no read.
  deepEqual(await bookAll(3), each("new"));
  await appendElsewhere("first", ["delivered"]);
  deepEqual((await take(connect().follow({ types: ["followed"] }), 1))[0].revision, 2);
});
