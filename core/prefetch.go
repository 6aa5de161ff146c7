package core

import (
	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/store"
)

// Prefetch starts to load the rows that an operation is about to read. If the state is larger than memory,
// the disk then reads the rows of many operations at a time. A Prefetch cannot change the state, so a wrong
// or missing key only costs time.
type Prefetch struct {
	applier *applier
	table   store.Table
}

// Row prefetches a row of the machine's table.
func (p Prefetch) Row(key []byte) { p.applier.tx.Prefetch(p.table, key) }

// Stream prefetches the row of a stream that the operation appends to.
func (p Prefetch) Stream(name []byte) { p.applier.heads.Prefetch(name) }

// Get reads a row of the machine's table, or returns nil. Use it to find the key of another row to prefetch. The row
// may lack the changes of earlier operations, which may not have been executed yet.
func (p Prefetch) Get(key []byte) []byte {
	value, _ := p.applier.tx.Get(p.table, key) // the operation reports the error when it reads the row
	return value
}

// Prefetches speeds up an operation that reads rows at random places on disk. The callback names these rows, so that
// they can be loaded early. The callback runs only on some nodes and at some times, so it must change nothing.
func (o *Operation[T]) Prefetches(name func(Prefetch, T)) *Operation[T] {
	o.prefetch = func(p Prefetch, body []byte) {
		if message, err := o.decode(body); err == nil { // apply reports decoding errors
			name(p, message)
		}
	}
	return o
}

// prefetchRows starts to read the rows of commits that are executed next.
func (c *applier) prefetchRows(commits []codec.Commit) {
	for i := range commits {
		for _, o := range commits[i].Ops {
			c.prefetchOp(o)
		}
	}
}

func (c *applier) prefetchOp(o codec.Op) {
	if o.Number == ops.Append {
		Prefetch{applier: c}.Stream(codec.StreamOfAppend(o.Body))
		return
	}
	e, ok := c.mux.find(o.Number)
	if ok && e.columns().prefetch != nil {
		e.columns().prefetch(Prefetch{applier: c, table: c.tables.Machines[e.machine.Name]}, o.Body)
	}
}
