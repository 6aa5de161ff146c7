package engine

import (
	"fmt"
	"strconv"
	"strings"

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

// maxAncestors bounds the work of Ancestors.
const maxAncestors = 16

// Ancestors returns the ids of the parent, the grandparent and so on of the latest run with an id. It leaves out those
// that the id already begins with. The list ends with the first deleted run. Any machine's transaction may be passed.
func Ancestors(tx *core.Tx, id string) (ids []string, _ error) {
	tx = tx.In(rows.Table)
	number, err := rows.LatestRun(tx, []byte(id))
	if err != nil {
		return nil, err
	}
	for range maxAncestors {
		row, err := tx.Get(rows.NumberKey(rows.KindDetails, number))
		if row == nil || err != nil {
			return ids, err
		}
		d, err := rows.ParseDetails(row)
		parent, digits, isChild := strings.CutLast(string(d.Parent), "/")
		if !isChild || err != nil {
			return ids, err
		}
		if !strings.HasPrefix(id, parent+"/") {
			ids = append(ids, parent)
		}
		if number, err = strconv.ParseUint(digits, 10, 64); err != nil {
			return nil, fmt.Errorf("read the parent of run %q: %w", id, err)
		}
	}
	return ids, nil
}
