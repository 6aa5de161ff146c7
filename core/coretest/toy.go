package coretest

import (
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// Toy is a state machine for tests. The messages of its operations are arbitrary bytes. A Toy may also have the methods
// Observe, Reacts, Appended, Admits and Admit, as in core.StateMachine. An optional method Level returns the feature
// level that an operation needs.
type Toy interface {
	Name() string
	Ops() (first, last uint32)
	Check(op uint32, body []byte) error
	Apply(tx *core.Tx, op uint32, body []byte) ([]byte, error)
}

// Machine returns the toy as a state machine.
func Machine(t Toy) core.StateMachine {
	s := core.StateMachine{Name: t.Name()}
	first, last := t.Ops()
	for op := first; op <= last; op++ {
		s.Ops = append(s.Ops, row(op, t))
	}
	if o, ok := t.(interface{ Observe(uint64, []any) }); ok {
		s.Observe = o.Observe
	}
	if r, ok := t.(interface {
		Reacts(*core.Tx) (bool, error)
		Appended(*core.Tx, core.Appended) error
	}); ok {
		s.Reacts, s.Appended = r.Reacts, r.Appended
	}
	if a, ok := t.(interface {
		Admits(uint32) bool
		Admit(uint32, []byte) *event.Error
	}); ok {
		s.Admits, s.Admit = a.Admits, a.Admit
	}
	return s
}

func row(op uint32, t Toy) core.Row {
	r := core.Op(op, fmt.Sprint("toy_", op), func(b []byte) ([]byte, error) { return b, nil },
		func(b []byte) error { return t.Check(op, b) },
		func(tx *core.Tx, b []byte) ([]byte, error) { return t.Apply(tx, op, b) })
	if l, ok := t.(interface{ Level(uint32, []byte) uint32 }); ok {
		r.SinceFor(func(b []byte) uint32 { return l.Level(op, b) })
	}
	return r
}

// Machines returns toys as machines.
func Machines(toys ...Toy) []core.Machine {
	var list []core.Machine
	for _, t := range toys {
		list = append(list, Machine(t))
	}
	return list
}
