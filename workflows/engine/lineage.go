package engine

import (
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows"
)

// lineageRow tells readers which output of earlier runs belongs to a run. It is zero until the first retry or reset,
// and passes on to all successors, so it outlives the earlier runs.
//
//	uvarint original | uvarint count | count times: uvarint from, uvarint to
type lineageRow struct {
	// Original is the run that began the work, before any continue-as-new, retry or reset.
	Original uint64
	// Undone has the revisions that a reset or retry has discarded, or that belong to another use of the id.
	Undone []workflows.Range
}

// lineageAfterRepair returns the lineage of next, whose history must end with the event of its retry or reset of r.
func lineageAfterRepair(l lineageRow, r, next *run, o *resetOp) lineageRow {
	l.Original = cmp.Or(l.Original, r.first)
	kept := event.Revision(o.revision)
	// A retry cuts the history too. It discards the steps of a cleanup, but delivers other later results again.
	isResult := func(e entry) bool { return string(e.kind) == workflows.KindStepResolved }
	if o.retry != nil && slices.ContainsFunc(o.retry.entries, isResult) {
		kept = r.history[len(r.history)-1].To
	}
	if last := next.history[len(next.history)-1].To - 1; kept < last {
		l.Undone = append(slices.Clip(l.Undone), workflows.Range{From: kept + 1, To: last})
	}
	return l
}

func (l lineageRow) append(dst []byte) []byte {
	dst = binary.AppendUvarint(binary.AppendUvarint(dst, l.Original), uint64(len(l.Undone)))
	for _, r := range l.Undone {
		dst = binary.AppendUvarint(binary.AppendUvarint(dst, uint64(r.From)), uint64(r.To))
	}
	return dst
}

func readLineage(b *wire.Row) lineageRow {
	l := lineageRow{Original: b.Uvarint()}
	for range b.Uvarint() {
		r := workflows.Range{From: event.Revision(b.Uvarint()), To: event.Revision(b.Uvarint())}
		if r.From == 0 { // also at the end of a damaged row
			b.Fail()
			break
		}
		l.Undone = append(l.Undone, r)
	}
	return l
}
