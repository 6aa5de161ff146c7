package apply

import (
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/timers"
	"github.com/edri-io/edri/workflows/engine/internal/calls"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// Machine is the replicated state machine of workflow runs.
type Machine struct {
	timers   *timers.Table
	requests calls.Requests
	// current is nil between operations. Appended is called for its
	// own events too, and must find runs as they are, not as their rows still are.
	current *execution
	// woken names the queues that wait for Fired. It is empty between operations.
	woken   []string
	limits  *event.Limits
	enders  []Ender
	delayer core.StateMachine

	Meter Meter
}

// New returns a machine that has registered itself with t. Checks read limits when they run.
func New(t *timers.Table, r calls.Requests, limits *event.Limits) *Machine {
	m := &Machine{timers: t, requests: r, limits: limits}
	t.Register(m)
	return m
}

// checker returns the checks of advances, with this node's settings.
func (m *Machine) checker() runop.AdvanceChecker {
	return runop.AdvanceChecker{Limits: m.limits, Delayer: &m.delayer}
}

// Name implements timers.Owner.
func (m *Machine) Name() string { return rows.Table }

// Fired grants the permits that the timers of an entry have freed. If each timer granted its own,
// the order of the timers would choose among the keys, and not priority and turn.
func (m *Machine) Fired(tx *core.Tx) error {
	names := m.woken
	m.woken = nil
	for _, name := range names {
		err := m.within(tx, func(x *execution) error { return x.permits.Touch(name) })
		if err != nil {
			return err
		}
	}
	return nil
}

// appended: the runs that wait for an event have it, in the
// commit that appended it.
func (m *Machine) appended(tx *core.Tx, e core.Appended) error {
	h, err := event.ScanHeader(e.Event)
	if err != nil {
		return fmt.Errorf("%w: event: %v", core.ErrUndecodable, err)
	}
	if tx.Feature() < feature.AwaitedStamps {
		e.Revision = 0
	}
	return m.within(tx, func(x *execution) error { return x.waits.Appended(e, h) })
}
