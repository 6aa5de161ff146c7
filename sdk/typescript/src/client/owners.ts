// Finds and erases all data of one person or tenant.

import { setTimeout as sleep } from "node:timers/promises";
import { EdriError } from "../errors.js";
import type { Transport } from "../transport.js";
import type { EraseOptions, OwnerCounts, OwnerErasure, OwnerOptions, OwnerReport } from "../types/owner.js";
import { decodeTime, type Message } from "../wire.js";

const pollMs = 500;
const noData: OwnerCounts = {
  streams: 0,
  events: 0,
  keys: 0,
  runs: 0,
  openRuns: 0,
  histories: 0,
  schedules: 0,
  delayedEvents: 0,
  blobs: 0,
  blobBytes: 0,
};

export async function showOwner(transport: Transport, owner: string, options: OwnerOptions): Promise<OwnerReport> {
  const { streams, keys, runs } = options;
  return decodeReport(await transport.call("Owners/Show", { owner, streams, keys, runs }));
}

export async function eraseOwner(transport: Transport, owner: string, options: EraseOptions): Promise<OwnerErasure> {
  const { streams, keys, runs, openRuns, wait = true, signal } = options;
  const started = await transport.call("Owners/Erase", { owner, streams, keys, runs, openRuns }, { signal });
  return wait ? waitErased(transport, owner, signal) : decodeErasure(started);
}

export async function waitErased(transport: Transport, owner: string, signal?: AbortSignal): Promise<OwnerErasure> {
  for (;;) {
    const found = await transport.call("Owners/GetErasure", { owner }, { signal });
    if (found.phase === "done") return decodeErasure(found);
    if (found.blocked) throw new EdriError("check_failed", `the erasure of ${owner} is blocked: ${found.blocked}`);
    await sleep(pollMs);
    signal?.throwIfAborted();
  }
}

function decodeReport({ owner, counts = {}, unreached = [] }: Message): OwnerReport {
  return {
    owner,
    counts: { ...noData, ...Object.fromEntries(Object.entries(counts).map(([name, count]) => [name, Number(count)])) },
    unreached: unreached.map(({ kind, name = "", count = 0, until }: Message) => ({ kind, name, count: Number(count), until: decodeTime(until) })),
  };
}

function decodeErasure(message: Message): OwnerErasure {
  const { phase, started, startedBy = "", finished, position = 0, receipt = 0 } = message;
  return {
    ...decodeReport(message),
    phase,
    started: decodeTime(started) ?? new Date(0),
    startedBy,
    finished: decodeTime(finished),
    position: Number(position),
    receipt: Number(receipt),
  };
}
