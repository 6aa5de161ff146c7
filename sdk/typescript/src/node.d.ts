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
    setEncoding(encoding: "utf8"): void;
  }
  export interface ClientRequest {
    reusedSocket: boolean;
    on(event: "socket", listener: (socket: { once(event: string, listener: () => void): void }) => void): this;
    on(event: "response", listener: (response: IncomingMessage) => void): this;
    on(event: "error", listener: (error: Error) => void): this;
    end(body?: string): void;
    destroy(error?: Error): void;
  }
  export function request(url: string, options: object): ClientRequest;
}

declare module "node:https" {
  export { Agent, request } from "node:http";
}

declare module "node:buffer" {
  export const Buffer: {
    from(bytes: Uint8Array): { toString(encoding: "base64"): string };
    from(text: string, encoding: "base64"): Uint8Array;
  };
}

declare module "node:fs" {
  export function existsSync(path: string): boolean;
  export function readFileSync(path: string, encoding: "utf8"): string;
  export function readFileSync(path: string): Uint8Array;
}

declare module "node:tls" {
  export function createSecureContext(options: object): unknown;
}

declare module "node:util" {
  export function inspect(value: unknown, options: { breakLength: number; depth: number }): string;
}

declare module "node:process" {
  export const env: Record<string, string | undefined>;
}

declare module "node:timers/promises" {
  export function setTimeout(ms: number, value?: undefined, options?: { signal?: AbortSignal }): Promise<void>;
}
