package main

import (
	"fmt"

	"github.com/edri-io/edri/decider"
	"github.com/edri-io/edri/schema"
)

// Account is the state that the events of a stream lead to.
type Account struct {
	Balance int `json:"balance"` // in cents
}

// Withdraw is a command.
type Withdraw struct {
	Cents int `json:"cents"`
}

var accounts = decider.Decider[Account, Withdraw, Change]{
	Events: []schema.Type{depositedEuros, deposited, withdrawn},
	Evolve: func(a Account, e Change) Account { return Account{a.Balance + e.Amount()} },
	Decide: func(a Account, w Withdraw) ([]Change, error) {
		if a.Balance < w.Cents {
			return nil, fmt.Errorf("the account has only %d cents", a.Balance)
		}
		return []Change{Withdrawn(w)}, nil
	},
	Snapshots: "accounts-1",
}
