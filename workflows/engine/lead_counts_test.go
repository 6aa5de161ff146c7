package engine

import (
	"fmt"
	"maps"
	"math"
	"testing"

	"pgregory.net/rapid"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// Runs change while they are counted, and a piece's view may show entries whose notes have not come yet.
func TestCountsAgreeWithTheRows(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		p := openPlant(rt, t.TempDir(), func() int64 { return start2026 })
		defer p.Core.Close()
		p.define("order", 1)
		p.Must(defineOp(&edriv1.DefineWorkflow{Name: "brief", Version: 1, RetentionCount: 1}))
		change := func() *edriv1.Op {
			id := fmt.Sprint("r", rapid.IntRange(0, 5).Draw(rt, "id"))
			start := startRunOp(&edriv1.StartRun{Id: id, Type: rapid.SampledFrom([]string{"order", "brief"}).Draw(rt, "type")})
			return []*edriv1.Op{
				start, start, pauseRun(id, true, ""), pauseRun(id, false, ""), terminateRun(id, ""),
				{Op: &edriv1.Op_DeleteRun{DeleteRun: &edriv1.DeleteRun{Id: id}}},
			}[rapid.IntRange(0, 5).Draw(rt, "change")]
		}
		for range rapid.IntRange(0, 20).Draw(rt, "before") {
			p.Do(change())
		}
		if err := p.Core.Announce(); err != nil {
			rt.Fatal(err)
		}
		tally, from := p.engine.counts.tally.Load(), uint64(0)
		count := func() {
			if tally.exact.Load() == 0 {
				var err error
				if from, err = tally.countPiece(p.View, from, 2); err != nil {
					rt.Fatal(err)
				}
			}
		}
		for range rapid.IntRange(0, 20).Draw(rt, "during") {
			commit, _, _ := p.Check(change())
			p.Index++
			entry := core.EncodeEntry(core.EntryHeader{Feature: 1, Epoch: testEpoch, Now: start2026, Stamp: start2026}, [][]byte{commit})
			if _, err := p.Core.Apply(p.Index, 1, entry); err != nil {
				rt.Fatal(err)
			}
			for _, step := range []func(){func() { p.Core.Publish() }, p.Core.Notify} {
				if step(); rapid.IntRange(0, 3).Draw(rt, "count") == 0 {
					count()
				}
			}
		}
		for tally.exact.Load() == 0 {
			count()
		}
		got, want := map[RunCount]uint64{}, map[RunCount]uint64{}
		list, complete := p.engine.Counts()
		for _, n := range list {
			got[RunCount{Type: n.Type, Status: n.Status, Paused: n.Paused}] = n.Runs
		}
		v := p.View()
		defer v.Close()
		_, err := eachRun(v, 0, math.MaxUint64, math.MaxInt, func(r *rows.Run) {
			want[RunCount{Type: string(r.Type), Status: rows.Statuses[r.Status], Paused: r.Is(rows.FlagPaused)}]++
		})
		if err != nil || !complete || !maps.Equal(got, want) {
			rt.Fatalf("counts are %v, complete %v, %v; the rows say %v", got, complete, err, want)
		}
	})
}
