// The messages of calls that no node has served.

import { EdriError } from "../errors.js";
import type { Tries } from "./tries.js";

const advice = "If most nodes are down or cannot reach each other, see docs/incidents/no-leader.md";

/** reasons has each node's last failure by URL. That of a node which was not reached begins with its URL. */
export function describeOutage({ reasons, inDoubt, ifUnanswered }: Tries, last: string): string {
  if (ifUnanswered && inDoubt && last.endsWith("no answer in time")) return `${ifUnanswered} (${last})`;
  const answers = [...reasons].map(([url, reason]) => (reason.startsWith(url) ? reason : `${url}: ${reason}`));
  if (![...reasons.values()].includes(last)) answers.push(last);
  const text = `no node could answer in time: ${answers.join("; ")}`;
  const leaderless = /no leader is known|the leader cannot be reached/.test(text);
  const unreached = [...reasons].filter(([url, reason]) => reason.startsWith(url)).length;
  return leaderless || unreached > Math.max(1, reasons.size / 2) ? `${text}. ${advice}` : text;
}

/** The default logger of a client. It prints an outage as one line, because the stack has only the SDK's calls. */
export function warnOnConsole(message: string, error: unknown): void {
  if (error instanceof EdriError && error.code === "unavailable" && message.includes(error.detail)) console.warn(message);
  else console.warn(message, error);
}
