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
	// ObservesFirst has Observe called before views show the changes, see notes.go.
	ObservesFirst bool
	// Foresee is shown each note before views show its change, see notes.go.
	Foresee func(note any)
	// Opened is given the rows of a state that comes into force, see notes.go.
	Opened func(v *View) error
	// Replaced is called when views show a state that came as a snapshot, see notes.go.
	Replaced func(v *View) error
	// Restored changes the rows of a state that a restore makes, before any node runs on it.
	Restored func(tx *Tx) error
	// Reacts and Appended let the machine react to events, see react.go.
	Reacts   func(tx *Tx) (bool, error)
	Appended func(tx *Tx, e Appended) error
	// CheckPurge keeps events that the machine still needs, see purge.go.
	CheckPurge func(v *View, stream string, before event.Revision) error
	// Holds says up to which age and bytes after it a pin of the machine holds rules of
	// retention back; an age of 0: as long as it is there. Only a machine that can go on without
	// the event has it, and never had none: apply does not keep its pins (rules.go).
	Holds func(v *View, pin Pin) (age time.Duration, bytes uint64, err error)
	// Needs returns the first event that the owner of a pin needs of those that q selects, 0 if there is
	// none. q has the prefixes of a rule of retention, From and To. After MaxNeedsLooked events it may
	// return the position that it has reached. Without Needs, a pin stops every rule (holders.go).
	Needs func(v *View, pin Pin, q log.Query) (event.Position, error)
	// Owner says whose a pin is.
	Owner func(v *View, pin Pin) (Owner, error)
	// Losses returns the machine's readers that need events of a deletion, and Unreached its places that keep
	// deleted data. See losses.go.
	Losses    func(s *Search) ([]Loss, error)
	Unreached func(v *View, purge *Deletion) ([]Unreached, error)
	// Lose tells a reader of its loss, which has no Owner here. Apply calls it in the commit that deletes, and
	// its errors stop the node.
	Lose func(tx *Tx, d Deletion, l Loss) error
	// Leftovers finds rows with data that was deleted before an erasure, and Quotes reports whether an
	// edri.v1.OpResult has stored data of the machine. See leftovers.go. Apply calls Quotes.
	Leftovers func(v *View, erasure event.Position) ([]Leftover, error)
	Quotes    func(result []byte) bool
	// Dependents returns operations that purge the events which go with a stream's events up to a position.
	Dependents func(v *View, stream string, through event.Position) ([]Leftover, error)
	// Rules returns the present rules for events, see refusal.go. One machine may have some.
	Rules func() EventRules
	// Admits and Admit are the leader's check of operations, see admit.go.
	Admits func(op uint32) bool
	Admit  func(op uint32, body []byte) *event.Error
}

// Machine has a StateMachine, which is the same at each call.
type Machine interface{ StateMachine() StateMachine }

// StateMachine makes each StateMachine a Machine.
func (s StateMachine) StateMachine() StateMachine { return s }

// Mux finds the state machine of an operation. It never changes once made.
type Mux struct {
	machines []StateMachine
	byName   map[string]int
	ops      [ops.SecondLast + 1]entry // by number; those of no machine are zero
	rules    func() EventRules         // nil: no machine has some
}

// entry is an operation and its machine.
type entry struct {
	Row
	machine *StateMachine
}

// NewMux returns a mux of machines whose names and operations must not overlap. They keep their
// order in all versions, and new ones come last: the state hash counts their tables.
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

// find returns an operation of a state machine, false if there is none of the number.
func (m *Mux) find(number uint32) (entry, bool) {
	if m == nil || number > ops.SecondLast {
		return entry{}, false
	}
	e := m.ops[number]
	return e, e.Row != nil
}

// Check validates an operation for a machine whose operations hold those of this one.
func (s *StateMachine) Check(op uint32, body []byte) error {
	row, err := s.row(op)
	if err != nil {
		return err
	}
	return row.checkBody(body)
}

// Apply executes an operation within one of another machine. tx is that of this one, see
// Tx.In.
func (s *StateMachine) Apply(tx *Tx, op uint32, body []byte) ([]byte, error) {
	row, err := s.row(op)
	if err != nil {
		return nil, fmt.Errorf("%w: %v", ErrUndecodable, err)
	}
	return row.applyBody(tx, body)
}

// Level is the cluster's feature level from which on an operation may be proposed.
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
