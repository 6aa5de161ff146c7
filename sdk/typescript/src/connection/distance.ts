// Chooses among the given addresses by their measured distance. Go and Python use the same rule (ADR 124).

import { join, type Server } from "../server.js";
import type { Message } from "../wire.js";

// A program stays with a node that is this near.
const nearMs = 1;
/** How often a program in use asks its node who leads. */
export const reviewMs = 5000;
// A client's first measurement waits this long, so that a short program makes none.
const firstReviewMs = 500;
// Load can spoil a survey of the nodes. So a survey that finds nothing better is repeated, after pauses that double.
const firstSurveyMs = 4000;
const surveyMs = 60_000;
// A measurement takes minSamples round trips, and up to maxSamples if they fit into sampleMs.
const minSamples = 2;
const maxSamples = 30;
const sampleMs = 100;
const answerMs = 1000;

/** Returns the shortest wait for an answer. A commit through a follower takes four round trips on a new connection. */
export function leastPatienceMs(server: Server): number {
  return 100 + 4 * server.roundTripMs;
}

/** What the program has measured at one address. */
class Distance {
  /** Nodes take turns at this address, so the address does not lead to the leader. */
  balanced = false;
  /** The shortest round trip ever measured, by node id. Load cannot raise a minimum. */
  readonly #shortest = new Map<string, number>();
  #lastId = "";

  /** Records a round trip, and returns the node's shortest round trip. */
  add(id: string, ms: number): number {
    this.balanced ||= this.#shortest.has(id) && id !== this.#lastId;
    this.#lastId = id;
    const shortest = Math.min(ms, this.#shortest.get(id) ?? Infinity);
    this.#shortest.set(id, shortest);
    return shortest;
  }
}

/** A node that has answered a measurement. */
interface Candidate {
  server: Server;
  status: Message;
  /** The round trip. It is doubled for a follower, because a follower passes most calls on to the leader. */
  cost: number;
}

/** Returns the cheapest other node if it saves at least a quarter. */
function betterThan(own: Candidate, others: (Candidate | undefined)[]): Server | undefined {
  let best: Server | undefined;
  let limit = (own.cost * 3) / 4;
  for (const other of others) {
    if (!other || other.status.epoch !== own.status.epoch || other.status.version !== own.status.version) continue;
    if (other.cost < limit) {
      best = other.server;
      limit = other.cost;
    }
  }
  return best;
}

export class Chooser {
  /** The node that the last survey has recommended. Clear it when you change nodes. */
  better?: Server;
  readonly #distances = new Map<Server, Distance>();
  /** The leader at the last survey. */
  #leaderId = "";
  #nextSurvey = -Infinity;
  #pauseMs = firstSurveyMs;
  #nextReview?: number;
  #closed = false;

  /** Tests replace the network and the clock. */
  constructor(
    private readonly servers: Server[],
    private readonly time = timeRequest,
    private readonly now = () => performance.now(),
  ) {}

  /** Returns the node for a client's next call. Measurements run in the background. */
  choose(current: Server): Server {
    const chosen = this.better ?? current;
    const now = this.now();
    this.better = undefined;
    this.#nextReview ??= now + firstReviewMs;
    if (now >= this.#nextReview) {
      this.#nextReview = now + reviewMs;
      void this.review(chosen);
    }
    return chosen;
  }

  /** Sets better, if the leader has changed or the last survey is old. It never rejects. */
  async review(current: Server): Promise<void> {
    if (this.servers.length < 2) return;
    const isDue = (status: Message) => status.leaderId !== this.#leaderId || this.now() >= this.#nextSurvey;
    const own = await this.#measure(current, nearMs, isDue);
    if (!own) return;
    if (own.status.leaderId !== this.#leaderId) this.#pauseMs = firstSurveyMs;
    this.#leaderId = own.status.leaderId;
    // The survey includes the current node, so that all nodes are measured under the same load.
    const surveyed = current.roundTripMs <= nearMs ? [] : this.servers;
    const found = await Promise.all(surveyed.map((server) => this.#measure(server, 0, () => true)));
    const isNear = current.roundTripMs <= nearMs;
    this.better = isNear ? undefined : betterThan(found[surveyed.indexOf(current)] ?? own, found);
    this.#nextSurvey = this.now() + (isNear || this.better ? surveyMs : this.#pauseMs);
    this.#pauseMs = Math.min(2 * this.#pauseMs, surveyMs);
  }

  /** Lets no further measurement begin. */
  close(): void {
    this.#closed = true;
  }

  /** Returns nothing unless the node is ready. It stops at a round trip that is short enough. */
  async #measure(server: Server, enoughMs: number, isWanted: (status: Message) => boolean): Promise<Candidate | undefined> {
    const timed = this.#closed ? undefined : await this.time(server, "/edri.v1.Cluster/Status", "{}");
    if (!timed?.answer?.ready) return undefined;
    const status = timed.answer;
    const distance = this.#distances.get(server) ?? new Distance();
    this.#distances.set(server, distance);
    server.roundTripMs = distance.add(status.nodeId, timed.ms);
    if (!isWanted(status)) return undefined;
    const end = this.now() + sampleMs;
    for (let n = 0; n < maxSamples && server.roundTripMs > enoughMs && (n < minSamples || this.now() < end); n++) {
      const sample = await this.time(server, "/livez");
      if (!sample) break;
      server.roundTripMs = distance.add(status.nodeId, sample.ms);
    }
    const leads = status.nodeId === status.leaderId && !distance.balanced;
    return { server, status, cost: leads ? server.roundTripMs : 2 * server.roundTripMs };
  }
}

/** Returns nothing if the request fails. The program's own calls report failures. */
async function timeRequest(server: Server, path: string, body?: string): Promise<{ answer: Message; ms: number } | undefined> {
  const options = { headers: { "Content-Type": "application/json" }, silenceMs: answerMs, background: true };
  const began = performance.now();
  try {
    const text = await join(server.exchange({ path, body, ...options, onDoubt() {}, mayRenew: () => false }));
    return { ms: performance.now() - began, answer: JSON.parse(text) };
  } catch {
    return undefined;
  }
}
