// Only runs with older rules need this file.

import type { WaitOptions } from "./context.js";
import type { Waits } from "./waits.js";
import type { Message } from "../wire.js";

/** Takes a signal as soon as there is one, whether or not the code awaits the promise. */
export function receiveEagerly(waits: Waits, names: string[], options: WaitOptions, read: (signal: Message) => unknown): Promise<unknown> {
  return waits.waitFor(options, `signal ${names.join(" or ")}`, names, () => {
    const signal = waits.take(names);
    return signal && (() => read(signal));
  });
}
