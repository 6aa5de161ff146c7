// The parts of Node that a worker uses, beside the parts in node.d.ts.

declare module "node:worker_threads" {
  interface Port {
    on<T>(event: "message" | "error", listener: (value: T) => void): this;
    postMessage(message: unknown): void;
  }
  export interface Worker extends Port {
    terminate(): Promise<void>;
  }
  export const Worker: new (file: URL, options: object) => Worker;
  export const parentPort: Port;
  export const workerData: unknown;
}

declare module "node:inspector" {
  export function url(): string | undefined;
  export class Session {
    connectToMainThread(): void;
    post(
      method: string,
      parameters: object,
      callback: (error: unknown, answer?: { result: { value: unknown } }) => void,
    ): void;
    disconnect(): void;
  }
}

declare module "node:url" {
  export function fileURLToPath(url: string): string;
}

declare module "node:vm" {
  export function runInThisContext(code: string): unknown;
}

declare module "node:http" {
  const all: object;
  export default all;
}

declare module "node:https" {
  const all: object;
  export default all;
}
