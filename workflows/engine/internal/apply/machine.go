package apply

import (
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/workflows/engine/internal/calls"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// Machine is the replicated state machine of workflow runs.
type Machine struct {
	timers   *timers.Table
	requests calls.Requests
	// current holds the state of the operation in progress, and is nil between operations. Package core calls
	// Machine.appended in the middle of an operation that appends an event. That method must see the changes to runs
	// that are not written yet.
	current *execution
	spare   *execution // has ended; the next one reuses its memory
	// woken names the queues whose timers have fired, and that the method Fired has yet to process. It is empty between
	// operations.
	woken   []string
	limits  *event.Limits
	enders  []Ender
	delayer core.StateMachine

	Meter Meter
	// Expired, if set, gets each run that retention is about to delete. It must not keep its arguments.
	Expired func(*rows.Run, rows.Outcome)
	// IDFreed, if set, is called when the last run with an id is deleted. Its changes may be rolled back.
	IDFreed func(tx *core.Tx, id string) error
}

// New returns a state machine, and registers it with the timer table. The machine keeps the pointer to the event
// limits, and reads them each time it validates an operation.
func New(t *timers.Table, r calls.Requests, limits *event.Limits) *Machine {
	m := &Machine{timers: t, requests: r, limits: limits}
	t.Register(m)
	return m
}

// checker returns the validator for the operation advance_run, with this node's settings.
func (m *Machine) checker() runop.AdvanceChecker {
	return runop.AdvanceChecker{Limits: m.limits, Delayer: &m.delayer}
}

// Name implements timers.Owner.
func (m *Machine) Name() string { return rows.Table }

// Fired lets waiting work in queues proceed, after all timers of a Raft log entry have fired. If each timer did that
// itself, the order of the timers would decide which work goes first, instead of priority and round-robin order.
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
