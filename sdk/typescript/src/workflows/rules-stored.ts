// The versions of the replay rules. A run keeps the rules with which it began, and the host names them.

import type { Message } from "../wire.js";

/** From these rules on, a run can take up a change of the SDK, and its values are checked. */
export const rulesThatAdopt = 5;
const currentRules = 7;

/** Takes a run's start, or the message of one of its steps. The host leaves out rules below rulesThatAdopt. */
export function hasOlderRules({ rules = 0 }: Message): boolean {
  return rules < currentRules;
}
