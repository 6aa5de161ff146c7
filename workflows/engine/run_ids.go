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

// maxAncestors bounds the work of OriginOfName.
const maxAncestors = 16

// OriginOfName finds the latest run whose id is a name, or else the name's longest beginning before a slash. It returns
// the result of OriginOf for that run, or 0 if there is no such run. Any machine's transaction may be passed.
//
// It also returns the ids of the run's parent, grandparent and so on, up to the first deleted run. It leaves out the ids
// that the name already begins with.
func OriginOfName(tx *core.Tx, name string) (origin uint64, ancestors []string, err error) {
	tx = tx.In(rows.Table)
	var number uint64
	for id, found := name, true; found && number == 0; id, _, found = strings.CutLast(id, "/") {
		if number, err = rows.LatestRun(tx, []byte(id)); err != nil {
			return 0, nil, err
		}
	}
	for range maxAncestors {
		row, err := tx.Get(rows.NumberKey(rows.KindDetails, number))
		if number == 0 || row == nil && origin != 0 || err != nil { // a run without a parent may have no details
			return origin, ancestors, err
		}
		d, err := rows.ParseDetails(row)
		if origin == 0 && err == nil {
			origin, err = originIn(tx, number, Lineage(d.Lineage))
		}
		parent, digits, isChild := strings.CutLast(string(d.Parent), "/")
		if !isChild || err != nil {
			return origin, ancestors, err
		}
		if !strings.HasPrefix(name, parent+"/") {
			ancestors = append(ancestors, parent)
		}
		if number, err = strconv.ParseUint(digits, 10, 64); err != nil {
			return 0, nil, fmt.Errorf("read the parent of the run of %q: %w", name, err)
		}
	}
	return origin, ancestors, nil
}

func originIn(tx *core.Tx, number uint64, l Lineage) (uint64, error) {
	row, err := tx.Get(rows.NumberKey(rows.KindRun, number))
	if err != nil {
		return 0, err
	}
	r, err := rows.ParseRun(number, row)
	if err != nil {
		return 0, err
	}
	return OriginOf(publicRun(r), l), nil
}
