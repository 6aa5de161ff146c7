package core

import (
	"math"
	"slices"

	"github.com/edri-io/edri/internal/format/ops"
)

// Stores reports whether a sealed commit adds to the cluster's stored data. Opening a session does not count. Sessions
// are small and limited in number, and a client needs a session to send an append and learn that it is refused.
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
