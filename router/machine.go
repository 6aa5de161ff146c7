package router

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/router/internal/machine"
)

// The replicated part of the router, as other state machines use it; see package machine.
type (
	Machine     = machine.Machine     // the state machine of subscriptions and requests
	Ender       = machine.Ender       // a state machine that is told when requests end
	RequestEnd  = machine.RequestEnd  // how a request has ended
	CallAttempt = machine.CallAttempt // a request that may be retried
	Taken       = machine.Taken       // a delivery that another state machine has taken over
	Return      = machine.Return      // why such a delivery is handed back
)

// These are the reasons for handing a delivery back.
const (
	Unfinished = machine.Unfinished
	Failed     = machine.Failed
	Lost       = machine.Lost
	Rejected   = machine.Rejected
	Afresh     = machine.Afresh
)

// NewMachine returns a machine that keeps its retry delays and deadlines in t.
func NewMachine(t *timers.Table) *Machine {
	return machine.NewMachine(t)
}

// RightsToDefine returns the permissions that a caller needs to define a subscription.
func RightsToDefine(name, config []byte) []core.Right {
	return machine.RightsToDefine(name, config)
}
