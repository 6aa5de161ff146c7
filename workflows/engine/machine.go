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

// Ender is a state machine that is told of the ends of runs, to go on where one of its own
// was awaited.
type Ender interface {
	// Name is that of the state machine.
	Name() string
	// RunEnded is called in apply, with the Ender's own table, when a run has ended that no
	// other continues; number is that of the first of its chain. An error stops the node.
	RunEnded(tx *core.Tx, number uint64) error
}

// StepTimer takes the duration of an attempt at a step. Apply calls it, so it must not block.
type StepTimer func(failed bool, took time.Duration)

// Machine is the replicated state machine of workflow runs.
type Machine struct {
	// Limits are those that Check applies to events, by default event.DefaultLimits. They are
	// set before the node is opened.
	Limits event.Limits

	applier *apply.Machine
}

var (
	_ timers.Owner = (*Machine)(nil)
	_ router.Ender = (*Machine)(nil)
)

// NewMachine returns a machine whose timers are those of a table, where it registers
// itself. Its requests are those of r, which must tell it of their ends.
func NewMachine(t *timers.Table, r Requests) *Machine {
	m := &Machine{Limits: event.DefaultLimits()}
	m.applier = apply.New(t, r, &m.Limits)
	return m
}

// Name implements timers.Owner.
func (m *Machine) Name() string { return m.applier.Name() }

// StateMachine returns the machine with its table of operations.
func (m *Machine) StateMachine() core.StateMachine { return m.applier.StateMachine() }

// Tell makes an Ender known, before the node is opened.
func (m *Machine) Tell(e Ender) { m.applier.Tell(e) }

// Delay makes the machine known that appends events later, before the node is opened.
func (m *Machine) Delay(by core.Machine) { m.applier.Delay(by) }

// Fire implements timers.Owner.
func (m *Machine) Fire(tx *core.Tx, t timers.Timer, payload []byte) error {
	return m.applier.Fire(tx, t, payload)
}

// Fired grants the permits that the timers of an entry have freed. If each timer granted its own,
// the order of the timers would choose among the keys, and not priority and turn.
func (m *Machine) Fired(tx *core.Tx) error { return m.applier.Fired(tx) }

// RequestEnded implements router.Ender: the run that waits for a response has it, in the
// commit that made it.
func (m *Machine) RequestEnded(tx *core.Tx, request event.Position, end router.RequestEnd) error {
	return m.applier.RequestEnded(tx, request, end)
}

// CheckStart checks an edri.v1.StartRun that may be without an id.
func (m *Machine) CheckStart(body []byte) error { return m.applier.CheckStart(body) }

// StartIn starts a run in the transaction of another machine; id is that of a run whose
// start has none, and scheduled the time for which it is started. number names its chain, 0: a
// run of the id was under way, and is used. position is that of its first event. An
// *event.Error says that nothing was started.
func (m *Machine) StartIn(tx *core.Tx, body []byte, id string, scheduled int64) (number uint64, position event.Position, err error) {
	return m.applier.StartIn(tx, body, id, scheduled)
}

// CancelIn asks the last run of a chain to end, and reports whether it has ended. It leaves the run
// alone unless tx has the right to start runs of its workflow.
func (m *Machine) CancelIn(tx *core.Tx, number uint64) (ended bool, err error) {
	return m.applier.CancelIn(tx, number)
}
