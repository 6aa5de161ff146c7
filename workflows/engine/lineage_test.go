package engine

import (
	"fmt"
	"testing"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

func TestALineageOutlivesResetsAndContinuations(t *testing.T) {
	t.Parallel()
	for _, level := range []uint32{feature.RunLineage - 1, feature.RunLineage} {
		p := begunAt(t, level)
		want := Lineage{Original: p.run("o-1").Number, Undone: []run.Range{{From: 4, To: 4}, {From: 4, To: 6}}}
		if level < feature.RunLineage {
			want = Lineage{} // an earlier release could not read the row
		}
		p.mustStep("o-1", continueRecord(&edriv1.StartRun{})) // the next run starts at revision 3
		for range 2 {
			p.mustStep("o-1", completeRecord("1"))
			if r := p.resetTo(&edriv1.ResetRun{Id: "o-1", Revision: 3}); r.Error != nil {
				t.Fatal(r.Error)
			}
		}
		p.mustStep("o-1", continueRecord(&edriv1.StartRun{}))
		p.Reopen()
		equal(t, "lineage", fmt.Sprint(p.detailsOf(p.run("o-1").Number).Lineage), fmt.Sprint(want))

		p.mustStep("o-1", completeRecord("1"))
		reuse := p.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
		equal(t, "original of another use of the id", p.detailsOf(reuse).Lineage.Original, 0)
	}
}

func TestTheRowOfALineageKeepsItsLayout(t *testing.T) {
	t.Parallel()
	const row = "\x06\x00\x00\x00\x00\x00\x00\x00\x03ann\x00\x07\x01\x04\x09\x00"
	d := rows.Details{PausedBy: "ann", Lineage: rows.Lineage{Original: 7, Undone: []run.Range{{From: 4, To: 9}}}}
	equal(t, "row", string(d.Append(nil)), row)
	for n := 1; n <= len(row); n++ {
		_, err := rows.ParseDetails([]byte(row[:n]))
		equal(t, fmt.Sprint(n, " bytes are a valid row"), err == nil, n == len(row))
	}
}
