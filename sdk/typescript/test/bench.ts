// TypeScript's side of `make bench ARGS='-only steps,versions,scale'`. integration/bench/languages.go explains the roles.
import { createReadStream, readFileSync } from "node:fs";
import { argv, cpuUsage, env } from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { Client, eventType, handler, step, work, workflow } from "edri";

const underWay = 64;
const pieceBytes = 100_000;
const [role, seconds, subscription, most] = argv.slice(2);
const since = (began: number) => (performance.now() - began) / 1000;

function workflows(): Promise<void> {
  const add = step("add", {}, (n: number) => n + 1);
  const steps = workflow(env.BENCH_WORKFLOW ?? "bench-steps", 1, async (ctx, count: number) => {
    let n = 0;
    ctx.onQuery("n", () => n);
    for (let i = 0; i < count; i++) n = await ctx.run(add, n);
    return n;
  });
  return work({ workflows: [steps], steps: [add], runs: 20_000 });
}

function order() {
  const bits = (count: number) => Math.floor(Math.random() * 2 ** count);
  return {
    customer: `c-${bits(17)}`,
    total: bits(17),
    currency: "EUR",
    items: [{ sku: bits(48).toString(16), count: 1 + bits(3), price: bits(13) }],
    note: bits(32).toString(16),
  };
}

async function append(): Promise<void> {
  const client = new Client();
  const began = performance.now();
  let count = 0;
  const produce = async (_: unknown, i: number) => {
    for (; since(began) < Number(seconds); count++)
      await client.append(`bench/${i}`, { type: "bench.language", data: order() });
  };
  await Promise.all(Array.from({ length: underWay }, produce));
  console.log(count / since(began));
  await client.close();
}

function handle(): Promise<void> {
  const stop = new AbortController();
  let count = 0;
  let began = 0;
  const take = handler(String(subscription), { concurrency: underWay }).on(eventType("bench.language"), () => {
    began ||= performance.now();
    if (stop.signal.aborted || (++count < Number(most) && since(began) < Number(seconds))) return;
    console.log(count / since(began));
    stop.abort();
  });
  return work({ handlers: [take], signal: stop.signal });
}

type Call = (client: Client) => Promise<unknown>;

async function medianNanoseconds(clients: Client[], duration: number, call: Call): Promise<number> {
  const latencies: number[] = [];
  const first = performance.now();
  const repeat = async (client: Client) => {
    while (since(first) < duration) {
      await sleep(Math.random() * duration * 100);
      const began = performance.now();
      await call(client);
      latencies.push(Math.round(since(began) * 1e9));
    }
  };
  await Promise.all(clients.map(repeat));
  return latencies.sort((a, b) => a - b)[Math.floor(latencies.length / 2)];
}

async function trips(): Promise<void> {
  const clients = Array.from({ length: 32 }, () => new Client());
  await medianNanoseconds(clients, 3, (client) => client.put("bench.trip", 1)); // they choose their node
  const calls: Call[] = [
    (client) => client.append("bench/0", { type: "bench.language", data: order() }),
    (client) => client.get("bench.trip"),
    (client) => client.call({ type: "bench.trip" }),
  ];
  const medians = [];
  for (const call of calls) {
    for (const some of [clients.slice(0, 1), clients]) medians.push(await medianNanoseconds(some, Number(seconds), call));
  }
  console.log(JSON.stringify(medians));
  await Promise.all(clients.map((client) => client.close()));
}

async function countOf(items: AsyncIterable<unknown>, most = Infinity): Promise<number> {
  let count = 0;
  const iterator = items[Symbol.asyncIterator]();
  while (count < most && !(await iterator.next()).done) count++;
  await iterator.return?.();
  return count;
}

async function scale(): Promise<void> {
  const [which, name, items, file] = argv.slice(3);
  const n = Number(items);
  const client = new Client();
  const event = (type = "bench.order") => ({ type, data: Array.from({ length: 7 }, order) });
  const each = async (call: (item: string) => Promise<unknown>) => {
    let next = 0;
    const repeat = async () => {
      while (next < n) await call(`${name}/o/${(Math.imul(next++, 2654435761) >>> 0).toString(16)}`);
    };
    await Promise.all(Array.from({ length: underWay }, repeat));
    return n;
  };
  const consume = async () => {
    const stop = new AbortController();
    let handled = 0;
    const take = () => {
      if (++handled === n) stop.abort();
    };
    await client.consume(name, take, { concurrency: underWay, signal: stop.signal });
    return handled;
  };
  const getBlob = async () => {
    let bytes = 0;
    for await (const piece of client.readBlob(readFileSync(`${file}.id`, "utf8"))) bytes += piece.length;
    return bytes / pieceBytes;
  };
  const lock = async (key: string) => {
    const expected = await client.put(key, "holder", { expected: 0, ttlMs: 30_000 });
    await client.delete(key, { expected });
  };
  const talk = async (kept: boolean) => {
    const tunnel = await client.openTunnel({ type: "bench.talk", data: 0 }, { kept });
    for (let i = 0; i < n; i++) await tunnel.send(event().data);
    await tunnel.closeSend();
    const count = await countOf(tunnel);
    await tunnel.close();
    return count;
  };
  const readOutput = async () => {
    let count = 0;
    for await (const part of client.output(name)) count += part.items.length;
    return count;
  };
  const cases: Record<string, () => Promise<number>> = {
    "events/read": () => countOf(client.read({ streamPrefix: `${name}/` })),
    "events/append": () => each((item) => client.append(item, event())),
    "searches/where": () => countOf(client.read({ where: "data.rare=true" })),
    "types/validate": () => each((item) => client.append(item, event())),
    "keys/list": () => countOf(client.entries(name)),
    "changes/watch": () => countOf(client.watch(name, { start: 1 }), n),
    "keys/put": () => each((item) => client.put(item, event().data)),
    "keys/lock": () => each(lock),
    "subscriptions/consume": consume,
    "tunnels/live": () => talk(false),
    "tunnels/kept": () => talk(true),
    "requests/call": () => each((stream) => client.call(event("bench.asked"), { stream })),
    "delayed/append": () => each((item) => client.appendLater(item, event(), { delayMs: 3_600_000 })),
    "schedules/create": () =>
      each((stream) => client.schedule(stream, { everyMs: 86_400_000, action: { op: "append", stream, event: event() } })),
    "runs/list": () => countOf(client.runs()),
    "runs/start": () => each(async (id) => client.wait(await client.start("bench.steps", 3, { id }))),
    "signals/send": () => each(() => client.signal(name, "item", event().data)),
    "output/read": readOutput,
    "history/read": () => countOf(client.history(name)),
    "blobs/get": getBlob,
    "blobs/put": async () => (await client.putBlob(createReadStream(file), { name })).size / pieceBytes,
    "owners/show": async () => (await client.showOwner(`${name}/o`)).counts.keys,
  };
  const began = cpuUsage();
  const handled = await cases[which]();
  const { user, system } = cpuUsage(began);
  console.log(handled, (user + system) * 1000);
  await client.close();
}

const roles: Record<string, () => Promise<void>> = { work: workflows, append, handle, trips, scale };
await roles[role]();
