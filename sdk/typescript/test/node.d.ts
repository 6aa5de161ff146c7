// The parts of Node that only the tests use.

declare module "node:test" {
  export function test(name: string, body: () => Promise<void>): void;
  export function after(body: () => Promise<void>): void;
}

declare module "node:assert/strict" {
  export function deepEqual(got: unknown, want: unknown, message?: string): void;
  export function match(got: string, want: RegExp): void;
  export function rejects(promise: Promise<unknown>, want: object, message?: string): Promise<void>;
  export function throws(call: () => unknown, want: object): void;
}

declare module "node:fs" {
  export function rmSync(path: string): void;
  export function writeFileSync(path: string, data: string | Uint8Array): void;
  export function appendFileSync(path: string, text: string): void;
}

declare module "node:process" {
  export const argv: string[];
}

declare module "node:crypto" {
  export function randomUUID(): string;
}

declare module "node:fs/promises" {
  export function stat(path: string): Promise<unknown>;
}

declare module "node:async_hooks" {
  export class AsyncLocalStorage<T> {
    static snapshot(): <R>(call: () => R) => R;
    run<R>(store: T, call: () => R): R;
    getStore(): T | undefined;
    disable(): void;
  }
  export function createHook(callbacks: { init(): void }): { enable(): void; disable(): void };
}
