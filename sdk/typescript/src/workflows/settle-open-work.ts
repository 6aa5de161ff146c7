// Waits for the steps, requests and children that code has left open. docs/internals/host-commands.md has the rules.

import type { Awaited } from "./branches.js";
import type { Copy } from "./copy.js";
import { hasLostRace, isAwaited } from "../runtime/awaited-promises.js";
import type { Message } from "../wire.js";

/** Waits for the owed work of a function that has succeeded, for at most the grace period. */
export async function awaitOpenWork(copy: Copy): Promise<void> {
  const { branches } = copy;
  copy.closeMailbox();
  await branches.whenAllWait(() => true);
  if (!hasOwedWork(copy)) return;
  const grace = copy.begin({ op: "grace" });
  copy.operations.set(grace, () => copy.operations.delete(grace));
  await branches.whenAllWait(() => !copy.operations.has(grace) || copy.timedOut || !hasOwedWork(copy));
}

/** Pauses a run whose function returns before it has seen its cancellation, and would still start work that it has just called. */
export function refuseLateWork(copy: Copy): void {
  const { turn, branches } = copy;
  if (branches.runCanceled || !turn.news?.some((news: Message) => news.cancel)) return;
  const isLate = ({ op, begunIn, promise }: Awaited) => (op === "step" || op === "child") && begunIn === turn && !isAwaited(promise ?? {});
  if (!hasOwedWork(copy, 0, isLate)) return;
  const remedy = "await the call, or make it on ctx.withoutCancel() if it must run anyway";
  copy.judge.refuse(`the run is canceled, but its function calls a step or a child and returns without waiting: ${remedy}`);
}

/** Reports whether a compensation may have left work. The numbers of its operations are above `before`. */
export function mustAwaitCompensation(copy: Copy, before: number): boolean {
  return copy.settles || (hasOwedWork(copy, before) && copy.adopts("edri.endings"));
}

/** Waits for the work that a compensation has left. */
export async function awaitCompensation(copy: Copy, before: number): Promise<void> {
  const { branches, operations } = copy;
  const isDone = () => !hasOwedWork(copy, before);
  // An async function that awaits this work may have lost a race, so such work gets only the grace period.
  const mayHaveLost = () => hasOwedWork(copy, before, ({ promise }) => !!promise && isAwaited(promise));
  await branches.whenAllWait(() => isDone() || mayHaveLost());
  if (isDone()) return;
  const grace = copy.begin({ op: "grace" });
  operations.set(grace, () => operations.delete(grace));
  await branches.whenAllWait(() => !operations.has(grace) || isDone());
  if (operations.delete(grace)) copy.command({ op: "cancel", seq: grace });
}

/** Reports whether the code still wants any open work with a number above `after` to be done. */
function hasOwedWork(copy: Copy, after = 0, counts: (work: Awaited) => boolean = () => true): boolean {
  for (const [seq, awaited] of copy.branches.awaited) if (seq > after && isOwed(awaited) && counts(awaited)) return true;
  return false;
}

function isOwed({ op, onClose, canceled, promise, isUsed }: Awaited): boolean {
  const isWork = op === "child" ? onClose === "default" : op !== "timer" && op !== "event";
  return isWork && !canceled && !isUsed && !(promise && hasLostRace(promise));
}
