// Handlers and tunnels on the host's socket.
import { deepEqual, match, rejects } from "node:assert/strict";
import { eventType, handler, Problem, requestType, Retry, type Subscriber, tunnelType, work } from "edri";
import { type Case, range, take, test } from "./harness.js";
import { count } from "./schemas.js";

/** Runs a worker until the test ends, and returns the function that stops it earlier. */
async function serve(t: Case, subscriber: Subscriber): Promise<() => Promise<void>> {
  const stop = new AbortController();
  let working: Promise<void>;
  const end = () => {
    stop.abort();
    return working;
  };
  await new Promise<void>((onReady, reject) => {
    working = work({ client: t.client, handlers: [subscriber], signal: stop.signal, onReady });
    working.catch(reject);
  });
  t.cleanups.push(end);
  return end;
}

test("a handler gets parsed data, and its effects are committed once", async (t) => {
  const Counted = eventType(t.name, count());
  const counter = handler(t.name, { typePrefix: t.name + ".", backoffMs: [3_600_000] })
    .on(Counted, (n, { attempt }) => {
      if (attempt === 1) throw new Retry("busy", 1);
      return [t.done(n + 1), { op: "start", workflow: "divide", input: n, id: t.name }];
    })
    .otherwise((data) => [t.done(data)]);
  await serve(t, counter);
  await t.client.append(t.name, Counted({ n: "6" }, { id: "first" }));
  const { data, attributes } = await t.first(t.out);
  deepEqual([data, attributes.causationid, (await t.client.describe(t.name))?.status], [7, "first", "running"]);

  await t.client.append(t.name, t.event({ n: "x" }));
  match(JSON.stringify((await t.first("dead/" + t.name)).data), /must be digits/);
  await t.client.append(t.name, { type: t.name + ".other", data: 12345678901234567891n });
  deepEqual((await take(t.client.follow({ stream: t.out }), 2))[1].data, 12345678901234567891n);
});

test("members get hashed ids, and name their effects after them", async (t) => {
  const handle = ({ effectId }: { effectId: string }) => [
    t.done(effectId.split("/").at(-1)),
    { op: "start" as const, workflow: "divide", input: 1 },
  ];
  await t.consume(handle);
  await serve(t, handler(t.name + "-hosted").on(eventType(t.name), (_, delivery) => handle(delivery)));
  const { position } = await t.client.append(t.name, t.event());
  for (const made of await take(t.client.follow({ stream: t.out }), 2)) {
    match(made.id, /^[0-9a-f]{32}\/0$/);
    deepEqual(made.id, `${made.data}/0`);
    const [started] = await take(t.client.read({ start: made.position + 1 }), 1);
    match(started.stream, new RegExp(`^run/effect/\\d+/${position}/1$`));
  }
});

test("requests are answered, also unrecorded ones", async (t) => {
  for (const recorded of [true, false]) {
    const name = t.name + recorded;
    const Half = requestType(name, { data: count(), response: count(), recorded });
    await t.client.applyTypes(name, [Half]);
    const halves = handler(name).answer(Half, (n, request) => {
      if (n % 2) throw new Problem(422, "odd");
      if (recorded) request.commit(t.done(n));
      request.reply({ status: 201 });
      return { n: String(n / 2) };
    });
    await serve(t, halves.on(eventType(name + ".joined"), () => [{ op: "append", stream: name, event: t.event() }]));
    await t.client.append(t.name, { type: name + ".joined" });
    await t.first(name); // an unrecorded request does not wait for the member
    const { data, attributes } = await t.client.call(Half({ n: "8" }));
    deepEqual([data, attributes.edrihttp], [4, '{"status":201}']);
    await rejects(t.client.call(Half({ n: "7" })), { status: 422 });
    await rejects(t.client.call({ type: name, data: { n: "x" } }), { status: 400 });
    deepEqual((await take(t.client.read({ types: [Half] }))).length, recorded ? 3 : 0);
  }
  deepEqual((await take(t.client.read({ stream: t.out }))).length, 1);
});

test("a late handler is interrupted, and the connection stays", async (t) => {
  const late = handler(t.name, { timeout: 50, backoffMs: [1], maxDeliver: 100 }).on(
    eventType(t.name),
    async (_, { attempt, signal }) => {
      if (attempt > 1) return [t.done(reasons[0])];
      // On a busy machine the abort comes together with the delivery.
      if (!signal.aborted) await new Promise((resolve) => (signal.onabort = resolve));
      reasons.push(signal.reason.message);
      return [];
    },
  );
  const reasons: string[] = [];
  await serve(t, late);
  await t.client.append(t.name, t.event());
  match(String((await t.first(t.out)).data), /timed out/);
});

