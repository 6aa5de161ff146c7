package router

import (
	"log/slog"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/router/internal/leader"
)

// Router is the state machine of subscriptions and requests. On the leader it also hands events out to members.
type Router struct {
	*Machine
	*leader.Leader
}

// New returns a router that stores its timers in the given table.
func New(t *timers.Table, logger *slog.Logger) *Router {
	m := NewMachine(t)
	return &Router{m, leader.New(m.CheckSend, logger)}
}

// StateMachine returns the state machine, with the hooks that the leader needs.
func (r *Router) StateMachine() core.StateMachine { return r.WithHooks(r.Machine.StateMachine()) }

// The members of subscriptions; see package leader.
type (
	Join     = leader.Join     // the parameters with which a member joins
	Fetch    = leader.Fetch    // the parameters for pulling one batch of events
	Member   = leader.Member   // receives the events of a subscription
	Delivery = leader.Delivery // an event on its way to a member
	Held     = leader.Held     // a delivery that a member is handling
	Response = leader.Response // a member's answer to a request that is not recorded
)

// The status of subscriptions; see package leader.
type (
	Info    = leader.Info    // the status of one subscription
	Backlog = leader.Backlog // its unfinished events
	Handled = leader.Handled // its progress up to a position
	Stats   = leader.Stats   // the counters of a node
	Timers  = leader.Timers  // callbacks that receive the durations of deliveries
)

// MaxPendingListed is the maximum length of Backlog.Pending.
const MaxPendingListed = leader.MaxPendingListed

// Verbs lists the ways in which an attempt can end, in the order of Stats.Settled.
var Verbs = leader.Verbs

// MayMatchStored reports whether a new subscription with an encoded config could select a stored event.
func MayMatchStored(v *core.View, name string, config []byte) (bool, error) {
	return leader.MayMatchStored(v, name, config)
}
