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
	// current is the execution in progress, or nil between operations. Core also calls appended for the engine's own
	// events, and that call must see changes to runs that are not written yet.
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

// Fired grants permits after all timers of a log entry have fired. If each timer granted permits itself, the order of
// the timers would decide which key is served, instead of priority and turn.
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

// appended delivers an event to the runs that wait for it, in the commit that appends the event.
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
