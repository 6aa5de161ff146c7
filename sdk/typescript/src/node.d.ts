// The parts of Node that the client uses, so that the compiler alone builds it.
// No exported type may refer to these: programs have their own declarations of Node, or none.

declare module "node:http" {
  export class Agent {
    constructor(options: { keepAlive: boolean; timeout: number });
    destroy(): void;
  }
  export interface IncomingMessage extends AsyncIterable<string> {
    statusCode: number;
    headers: Record<string, string | undefined>;
    setEncoding(encoding: "utf8" | "latin1"): void;
  }
  export interface Socket {
    on(event: "data", listener: (bytes: Uint8Array) => void): this;
    on(event: "error" | "end" | "close", listener: (error?: unknown) => void): this;
    once(event: string, listener: () => void): void;
    unref(): void;
    setNoDelay(on: boolean): void;
    write(bytes: Uint8Array): void;
    end(bytes: Uint8Array): void;
    destroy(error?: Error): void;
  }
  export interface ClientRequest {
    on(event: "upgrade", listener: (response: IncomingMessage, socket: Socket, head: Uint8Array) => void): this;
    reusedSocket: boolean;
    on(event: "socket", listener: (socket: Socket) => void): this;
    on(event: "response", listener: (response: IncomingMessage) => void): this;
    on(event: "error", listener: (error: Error) => void): this;
    end(body?: string | Uint8Array): void;
    destroy(error?: Error): void;
  }
  export function request(url: string, options: object): ClientRequest;
}

// Programs that are compiled with this file declare the module's named exports themselves.
declare module "node:async_hooks" {
  const hooks: { AsyncLocalStorage: new <Store>() => { run<T>(store: Store, call: () => T): T; getStore(): Store | undefined } };
  export default hooks;
}

declare module "node:https" {
  export { Agent, request } from "node:http";
}

declare module "node:buffer" {
  export interface Buffer extends Uint8Array<ArrayBuffer> {
    toString(encoding?: "base64" | "utf8" | "latin1", start?: number, end?: number): string;
    subarray(start?: number, end?: number): Buffer;
    readUInt16BE(offset: number): number;
    readUInt32BE(offset: number): number;
    writeUInt32BE(value: number, offset: number): void;
  }
  export const Buffer: {
    from(bytes: Uint8Array): Buffer;
    from(text: string, encoding: "base64" | "utf8" | "latin1"): Buffer;
    alloc(size: number): Buffer;
    allocUnsafe(size: number): Buffer;
    concat(parts: Uint8Array[]): Buffer;
    byteLength(text: string): number;
  };
}

declare module "node:fs" {
  export function writeSync(descriptor: number, text: string): void;
  export function statSync(path: string): { ino: number; mtimeMs: number; size: number; isFile(): boolean };
  export function existsSync(path: string): boolean;
  export function readFileSync(path: string, encoding: "utf8"): string;
  export function readFileSync(path: string): Uint8Array;
}

declare module "node:tls" {
  export function createSecureContext(options: object): unknown;
}

declare module "node:util" {
  export function isDeepStrictEqual(a: unknown, b: unknown): boolean;
  export function inspect(value: unknown, options: { breakLength: number; depth: number }): string;
}

declare module "node:process" {
  export const env: Record<string, string | undefined>;
  export const platform: string;
  export const arch: string;
  const process: {
    pid: number;
    env: typeof env;
    hrtime: object;
    argv: string[];
    stdout: { writableLength: number };
    stderr: { writableLength: number };
    cwd(): string;
    exit(code: number): never;
    kill(pid: number, signal: string): void;
    nextTick(callback: () => void): void;
    on(signal: string, listener: (signal: string) => void): void;
    off(signal: string, listener: (signal: string) => void): void;
  };
  export default process;
}

declare module "node:timers/promises" {
  const all: object;
  export default all;
  type Options = { signal?: AbortSignal; ref?: boolean };
  export function setTimeout(ms: number, value?: undefined, options?: Options): Promise<void>;
  export function setImmediate(): Promise<void>;
}

declare module "node:timers" {
  interface Timer {
    unref(): Timer;
  }
  export function setTimeout(callback: () => void, ms: number): Timer;
  export function clearTimeout(timer: Timer): void;
  export function setImmediate(callback: () => void): void;
}

declare module "node:crypto" {
  const all: object;
  export default all;
  interface Hash {
    update(data: string | Uint8Array, encoding?: "latin1"): Hash;
    digest(encoding: "base64" | "hex" | "latin1"): string;
  }
  export function createHash(name: string): Hash;
  export function randomBytes(size: number): import("node:buffer").Buffer;
}

declare module "node:http2" {
  export interface Stream extends AsyncIterable<Uint8Array> {
    on(event: "response", listener: (headers: Record<string, string | undefined>) => void): this;
    on(event: "error", listener: () => void): this;
    write(bytes: Uint8Array): void;
  }
  export interface Session {
    on(event: "error", listener: () => void): this;
    request(headers: object): Stream;
    ping(callback: () => void): void;
    destroy(error?: Error): void;
    connecting: boolean;
    destroyed: boolean;
  }
  export function connect(url: string, options: object): Session;
}

declare module "node:child_process" {
  export interface ChildProcess {
    stdin: { end(): void };
    stdout: { on(event: "data", listener: (bytes: Uint8Array) => void): void };
    on(event: "error", listener: (error: Error) => void): void;
    on(event: "close", listener: () => void): void;
  }
  export function spawn(program: string, args: string[], options: object): ChildProcess;
}

declare module "node:events" {
  export function setMaxListeners(count: number, target: EventTarget): void;
}

declare module "node:module" {
  export function syncBuiltinESMExports(): void;
  export function createRequire(from: string): { (name: string): unknown; resolve(name: string): string };
}

declare module "node:os" {
  export function hostname(): string;
}
