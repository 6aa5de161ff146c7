// Keeps bank accounts as events. docs/guides/events/event-sourcing.md explains it.

import { decider } from "edri";

export type Account = { balance: number };
export type Withdraw = { type: "Withdraw"; cents: number };
export type Change = { type: "account.deposited.v2" | "account.withdrawn"; data: { cents: number } };

export const accounts = decider<Account, Withdraw, Change>({
  events: ["account.deposited.v2", "account.withdrawn"],
  initial: () => ({ balance: 0 }),
  evolve: ({ balance }, { type, data }) => ({ balance: balance + (type === "account.withdrawn" ? -data.cents : data.cents) }),
  decide({ balance }, { cents }) {
    if (balance < cents) throw new RangeError(`the account has only ${balance} cents`);
    return [{ type: "account.withdrawn", data: { cents } }];
  },
  snapshots: "accounts-1",
});
