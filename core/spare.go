package core

import (
	"math"
	"slices"

	"github.com/edri-io/edri/internal/format/ops"
)

// Stores reports whether a sealed commit adds to the cluster's stored data. Sessions may be
// opened: they are small, bounded in number, and a client that is refused an append
// wants to learn that under one.
func (m *Mux) Stores(sealed []byte) bool {
	var few [4]op
	c := commit{ops: few[:0]}
	if _, err := c.decode(sealed, math.MaxInt); err != nil {
		return false // refused elsewhere
	}
	return slices.ContainsFunc(c.ops, func(o op) bool {
		if !ops.OfMachine(o.number) {
			return o.number == ops.Append
		}
		e, ok := m.find(o.number)
		return !ok || !e.columns().spares
	})
}
