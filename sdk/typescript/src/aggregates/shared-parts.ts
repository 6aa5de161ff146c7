// A state may have one object in two places, such as a list and an index.
// JSON makes two objects of it, and evolve would then change only one. So a snapshot lists such places.

type Path = string[];
type Parts = Record<string, unknown>;

/** The path of each repeated object, together with its first path. */
export type Shared = [Path, Path][];

export function findShared(state: unknown): Shared {
  const firstPaths = new Map<object, Path>();
  const shared: Shared = [];
  const visit = (value: object, path: Path) => {
    const first = firstPaths.get(value);
    if (first) return void shared.push([path, first]);
    firstPaths.set(value, path);
    for (const [name, part] of Object.entries(value)) if (typeof part === "object" && part !== null) visit(part, [...path, name]);
  };
  if (typeof state === "object" && state !== null) visit(state, []);
  return shared;
}

/** Restores the result of findShared in a decoded state. Returns false if that does not fit. */
export function shareAgain(state: unknown, shared: Shared): boolean {
  const has = (owner: unknown, name: string) => typeof owner === "object" && owner !== null && Object.hasOwn(owner, name);
  const at = (path: Path) => path.reduce((owner, name) => (has(owner, name) ? (owner as Parts)[name] : undefined), state);
  return shared.every(([path, first]) => {
    const owner = at(path.slice(0, -1));
    const name = path[path.length - 1];
    return has(owner, name) && at(first) !== undefined && Reflect.set(owner as Parts, name, at(first));
  });
}
