// Identifies the code that computes a decider's state, so that a load can tell the snapshots of other code.
//
// JavaScript cannot show which functions and constants evolve uses. So the digest has the whole file that defines the decider,
// and all files that it imports by a relative path, directly or through others.

import { createHash, randomUUID } from "node:crypto";
import { existsSync, readFileSync, statSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { deepTypeError, placeOf } from "../runtime/guards.js";

// A file may be replaced while its code still runs, so it is read only once.
const fileHashes = new Map<string, string>();

// A match in a comment or a string does no harm: it adds a file to the digest at most.
const relativeImport = /\b(?:from|import|require)\s*\(?\s*["'](\.\.?(?:\/[^"'\n]*)?)["']/g;
// CommonJS and the loaders of TypeScript complete a path in these ways.
const endings = ["", ".js", ".ts", ".tsx", ".json", "/index.js", "/index.ts"];

/** Returns the digest of these texts, and of the program's file that has made the current call. */
export function codeDigest(texts: readonly string[]): string {
  const file = callingFile();
  if (!fileHashes.has(file)) fileHashes.set(file, hashWithImports(file));
  return hash(JSON.stringify([fileHashes.get(file), ...texts])).slice(0, 16);
}

/** Returns the file that runs. A usual stack has the names from source maps, and these files may be missing or outdated. */
function callingFile(): string {
  const errors = Error as { prepareStackTrace?: (error: Error, sites: { getFileName(): unknown }[]) => string };
  const usual = errors.prepareStackTrace;
  errors.prepareStackTrace = (_, sites) => sites.map((site) => `  at ${String(site.getFileName() ?? "<none>")}:1:1`).join("\n");
  try {
    return placeOf(deepTypeError(""), "").replace(/:\d+$/, "");
  } finally {
    errors.prepareStackTrace = usual;
  }
}

function hashWithImports(first: string): string {
  const files = new Set([first]); // the loop also visits the files that it adds
  const hashes: string[] = [];
  try {
    for (const file of files) {
      const code = readFileSync(file, "utf8");
      hashes.push(hash(code));
      for (const [, path] of code.matchAll(relativeImport)) {
        for (const imported of filesOf(resolve(dirname(file), path))) files.add(imported);
      }
    }
  } catch {
    return randomUUID(); // the code comes from eval, so each process computes its own snapshots
  }
  return hash(hashes.join());
}

/** Returns the existing files that the path of an import can mean. In TypeScript, "a.js" can mean "a.ts". */
function filesOf(path: string): string[] {
  const candidates = [...endings.map((ending) => path + ending), path.replace(/\.([cm]?)js(x?)$/, ".$1ts$2")];
  return candidates.filter((file) => existsSync(file) && statSync(file).isFile());
}

function hash(data: string): string {
  return createHash("sha256").update(data).digest("hex");
}
