// Where this package's files are. A bundler may have merged them with the program's files.

import { fileURLToPath } from "node:url";

/** The URL of this file. It is empty in a CommonJS bundle. */
export const ownURL: string = import.meta.url ?? "";

// A stack names an ES module by its URL, and a CommonJS module by its path.
const folder = /^(file:.*\/)location\.[jt]s$/.exec(ownURL)?.[1];
const spellings = folder ? [folder, fileURLToPath(folder)] : [];

/** Reports whether a line of a stack names a file of this package. */
export function isOwnFrame(frame: string): boolean {
  return spellings.some((spelling) => frame.includes(spelling));
}
