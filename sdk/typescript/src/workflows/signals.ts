// Waits for one signal.

import type { WaitOptions } from "./context.js";
import type { Copy } from "./copy.js";
import { Failure } from "../errors.js";
import { timedOut } from "../operations/failures.js";
import { isAwaited } from "../runtime/awaited-promises.js";
import { receiveEagerly } from "./signals-stored.js";
import type { Waiter } from "./scope.js";
import type { Waits } from "./waits.js";
import type { Message } from "../wire.js";

/**
 * Takes a signal only while the code awaits the promise. It takes none during the call,
 * because the promise may be about to lose a race.
 */
export function receive(copy: Copy, waits: Waits, names: string[], options: WaitOptions, read: (signal: Message) => unknown): Promise<unknown> {
  if (!copy.tracksInterest) return receiveEagerly(waits, names, options, read);
  const { timeout } = options;
  const what = `signal ${names.join(" or ")}`;
  const hasSignal = () => copy.mailbox.some(({ name }) => names.includes(name));
  const promise = waits.wait(options.signal, undefined, what, (settle) => {
    let stopTimer: (() => void) | undefined;
    let isDue = false;
    let wasWanted = false;
    const stop = () => {
      stopTimer?.();
      return copy.waiters.delete(waiter);
    };
    // A signal that has come in time suspends the timeout, until another wait takes that signal.
    const checkTimeout = (): boolean => {
      if (timeout === undefined || hasSignal()) return false;
      stopTimer ??= waits.timer(timeout, () => {
        isDue = true;
        checkTimeout();
      });
      if (!isDue) return false;
      stop();
      settle(() => Promise.reject(new Failure(timedOut, `no ${what} within ${timeout}`)));
      return true;
    };
    const waiter: Waiter = {
      get signals() {
        return isAwaited(promise) ? names : [];
      },
      wake() {
        const isWanted = isAwaited(promise);
        if (isWanted && !wasWanted) copy.reads("peek"); // the code may await it in a later turn than the call
        wasWanted = isWanted;
        const signal = isWanted && waits.take(names);
        if (!signal) return checkTimeout();
        stop();
        settle(() => read(signal));
        return true;
      },
    };
    copy.reads("peek");
    checkTimeout();
    copy.waiters.add(waiter);
    return stop;
  });
  return promise;
}
