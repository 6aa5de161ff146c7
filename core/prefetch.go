package core

import (
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/store"
)

// Prefetch takes the names of the rows that an operation is about to read. If the state is larger than
// memory, the disk then reads the rows of many operations at a time. A Prefetch cannot change the
// state, so a wrong or missing name only costs time.
type Prefetch struct {
	core  *State
	table store.Table
}

// Row names a row of the machine.
func (p Prefetch) Row(key []byte) { p.core.tx.Prefetch(p.table, key) }

// Stream names a stream that the operation appends to.
func (p Prefetch) Stream(name []byte) {
	if p.core.heads.byName[string(name)] == nil {
		p.core.tx.Prefetch(p.core.tables.streams, name)
	}
}

// Get returns a row of the machine that is needed to name another, or nil. Operations that come
// before this one may not have been executed yet.
func (p Prefetch) Get(key []byte) []byte {
	value, _ := p.core.tx.Get(p.table, key) // the operation itself reports damage
	return value
}

// Prefetches sets the function that names the operation's scattered rows. It is called only on some
// nodes and at some times, so it must change nothing.
func (o *Operation[T]) Prefetches(name func(Prefetch, T)) *Operation[T] {
	o.prefetch = func(p Prefetch, body []byte) {
		if message, err := o.decode(body); err == nil { // else apply reports it
			name(p, message)
		}
	}
	return o
}

// prefetchRows starts to read the rows of commits that are executed next.
func (c *State) prefetchRows(commits []commit) {
	for i := range commits {
		for _, o := range commits[i].ops {
			c.prefetchOp(o)
		}
	}
}

func (c *State) prefetchOp(o op) {
	if o.number == ops.Append {
		Prefetch{core: c}.Stream(streamOfAppend(o.body))
		return
	}
	e, ok := c.mux.find(o.number)
	if ok && e.columns().prefetch != nil {
		e.columns().prefetch(Prefetch{core: c, table: c.tables.machines[e.machine.Name]}, o.body)
	}
}

// streamOfAppend returns nil for a malformed append.
func streamOfAppend(body []byte) []byte {
	a, err := decodeAppend(body)
	if err != nil {
		return nil
	}
	if len(a.stream) > 0 {
		return a.stream
	}
	h, err := event.ScanHeader(a.event)
	if err != nil {
		return nil
	}
	return h.DefaultStream()
}
