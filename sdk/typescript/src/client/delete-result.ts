// The result of a call that deletes something.

import { hasCode } from "../errors.js";

/** Waits for a deletion, and reports whether there was something to delete. */
export async function existed(deleting: Promise<unknown>): Promise<boolean> {
  try {
    await deleting;
    return true;
  } catch (error) {
    if (hasCode(error, "not_found")) return false;
    throw error;
  }
}
