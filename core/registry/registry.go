package registry

import (
	"sync/atomic"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/ops"
)

const machineName = "registry"

// Registry is the state machine, and its rows in the memory of this node.
type Registry struct{ known atomic.Pointer[known] }

// New returns the state machine of a node.
func New() *Registry {
	r := &Registry{}
	r.known.Store(&known{})
	return r
}

// StateMachine returns the machine with its table of operations.
func (r *Registry) StateMachine() core.StateMachine {
	return core.StateMachine{Name: machineName, Opened: r.opened, Observe: r.observe, Rules: r.rules, Ops: []core.Row{
		core.Op(ops.ApplyTypes, "apply_types", decodeApply, nil, apply),
	}}
}

// rules are the present types, for the node where events enter.
func (r *Registry) rules() core.EventRules {
	k := r.known.Load()
	if len(k.types) == 0 && len(k.closed) == 0 {
		return core.EventRules{Edition: k.edition}
	}
	return core.EventRules{Edition: k.edition, Check: k.check}
}

// observe takes the changes of a batch of entries.
func (r *Registry) observe(_ uint64, notes []any) {
	next := r.known.Load()
	for _, n := range notes {
		next = next.with(n.(change))
	}
	r.known.Store(next)
}

// opened reads all rows.
func (r *Registry) opened(v *core.View) error {
	types, err := Types(v)
	if err != nil {
		return err
	}
	sets, err := Sets(v)
	if err != nil {
		return err
	}
	k := &known{edition: v.Editions[core.Types], types: map[string]*lazyType{}, sets: map[string][]string{}}
	for _, t := range types {
		k.types[t.Name] = &lazyType{encoded: t.Encoded}
	}
	for _, s := range sets {
		k.sets[s.Name] = s.Closed
	}
	k.combine()
	r.known.Store(k)
	return nil
}
