package cron

import (
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/event"
)

// Requests has the parts of the router's machine that this one needs.
type Requests interface {
	SendIn(tx *core.Tx, stream, encoded []byte, timeout time.Duration) (event.Position, error)
	CancelIn(tx *core.Tx, request event.Position) error
}

// Machine is the replicated state machine of schedules and delayed events.
type Machine struct {
	timers   *timers.Table
	requests Requests
	keys     core.StateMachine
	// Runs are those that schedules start; nil: none. They are set before the node is
	// opened, and must tell of their ends (RunEnded).
	Runs Runs
	// Limits are for delayed events, in Check; by default event.DefaultLimits. They are set
	// before the node is opened.
	Limits event.Limits
}

var _ timers.Owner = (*Machine)(nil)

// NewMachine returns a machine whose delayed events are timers of a table, where it
// registers itself. Its requests are those of r, which must tell it of their ends, and its
// keys those of the machine of package managers/kv; nil: none.
func NewMachine(t *timers.Table, r Requests, keys core.Machine) *Machine {
	m := &Machine{timers: t, requests: r, Limits: event.DefaultLimits()}
	if keys != nil {
		m.keys = keys.StateMachine()
	}
	t.Register(m)
	return m
}

// Name implements timers.Owner.
func (m *Machine) Name() string { return machineName }
