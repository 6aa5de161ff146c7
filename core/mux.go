package core

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/log"
)

// StateMachine is a component, such as the key-value store, that executes some kinds of operations. It has its own
// table in the replicated state, and works in the transaction of the whole commit. Its function fields may be nil.
type StateMachine struct {
	// Name is the name of the state machine and of its table. It consists of lower-case letters, and must differ from
	// the names of this package's tables. It must never change.
	Name string
	// Ops lists the machine's operations. Their numbers are field numbers of edri.v1.Op, within 16-99 or 128-255.
	Ops []Row

	// Observe receives the change notifications that the machine queued with Tx.Note during a batch of Raft
	// entries. See notes.go.
	Observe func(index uint64, notes []any)
	// If ObservesFirst is true, Observe is called before readers can see the changes, see notes.go.
	ObservesFirst bool
	// Foresee receives each change notification (Tx.Note) before readers can see the change. See notes.go.
	Foresee func(note any)
	// Opened is called when the node opens a state or switches to another state, see notes.go.
	Opened func(v *View) error
	// Replaced is called after a snapshot from the leader has replaced the state, as soon as readers see
	// it. See notes.go.
	Replaced func(v *View) error
	// Restored may change the machine's rows in a restored state, before any node runs on it.
	Restored func(tx *Tx) error
	// Reacts and Appended let the machine react to events, see react.go.
	Reacts   func(tx *Tx) (bool, error)
	Appended func(tx *Tx, e Appended) error
	// CheckPurge refuses a purge of events that the machine still needs, see purge.go.
	CheckPurge func(v *View, stream string, before event.Revision) error
	// CheckLimit refuses a limit of the whole journal that the machine would stop for ever. It must change nothing.
	CheckLimit func(tx *Tx) error
	// Holds limits how long a pin protects an event from retention rules. It returns the event's maximum age, and the
	// maximum number of journal bytes that may follow the event. An age of 0 means no limit.
	//
	// Set Holds only if the machine can continue without the event. Apply does not stop retention rules at the pins of
	// a machine that has Holds (retention_rules.go). So never add Holds to a released machine: that would change the
	// results of Apply.
	Holds func(v *View, pin Pin) (age time.Duration, bytes uint64, err error)
	// The Needs callback lets a retention rule delete events that a pin's owner, such as a subscription, does not need.
	// The query has the rule's prefixes and a range of positions. Needs returns the position of the first matching
	// event that the pin's owner needs, or 0 if there is none. After MaxNeedsLooked events, it may return the position
	// that it has reached.
	//
	// If Needs is nil, a pin stops every retention rule (retention_holders.go).
	Needs func(v *View, pin Pin, q log.Query) (event.Position, error)
	// NeedsTogether is like Needs, but is asked once for each step of a rule, and answers for all the machine's pins.
	// It also returns the name of the pin whose owner needs the event, or nil if the search has only reached its limit.
	NeedsTogether func(v *View, q log.Query) (_ event.Position, pin []byte, _ error)
	// Owner returns the object, such as a subscription, that uses the given pin to keep retention from deleting events.
	Owner func(v *View, pin Pin) (Owner, error)
	// The Losses callback is asked before events are deleted. It returns the machine's readers that still need these
	// events. Unreached returns the places where the machine keeps data that no purge or erasure deletes. See
	// losses.go.
	Losses    func(s *Search) ([]Loss, error)
	Unreached func(v *View, purge *Deletion) ([]Unreached, error)
	// Lose tells a reader that events which it still needed were deleted. The Owner field of the Loss is not set. Apply
	// calls Lose in the commit that deletes the events. An error stops the node.
	Lose func(tx *Tx, d Deletion, l Loss) error
	// RecordsLosses is the kind of object whose losses the machine stores with Tx.RecordLoss, or empty.
	RecordsLosses Object
	// Leftovers and Quotes help an erasure to find copies of deleted data; see erase.go. Leftovers finds the rows
	// that still contain such data. Quotes reports whether an encoded edri.v1.OpResult contains data that the machine
	// stores. Apply calls Quotes.
	Leftovers func(v *View, erasure event.Position) ([]Leftover, error)
	Quotes    func(result []byte) bool
	// Dependents returns operations that purge related events when a stream is purged up to a position.
	Dependents func(v *View, stream string, through event.Position) ([]Leftover, error)
	// DependentsOf returns the positions of related events that go with single events.
	DependentsOf func(v *View, r Related) ([]event.Position, error)
	// Rules returns the current validation rules for events, see event_rules.go. At most one machine may set it.
	Rules func() EventRules
	// Admit checks an operation on the leader, before the operation enters the Raft log. Admits reports which
	// operations need that check. See admit.go.
	Admits func(op uint32) bool
	Admit  func(op uint32, body []byte) *event.Error
}

// Machine provides a StateMachine. Every call must return the same machine.
type Machine interface{ StateMachine() StateMachine }

// StateMachine returns s itself, so that s implements the Machine interface.
func (s StateMachine) StateMachine() StateMachine { return s }

// Mux finds the state machine of an operation. It never changes once made.
type Mux struct {
	machines []StateMachine
	byName   map[string]int
	ops      [ops.SecondLast + 1]entry // indexed by operation number; zero for unused numbers
	rules    func() EventRules         // returns the validation rules for events; nil if no machine provides them
}

// entry pairs an operation's definition with the state machine that executes it.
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
		if machine.Name == "" || strings.Trim(machine.Name, "abcdefghijklmnopqrstuvwxyz") != "" || taken || slices.Contains(rows.CoreTables, machine.Name) {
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

// With returns a new Mux that has the state machines of m, followed by the given machines.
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

// Rights returns the permissions that the caller of an operation must have.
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

// names returns the names of the state machines, in their order.
func (m *Mux) names() (names []string) {
	if m != nil {
		for _, machine := range m.machines {
			names = append(names, machine.Name)
		}
	}
	return names
}
