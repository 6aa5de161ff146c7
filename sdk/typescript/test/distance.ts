// The choice of a node, on a made-up network with the nodes a, b and c. A client begins at a.
import { deepEqual } from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers";
import { Chooser } from "../src/connection/distance.js";
import { Server } from "../src/server.js";

class Zones {
  readonly servers = [..."abc"].map((name) => new Server(name, undefined, undefined));
  current = this.servers[0];
  leader = "c";
  requests = 0;
  onAskC = () => {};
  #now = 0;
  readonly #chooser = new Chooser(this.servers, async (server) => this.#answer(server), () => this.#now);

  constructor(
    readonly ms = [20, 20, 20],
    public statusOfC = {},
  ) {}

  /** Uses the client for some time, and returns the sequence of its nodes. */
  async nodes(seconds: number): Promise<string> {
    let used = "";
    for (const end = this.#now + 1000 * seconds; this.#now < end; this.#now += 200) {
      this.current = this.#chooser.choose(this.current);
      const node = "abc"[this.servers.indexOf(this.current)];
      if (!used.endsWith(node)) used += node;
      await new Promise<void>((resolve) => setImmediate(resolve));
    }
    return used;
  }

  #answer(server: Server) {
    this.requests++;
    const i = this.servers.indexOf(server);
    if (i === 2) this.onAskC();
    const answer = { nodeId: "abc"[i], leaderId: this.leader, ready: true, ...(i === 2 ? this.statusOfC : {}) };
    return this.ms[i] ? { answer, ms: this.ms[i] } : undefined;
  }
}

test("a client chooses its node by distance", async () => {
  for (const [name, zones, want] of [
    ["all near", new Zones([0.9, 0.1, 0.1]), "a"],
    ["all far", new Zones(), "ac"],
    ["beside a follower", new Zones([20, 2, 20]), "ab"],
    ["small gain", new Zones([20, 16, 32]), "a"],
    ["leader is down", new Zones([20, 20, 0]), "a"],
    ["not ready", new Zones(undefined, { ready: false }), "a"],
    ["another cluster", new Zones(undefined, { epoch: "x" }), "a"],
    ["another release", new Zones(undefined, { version: "old" }), "a"],
  ] as const) {
    deepEqual(await zones.nodes(130), want, name);
  }
});

test("a client follows elections but not load", async () => {
  const zones = new Zones();
  deepEqual([await zones.nodes(0.4), zones.requests], ["a", 0]);
  deepEqual(await zones.nodes(1), "ac");
  zones.current = zones.servers[0]; // as after a failure
  deepEqual(await zones.nodes(50), "a");
  zones.leader = "b";
  deepEqual(await zones.nodes(6), "ab");
  zones.ms[1] = 300;
  deepEqual(await zones.nodes(130), "b");
});

test("a burst of load does not move a client", async () => {
  const zones = new Zones([20, 0.2, 0.2]);
  zones.onAskC = () => zones.ms.fill(0.2); // the burst ends when the survey begins
  deepEqual(await zones.nodes(10), "a");
});

test("a load balancer does not count as the leader", async () => {
  const zones = new Zones();
  for (const nodeId of "abac") {
    zones.statusOfC = { nodeId };
    deepEqual(await zones.nodes(130), "a");
  }
});