for (const kept of [false, true]) {
  test(`a tunnel carries more than its windows, in order: kept ${kept}`, async (t) => {
    const Echo = tunnelType(t.name);
    const echo = handler(t.name).serve(Echo, async (tunnel) => {
      await tunnel.send(tunnel.event.data);
      for await (const message of tunnel) await tunnel.send(message);
      return [t.done(tunnel.kept)];
    });
    await serve(t, echo);
    const messages = [
      "",
      "ü",
      { n: 1n << 60n },
      null,
      Uint8Array.of(255, 0),
      ...range(40).map((i) => String(i).repeat(20_000)),
    ];
    const tunnel = await t.client.openTunnel(Echo("hello"), { kept });
    for (const message of messages) void tunnel.send(message);
    void tunnel.closeSend();
    deepEqual(await take(tunnel), ["hello", ...messages]);
    await tunnel.wait();
    deepEqual((await t.first(t.out)).data, kept);
  });
}

test("a kept tunnel outlives an attempt and its caller", async (t) => {
  const Chat = tunnelType<string, string>(t.name);
  const chat = handler(t.name, { backoffMs: [1] }).serve(Chat, async (tunnel) => {
    if (!tunnel.resumed) await tunnel.send("hi");
    for await (const question of tunnel) {
      await tunnel.send(question + "1");
      if (question === "b" && tunnel.attempt === 1) throw new Error("a bug");
      await tunnel.send(question + "2");
      await tunnel.commit({ op: "append", stream: t.out, event: { type: "asked", data: question } });
    }
  });
  await serve(t, chat);
  const first = await t.client.openTunnel(Chat(), { kept: true });
  await first.send("a");
  await first.flush();
  deepEqual(await take(first, 2), ["hi", "a1"]);
  const second = await t.client.attachTunnel<string, string>(first.key, { after: first.received });
  await rejects(first.wait(), { code: "stale_token" });
  await second.send("b");
  await second.closeSend();
  deepEqual(await take(second), ["a2", "b1", "b2"]);
  await second.close();
  deepEqual(
    (await take(t.client.read({ stream: t.out }))).map((e) => e.data),
    ["a", "b"],
  );
});

test("a reply after a commit is refused", async (t) => {
  const Chat = tunnelType<string, string>(t.name);
  const chat = handler(t.name, { backoffMs: [1] }).serve(Chat, async (tunnel) => {
    for await (const message of tunnel) {
      await tunnel.commit();
      if (message === "late") await tunnel.send(message);
      else void tunnel.send(message); // like another task's message, it does not hold up the loop
    }
  });
  await serve(t, chat);
  const tunnel = await t.client.openTunnel(Chat(), { kept: true });
  await tunnel.send("a");
  deepEqual(await take(tunnel, 1), ["a"]);
  await tunnel.send("late");
  await rejects(take(tunnel), { message: /given up/ });
  await tunnel.close();
});

test("a tunnel's errors reach the other end", async (t) => {
  const Sum = tunnelType(t.name, { input: count() });
  const sum = handler(t.name).serve(Sum, async (tunnel) => {
    await tunnel.send("ready");
    try {
      for await (const n of tunnel) if (n === 0) throw new Error("a bug");
    } finally {
      if (tunnel.signal.aborted) await t.client.append(t.out, { type: "interrupted" });
    }
  });
  await rejects(t.client.openTunnel(Sum()), { code: "no_responder" });
  await serve(t, sum);
  for (const [n, error] of [
    ["x", { name: "Problem", status: 400 }],
    ["0", { code: "broken" }],
  ] as const) {
    const tunnel = await t.client.openTunnel(t.event());
    await tunnel.send({ n });
    await rejects(take(tunnel), error);
  }
  const tunnel = await t.client.openTunnel(Sum());
  await take(tunnel, 1);
  await tunnel.close();
  await t.first(t.out);
});

test("a refused worker throws", async (t) => {
  const handlers = [handler(t.name, { concurrency: -1 }).on(eventType(t.name), () => {})];
  await rejects(work({ client: t.client, handlers, signal: new AbortController().signal }), { code: "invalid" });
});
