import { deepEqual } from "node:assert/strict";
import { env } from "node:process";
import { test as nodeTest } from "node:test";
import { Client, type ClientOptions, type ConsumeOptions, type Handler, type NewEvent, type Write } from "edri";

const proxy = `http://${env.EDRI_TEST_PROXY}`;

export function test(name: string, body: (t: Case) => Promise<void>): void {
  nodeTest(name, async () => {
    const t = new Case();
    await control("/faults"); // a failed test may have left some
    try {
      await body(t);
    } finally {
      for (const cleanup of t.cleanups.reverse()) await cleanup();
    }
    deepEqual(await control("/faults"), "", "unused faults");
  });
}

export async function control(path: string): Promise<string> {
  const response = await fetch(proxy + path, { method: "POST" });
  const text = await response.text();
  deepEqual(response.status, 200, text);
  return text;
}

export async function take<T>(items: AsyncIterable<T>, n = Infinity): Promise<T[]> {
  const taken: T[] = [];
  for await (const item of items) if (taken.push(item) === n) break;
  return taken;
}

export const range = (n: number) => [...Array(n).keys()];

export class Case {
  readonly cleanups: (() => unknown)[] = [];
  /** For the streams, types, keys and subscriptions of this test. */
  readonly name = "t" + crypto.randomUUID();
  readonly out = this.name + "/out";
  readonly client = this.connect();

  connect(options: ClientOptions = {}): Client {
    const client = new Client({ warn() {}, ...options });
    this.cleanups.push(() => client.close());
    return client;
  }

  /** Returns a client with an open session, whose next calls of a path meet the planned faults. */
  async faulty(path: string, plan: string, timeoutMs?: number, otherServers: string[] = []): Promise<Client> {
    const client = this.connect({ servers: [proxy, ...otherServers], timeoutMs });
    // On a busy machine, a short timeout may hit this call too.
    for (const _ of range(100)) if (await client.put("opens-a-session", 1).catch(() => 0)) break;
    await control(`/faults?path=${path}&plan=${plan}`);
    return client;
  }

  event(data?: unknown, more: Partial<NewEvent> = {}): NewEvent {
    return { type: this.name, data, ...more };
  }

  done(data: unknown): Write {
    return { op: "append", stream: this.out, event: { type: "done", data } };
  }

  async first(stream: string) {
    return (await take(this.client.follow({ stream }), 1))[0];
  }

  /** Handles events of this test's type until the test ends. */
  async consume<T>(handler: Handler<T>, client = this.client, { ackWaitMs, ...options }: ConsumeOptions & { ackWaitMs?: number } = {}) {
    await this.client.subscribe(this.name, { types: [this.name], backoffMs: [10], ackWaitMs });
    const stop = new AbortController();
    const running = client.consume(this.name, handler, { ...options, signal: stop.signal });
    this.cleanups.push(
      () => running,
      () => stop.abort(),
    );
  }
}
