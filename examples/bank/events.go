package main

import "github.com/edri-io/edri/schema"

const (
	depositedEuros schema.Notification[DepositedEuros] = "account.deposited" // from before there were cents
	deposited      schema.Notification[Deposited]      = "account.deposited.v2"
	withdrawn      schema.Notification[Withdrawn]      = "account.withdrawn"
)

// Change is an event of an account.
type Change interface {
	// Amount returns by how many cents the event changes the balance.
	Amount() int
}

// The data of the events.
type (
	DepositedEuros struct {
		Euros int `json:"euros"`
	}
	Deposited struct {
		Cents int `json:"cents"`
	}
	Withdrawn struct {
		Cents int `json:"cents"`
	}
)

func (e DepositedEuros) Amount() int { return 100 * e.Euros }
func (e Deposited) Amount() int      { return e.Cents }
func (e Withdrawn) Amount() int      { return -e.Cents }
