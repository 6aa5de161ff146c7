"""Keeps bank accounts as events. docs/guides/events/event-sourcing.md explains it."""

from __future__ import annotations

from dataclasses import dataclass

import edri


@edri.event("account.deposited.v2")
@dataclass
class Deposited:
    cents: int


@edri.event("account.withdrawn")
@dataclass
class Withdrawn:
    cents: int


@dataclass
class Withdraw:
    cents: int


@dataclass
class Account:
    balance: int = 0


def evolve(account: Account, event: Deposited | Withdrawn) -> Account:
    return Account(account.balance + (event.cents if isinstance(event, Deposited) else -event.cents))


def decide(account: Account, command: Withdraw) -> list[Deposited | Withdrawn]:
    if account.balance < command.cents:
        raise ValueError(f"the account has only {account.balance} cents")
    return [Withdrawn(command.cents)]


accounts = edri.Decider(Account, evolve, decide, events=[Deposited, Withdrawn], snapshots="accounts-1")
