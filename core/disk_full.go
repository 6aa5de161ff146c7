package core

import (
	"math"
	"slices"

	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/internal/format/ops"
)

// Stores reports whether an encoded commit adds to the stored data, and so must be refused while disks are full.
// Opening a client session does not count. Sessions are small and limited in number, and a client needs a session to
// send an append and learn that it is refused.
func (m *Mux) Stores(sealed []byte) bool {
	var few [4]codec.Op
	c := codec.Commit{Ops: few[:0]}
	if _, err := c.Decode(sealed, math.MaxInt); err != nil {
		return false // other checks reject a malformed commit
	}
	return slices.ContainsFunc(c.Ops, func(o codec.Op) bool {
		if !ops.OfMachine(o.Number) {
			return o.Number == ops.Append
		}
		e, ok := m.find(o.Number)
		return !ok || !e.columns().spares
	})
}
