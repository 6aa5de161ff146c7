package engine

import (
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router"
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
	// RunEnded is called in the commit that ends a run, unless a new run takes over, as with continue-as-new. It gets
	// the run's number, or the number of its first predecessor if it has any. The transaction uses the Ender's own
	// table. An error stops the node.
	RunEnded(tx *core.Tx, number uint64) error
}

// StepTimer receives the duration of a step attempt. The goroutine that applies the Raft log calls it, so
// it must not block.
type StepTimer func(failed bool, took time.Duration)

// Machine is the replicated state machine of workflow runs.
type Machine struct {
	// Limits are the limits for events, such as their size, that apply when an operation is validated. The default is
	// event.DefaultLimits. Set them before the node is opened.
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

// Tell registers a state machine to be notified when runs end. Call it before the node is opened.
func (m *Machine) Tell(e Ender) { m.applier.Tell(e) }

// Delay registers the state machine that appends delayed events. Call it before the node is opened.
func (m *Machine) Delay(by core.Machine) { m.applier.Delay(by) }

// Fire implements timers.Owner.
func (m *Machine) Fire(tx *core.Tx, t timers.Timer, payload []byte) error {
	return m.applier.Fire(tx, t, payload)
}

// Fired is called after all timers of one Raft entry have fired. It gives the queue capacity that they freed to waiting
// runs and steps. If each timer did that separately, the order of the timers would decide which work starts, instead of
// priority and fairness.
func (m *Machine) Fired(tx *core.Tx) error { return m.applier.Fired(tx) }

// RequestEnded implements router.Ender. It delivers a response to the waiting run, in the same commit that produced
// the response.
func (m *Machine) RequestEnded(tx *core.Tx, request event.Position, end router.RequestEnd) error {
	return m.applier.RequestEnded(tx, request, end)
}

// CheckStart validates an encoded edri.v1.StartRun. The run's id may be missing.
func (m *Machine) CheckStart(body []byte) error { return m.applier.CheckStart(body) }

// StartIn starts a run in the transaction of another state machine. It uses the given id if the encoded request has no
// run id. The last argument is the time for which the run was scheduled.
//
// It returns the new run's number and the position of its first event. The number also stands for the run's later
// successors. It is 0 if an unfinished run with the same id is used instead. An *event.Error means that nothing was
// started.
func (m *Machine) StartIn(tx *core.Tx, body []byte, id string, scheduled int64) (number uint64, position event.Position, err error) {
	return m.applier.StartIn(tx, body, id, scheduled)
}

// CancelIn requests the cancellation of a run, or of its latest successor if new runs have continued it. It reports
// whether that run has ended. It changes nothing unless tx has permission to start runs of the workflow.
func (m *Machine) CancelIn(tx *core.Tx, number uint64) (ended bool, err error) {
	return m.applier.CancelIn(tx, number)
}
