package rows

import (
	"encoding/binary"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/wire"
)

// Lineage says which parts of a run's history stream were discarded by retries and resets, so that readers can ignore
// their output. It is zero until the first retry or reset. All successors inherit it, so it outlives the earlier runs.
// The stored layout is:
//
//	uvarint original | uvarint count | count times: uvarint from, uvarint to
type Lineage struct {
	// Original is the run that began the work, before any continue-as-new, retry or reset.
	Original uint64
	// Undone has the revisions that a reset or retry has discarded, or that belong to an unrelated run with the same
	// id.
	Undone []run.Range
}

func (l Lineage) append(dst []byte) []byte {
	dst = binary.AppendUvarint(binary.AppendUvarint(dst, l.Original), uint64(len(l.Undone)))
	for _, r := range l.Undone {
		dst = binary.AppendUvarint(binary.AppendUvarint(dst, uint64(r.From)), uint64(r.To))
	}
	return dst
}

func readLineage(b *wire.Row) Lineage {
	l := Lineage{Original: b.Uvarint()}
	for range b.Uvarint() {
		r := run.Range{From: event.Revision(b.Uvarint()), To: event.Revision(b.Uvarint())}
		if r.From == 0 { // A read past the end of a corrupt row also gives 0.
			b.Fail()
			break
		}
		l.Undone = append(l.Undone, r)
	}
	return l
}
