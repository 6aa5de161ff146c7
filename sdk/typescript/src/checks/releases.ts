// Compares releases of edri: the release that a program declares, and the release of a node.

import { VERSION } from "../version.js";

/** The release whose behavior every program has. */
export const oldestDefaults = "0.7";

/** Throws unless the option defaults names a release from the oldest up to the SDK's own. */
export function checkDefaults(declared: string): void {
  const option = `defaults ${JSON.stringify(declared.slice(0, 20))}`;
  if (!/^\d{1,4}\.\d{1,4}$/.test(declared) || !isAtLeast(declared, oldestDefaults)) {
    throw new TypeError(`${option} is not supported: every program has the behavior of ${oldestDefaults}, so remove the option`);
  }
  if (!isAtLeast(VERSION, declared)) {
    throw new TypeError(`${option} needs edri ${declared} or later, but this is edri ${VERSION}: upgrade edri`);
  }
}

/** Reports whether a version, such as "0.8.1", belongs to a release, such as "0.8", or to a later release. */
export function isAtLeast(version: string, release: string): boolean {
  return rank(version) >= rank(release);
}

/** A string that is no version ranks below all releases. */
function rank(version: string): number {
  const parts = /^v?(\d{1,4})\.(\d{1,4})/.exec(version);
  return parts ? Number(parts[1]) * 10_000 + Number(parts[2]) : -1;
}
