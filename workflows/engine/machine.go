package engine

import (
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router"
	"github.com/edri-io/edri/timers"
	"github.com/edri-io/edri/workflows/engine/internal/apply"
)

// Requests sends the requests of runs, and cancels them.
type Requests interface {
	SendIn(tx *core.Tx, stream, encoded []byte, timeout time.Duration) (event.Position, error)
	CancelIn(tx *core.Tx, request event.Position) error
}

// Ender is a state machine that is notified when runs end, so that it can continue work that waits for its runs.
type Ender interface {
	// Name returns the name of the state machine.
	Name() string
	// RunEnded is called during apply when a run ends and no other run continues it. tx uses the Ender's own table.
	// number identifies the first run of the chain. An error stops the node.
	RunEnded(tx *core.Tx, number uint64) error
}

// StepTimer receives the duration of a step attempt. Apply calls it, so it must not block.
type StepTimer func(failed bool, took time.Duration)

// Machine is the replicated state machine of workflow runs.
type Machine struct {
	// Limits are the limits that Check applies to events. The default is event.DefaultLimits. Set them before the
	// node is opened.
	Limits event.Limits

	applier *apply.Machine
}

var (
	_ timers.Owner = (*Machine)(nil)
	_ router.Ender = (*Machine)(nil)
)

// NewMachine returns a machine that registers itself with t and keeps its timers there. It sends its requests
// through r, which must notify the machine when a request ends.
func NewMachine(t *timers.Table, r Requests) *Machine {
	m := &Machine{Limits: event.DefaultLimits()}
	m.applier = apply.New(t, r, &m.Limits)
	return m
}

// Name implements timers.Owner.
func (m *Machine) Name() string { return m.applier.Name() }

// StateMachine returns the machine with its table of operations.
func (m *Machine) StateMachine() core.StateMachine { return m.applier.StateMachine() }

// Tell registers an Ender. Call it before the node is opened.
func (m *Machine) Tell(e Ender) { m.applier.Tell(e) }

// Delay registers the state machine that appends delayed events. Call it before the node is opened.
func (m *Machine) Delay(by core.Machine) { m.applier.Delay(by) }

// Fire implements timers.Owner.
func (m *Machine) Fire(tx *core.Tx, t timers.Timer, payload []byte) error {
	return m.applier.Fire(tx, t, payload)
}

// Fired grants the queue permits that were freed by all timers of one log entry. If each timer granted permits
// separately, the order of the timers would decide which key gets a permit, instead of priority and fairness.
func (m *Machine) Fired(tx *core.Tx) error { return m.applier.Fired(tx) }

// RequestEnded implements router.Ender. It delivers a response to the waiting run, in the same commit that produced
// the response.
func (m *Machine) RequestEnded(tx *core.Tx, request event.Position, end router.RequestEnd) error {
	return m.applier.RequestEnded(tx, request, end)
}

// CheckStart validates an encoded edri.v1.StartRun. The run's id may be missing.
func (m *Machine) CheckStart(body []byte) error { return m.applier.CheckStart(body) }

// StartIn starts a run in the transaction of another state machine. id is used if body has no run id. scheduled is
// the time for which the run was scheduled.
//
// number identifies the run's chain. It is 0 if an open run with the same id is used instead. position is the
// position of the run's first event. An *event.Error means that nothing was started.
func (m *Machine) StartIn(tx *core.Tx, body []byte, id string, scheduled int64) (number uint64, position event.Position, err error) {
	return m.applier.StartIn(tx, body, id, scheduled)
}

// CancelIn requests the cancellation of the last run of a chain, and reports whether that run has ended. It changes
// nothing unless tx has permission to start runs of the workflow.
func (m *Machine) CancelIn(tx *core.Tx, number uint64) (ended bool, err error) {
	return m.applier.CancelIn(tx, number)
}
