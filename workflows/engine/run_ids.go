package engine

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// HasRun reports whether an open or ended run has the id. The transaction may be that of any state machine.
func HasRun(tx *core.Tx, id string) (bool, error) {
	number, err := rows.LatestRun(tx.In(rows.Table), []byte(id))
	return number != 0, err
}

// OnIDFreed sets the function that apply calls when the last run with an id is deleted. Its changes may be rolled back.
// Call OnIDFreed before the node is opened.
func (m *Machine) OnIDFreed(tell func(tx *core.Tx, id string) error) { m.applier.IDFreed = tell }
