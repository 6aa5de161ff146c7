// The error of a value or an effect that the SDK refuses. A retry would repeat the work and the refusal.

const maxCauses = 10;
const refusals = new WeakSet<Error>();

/** Marks an error as a refusal. It keeps its class, by which programs catch it. */
export function unsendable<T>(error: T): T {
  if (error instanceof Error) refusals.add(error);
  return error;
}

/** Calls a function that only encodes, and marks its error. */
export function refusing<T>(encode: () => T): T {
  try {
    return encode();
  } catch (error) {
    throw unsendable(error);
  }
}

/** Reports whether an error or one of its causes is a refusal. */
export function isUnsendable(error: unknown, depth = maxCauses): boolean {
  return error instanceof Error && (refusals.has(error) || (depth > 0 && isUnsendable(error.cause, depth - 1)));
}
