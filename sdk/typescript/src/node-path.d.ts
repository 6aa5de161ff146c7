// The functions of Node for paths, beside the parts in node.d.ts.

declare module "node:path" {
  export function dirname(path: string): string;
  export function resolve(...paths: string[]): string;
}
