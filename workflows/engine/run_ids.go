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

// Ancestors returns the ids of the parent, the grandparent and so on of the latest run whose id is a name, or else the
// name's longest beginning before a slash. It leaves out the ids that the name already begins with. The list ends with
// the first deleted run. Any machine's transaction may be passed.
func Ancestors(tx *core.Tx, name string) (ids []string, err error) {
	tx = tx.In(rows.Table)
	var number uint64
	for id, found := name, true; found && number == 0; id, _, found = strings.CutLast(id, "/") {
		if number, err = rows.LatestRun(tx, []byte(id)); err != nil {
			return nil, err
		}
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
		if !strings.HasPrefix(name, parent+"/") {
			ids = append(ids, parent)
		}
		if number, err = strconv.ParseUint(digits, 10, 64); err != nil {
			return nil, fmt.Errorf("read the parent of the run of %q: %w", name, err)
		}
	}
	return ids, nil
}
