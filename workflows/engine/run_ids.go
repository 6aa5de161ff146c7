package engine

import (
	"cmp"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/ids"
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

// KeyOfName finds the same run as OriginOfName. It returns the run's id, or "" if there is no such run, and the key
// from which the run's effect ids are derived.
func KeyOfName(v *core.View, name string) (string, ids.Hash, error) {
	for id, found := name, true; found; id, _, found = strings.CutLast(id, "/") {
		r, err := rows.IfKnown(rows.FindRun(v, rows.Target{ID: []byte(id)}))
		if err != nil {
			return "", ids.Hash{}, err
		}
		if r != nil {
			return id, r.PassedKey(), nil
		}
	}
	return "", ids.Hash{}, nil
}

// OriginOfName finds the latest run whose id is a name, or else the name's longest beginning before a slash. It returns
// the result of OriginOf for that run, or 0 if there is no such run. Any machine's transaction may be passed.
//
// It also returns the ids of the runs above that run, without those that the name already begins with.
func OriginOfName(tx *core.Tx, name string) (origin uint64, ancestors []string, err error) {
	tx = tx.In(rows.Table)
	var number uint64
	for id, found := name, true; found && number == 0 && err == nil; id, _, found = strings.CutLast(id, "/") {
		number, err = rows.LatestRun(tx, []byte(id))
	}
	if number == 0 || err != nil {
		return 0, nil, err
	}
	row, rowErr := tx.Get(rows.NumberKey(rows.KindRun, number))
	d, err := rows.ReadDetails(tx, number)
	if err := cmp.Or(rowErr, err); err != nil {
		return 0, nil, err
	}
	r, err := rows.ParseRun(number, row)
	if err != nil {
		return 0, nil, err
	}
	origin = rows.Origin(r, &d)
	// A run from before feature.Owners names only its parent, so the search goes on there.
	for range rows.MaxAncestors {
		var parent uint64
		for id, number := range d.EachAncestor {
			parent = number
			if !strings.HasPrefix(name, id+"/") {
				ancestors = append(ancestors, id)
			}
		}
		if parent == 0 || len(d.Ancestors) > 0 {
			break
		}
		if d, err = rows.ReadDetails(tx, parent); err != nil {
			return 0, nil, err
		}
	}
	return origin, ancestors, nil
}
