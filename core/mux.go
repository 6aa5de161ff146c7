package core

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/log"
)

// StateMachine executes some operations of commits, in the transaction of the whole commit
// and with rows of its own. The functions may be nil.
type StateMachine struct {
	// Name names the machine and its table in the state: lower-case letters, not one of
	// the core's own tables. It never changes.
	Name string
	// Ops are its operations, whose numbers are fields of edri.v1.Op within 16-99 or 128-255.
	Ops []Row

	// Observe is given the notes that the machine made in a batch of entries, see notes.go.
	Observe func(index uint64, notes []any)
	// If ObservesFirst is true, Observe is called before views show the changes, see notes.go.
	ObservesFirst bool
	// Foresee is called with each note before the note's change is visible in views, see notes.go.
	Foresee func(note any)
	// Opened is called when the node opens a state or switches to another state, see notes.go.
	Opened func(v *View) error
	// Replaced is called when views show a state that came as a snapshot, see notes.go.
	Replaced func(v *View) error
	// Restored may change the machine's rows in a restored state, before any node runs on it.
	Restored func(tx *Tx) error
	// Reacts and Appended let the machine react to events, see react.go.
	Reacts   func(tx *Tx) (bool, error)
	Appended func(tx *Tx, e Appended) error
	// CheckPurge refuses a purge of events that the machine still needs, see purge.go.
	CheckPurge func(v *View, stream string, before event.Revision) error
	// Holds returns the limits up to which a pin blocks retention rules: the age of an event, and the bytes of the
	// journal after it. An age of 0 means no limit. Set Holds only if the machine can continue without the event. Never
	// add it to a released machine, because it changes apply: rules do not stop at such a machine's pins (rules.go).
	Holds func(v *View, pin Pin) (age time.Duration, bytes uint64, err error)
	// Needs returns the position of the first event that matches q and that the pin's owner needs, or 0 if there is
	// none. q has the prefixes of a rule of retention, From and To. After MaxNeedsLooked events it may return the
	// position that it has reached. Without Needs, a pin stops every rule (holders.go).
	Needs func(v *View, pin Pin, q log.Query) (event.Position, error)
	// Owner returns the owner of a pin.
	Owner func(v *View, pin Pin) (Owner, error)
	// Losses returns the machine's readers that need events of a deletion. Unreached returns the places where the
	// machine keeps deleted data. See losses.go.
	Losses    func(s *Search) ([]Loss, error)
	Unreached func(v *View, purge *Deletion) ([]Unreached, error)
	// Lose notifies a reader of its loss. l.Owner is not set. Apply calls it in the commit that deletes the events. An
	// error stops the node.
	Lose func(tx *Tx, d Deletion, l Loss) error
	// Leftovers finds rows with data that was deleted before an erasure, and Quotes reports whether an
	// edri.v1.OpResult has stored data of the machine. See leftovers.go. Apply calls Quotes.
	Leftovers func(v *View, erasure event.Position) ([]Leftover, error)
	Quotes    func(result []byte) bool
	// Dependents returns operations that purge related events when a stream is purged up to a position.
	Dependents func(v *View, stream string, through event.Position) ([]Leftover, error)
	// Rules returns the current validation rules for events, see refusal.go. At most one machine may set it.
	Rules func() EventRules
	// Admits and Admit are the leader's check of operations, see admit.go.
	Admits func(op uint32) bool
	Admit  func(op uint32, body []byte) *event.Error
}

// Machine provides a StateMachine. Every call must return the same machine.
type Machine interface{ StateMachine() StateMachine }

// StateMachine makes each StateMachine a Machine.
func (s StateMachine) StateMachine() StateMachine { return s }

// Mux finds the state machine of an operation. It never changes once made.
type Mux struct {
	machines []StateMachine
	byName   map[string]int
	ops      [ops.SecondLast + 1]entry // indexed by operation number; zero for unused numbers
	rules    func() EventRules         // nil if no machine sets Rules
}

// entry is an operation and its machine.
type entry struct {
	Row
	machine *StateMachine
}

// NewMux returns a mux of machines whose names and operations must not overlap. Pass the machines in the same order in
// all versions, and add new machines last, because the state hash includes the numbers of their tables.
func NewMux(machines ...Machine) (*Mux, error) {
	m := &Mux{machines: make([]StateMachine, len(machines)), byName: map[string]int{}}
	m.ops[ops.CheckStream] = checkStreamEntry()
	for i, machine := range machines {
		m.machines[i] = machine.StateMachine()
	}
	for i := range m.machines {
		machine := &m.machines[i]
		_, taken := m.byName[machine.Name]
		if machine.Name == "" || strings.Trim(machine.Name, "abcdefghijklmnopqrstuvwxyz") != "" || taken || slices.Contains(coreTables, machine.Name) {
			return nil, fmt.Errorf("state machine %q: name is taken or not lower-case letters", machine.Name)
		}
		m.byName[machine.Name] = i
		if machine.Rules != nil {
			m.rules = machine.Rules
		}
		for _, row := range machine.Ops {
			number := row.columns().number
			if !ops.OfMachine(number) || m.ops[number].Row != nil {
				return nil, fmt.Errorf("state machine %q: operation %d is taken or not within %d-%d or %d-%d",
					machine.Name, number, ops.MachineFirst, ops.MachineLast, ops.SecondFirst, ops.SecondLast)
			}
			m.ops[number] = entry{row, machine}
		}
	}
	return m, nil
}

// With returns a mux of the machines of m and more.
func (m *Mux) With(more ...Machine) (*Mux, error) {
	var all []Machine
	for _, machine := range m.machines {
		all = append(all, machine)
	}
	return NewMux(append(all, more...)...)
}

// find looks up a state machine's operation by its number.
func (m *Mux) find(number uint32) (entry, bool) {
	if m == nil || number > ops.SecondLast {
		return entry{}, false
	}
	e := m.ops[number]
	return e, e.Row != nil
}

// Check validates an operation of this machine that is nested in an operation of another machine.
func (s *StateMachine) Check(op uint32, body []byte) error {
	row, err := s.row(op)
	if err != nil {
		return err
	}
	return row.checkBody(body)
}

// Apply executes an operation of this machine that is nested in an operation of another machine. tx must use this
// machine's table, see Tx.In.
func (s *StateMachine) Apply(tx *Tx, op uint32, body []byte) ([]byte, error) {
	row, err := s.row(op)
	if err != nil {
		return nil, fmt.Errorf("%w: %v", ErrUndecodable, err)
	}
	return row.applyBody(tx, body)
}

// Level returns the lowest feature level at which an operation may be proposed.
func (s *StateMachine) Level(op uint32, body []byte) uint32 {
	row, err := s.row(op)
	if err != nil {
		return feature.First // refused by Check
	}
	return row.levelOfBody(body)
}

// Rights returns the rights that the caller of an operation must have.
func (s *StateMachine) Rights(v *View, op uint32, body []byte) ([]Right, error) {
	row, err := s.row(op)
	if err != nil {
		return nil, err
	}
	return row.rightsOf(v, body)
}

func (s *StateMachine) row(op uint32) (Row, error) {
	for _, row := range s.Ops {
		if row.columns().number == op {
			return row, nil
		}
	}
	return nil, event.Errorf(event.CodeInvalid, "unknown operation %d", op)
}
