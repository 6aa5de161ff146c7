package engine

import (
	"cmp"
	"slices"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// OriginOf returns the number of the run that began a run's work, before any continue-as-new, retry or reset.
func OriginOf(r Run, l Lineage) uint64 { return cmp.Or(l.Original, r.First, r.Number) }

// Family returns the runs that have a chosen id or one of the sorted origins, and all their descendants, oldest first.
// It reads all runs, because no index leads from a run to its ended children.
func Family(v *core.View, chosen func(id string) bool, origins []uint64) (family []Run, _ error) {
	members := map[uint64]bool{}
	it := v.Scan(rows.Table, []byte{rows.KindRun}, []byte{rows.KindRun + 1}, false)
	defer it.Close()
	for it.Next() {
		r, err := rows.ViewRun(v, rows.LastNumber(it.Key()))
		if err != nil {
			return nil, err
		}
		belongs := chosen(string(r.ID)) || members[r.Parent] || members[r.Number]
		if !belongs && (r.Parent != 0 || len(origins) > 0) {
			if belongs, err = belongsByDetails(v, r, chosen, origins); err != nil {
				return nil, err
			}
		}
		if !belongs {
			continue
		}
		members[r.Number] = true
		if r.Next != 0 {
			members[r.Next] = true
		}
		family = append(family, publicRun(r))
	}
	return family, it.Err()
}

// belongsByDetails reports whether a run has one of the origins, or a parent with a chosen id. That parent may be deleted.
func belongsByDetails(v *core.View, r *rows.Run, chosen func(id string) bool, origins []uint64) (bool, error) {
	row, err := v.Get(rows.Table, rows.NumberKey(rows.KindDetails, r.Number))
	if err != nil {
		return false, err
	}
	d, err := rows.ParseDetails(row)
	if err != nil {
		return false, err
	}
	if _, found := slices.BinarySearch(origins, OriginOf(publicRun(r), Lineage(d.Lineage))); found {
		return true, nil
	}
	parent, _, found := strings.CutLast(string(d.Parent), "/")
	return found && chosen(parent), nil
}
