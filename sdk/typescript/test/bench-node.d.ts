// The parts of Node.js that only bench.ts uses.

declare module "node:fs" {
  export function createReadStream(path: string): AsyncIterable<Uint8Array>;
}

declare module "node:process" {
  export function cpuUsage(since?: { user: number; system: number }): { user: number; system: number };
}
