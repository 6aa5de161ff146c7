// The option passSignal of a start.

import type { StartOptions } from "../types.js";
import { unsendable } from "../warnings/refusals.js";

/** Returns the option as it is sent. Throws TypeError if the start's other options could lose the signal. */
export function encodePassSignal({ passSignal, signal, id, conflict, reuse = "always", cause }: StartOptions): true | undefined {
  if (!passSignal) return undefined;
  if (signal && id && conflict === "use" && reuse === "always" && !cause) return true;
  const remedy = 'pass a signal, an id and conflict "use", and leave out reuse and cause';
  throw unsendable(new TypeError(`passSignal does not work with these options: ${remedy}`));
}
