package engine

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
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

// belongsByDetails reports whether a run or an ancestor has one of the origins, or an ancestor has a chosen id. That
// ancestor, and the runs in between, may be deleted.
func belongsByDetails(v *core.View, r *rows.Run, chosen func(id string) bool, origins []uint64) (bool, error) {
	row, err := v.Get(rows.Table, rows.NumberKey(rows.KindDetails, r.Number))
	if err != nil {
		return false, err
	}
	d, err := rows.ParseDetails(row)
	if err != nil {
		return false, err
	}
	isOrigin := func(number uint64) bool {
		_, found := slices.BinarySearch(origins, number)
		return found
	}
	for id, origin := range d.EachAncestor {
		if chosen(id) || isOrigin(origin) {
			return true, nil
		}
	}
	return isOrigin(r.Number) || isOrigin(rows.Origin(r, &d)), nil
}

// Descendants returns the runs below those with a chosen id or in the family, oldest first. It leaves out the runs that
// have a chosen id themselves. It reads the start of every run in the journal, because nothing else names the parent of
// a deleted run. So it also finds deleted runs, and each result has only its id, its number and its first event.
func Descendants(v *core.View, chosen func(id string) bool, family []Run) (list []Run, _ error) {
	members := map[string]bool{}
	for _, r := range family {
		members[strconv.FormatUint(r.Number, 10)] = true
	}
	q := log.Query{StreamPrefix: event.RunStreamPrefix, Types: []string{run.HistoryPrefix + run.KindStarted, run.HistoryPrefix + run.KindReset}}
	q.From = v.Journal().Begin(q)
	records := v.Journal().Read(q)
	defer records.Close()
	for records.Next() {
		rec := records.Record()
		h, err := event.ScanHeader(rec.Event)
		if err != nil {
			return nil, err
		}
		id := strings.TrimPrefix(rec.Stream, event.RunStreamPrefix)
		parent, parentNumber, isChild := strings.CutLast(jsonread.TextIn(h.Data, "parent"), "/")
		belongs := isChild && (chosen(parent) || members[parentNumber]) ||
			members[jsonread.TextIn(h.Data, "continues")] || members[jsonread.TextIn(h.Data, "from")]
		digits, _, _ := strings.Cut(string(h.ID), "/") // the id of a history event begins with the number of its run
		number, err := strconv.ParseUint(digits, 10, 64)
		if !belongs || err != nil || chosen(id) {
			continue
		}
		members[digits] = true
		var r Run
		r.ID, r.Number, r.History = strings.Clone(id), number, []run.Range{{From: rec.Revision, To: rec.Revision, Since: rec.Position}}
		list = append(list, r)
	}
	return list, records.Err()
}
