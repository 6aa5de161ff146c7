package keeper

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/archive"
)

func TestNewObjectsAreReadOnceAndOldOnesInTurnWithinTheBudget(t *testing.T) {
	w := newWorld(t)
	w.budget = 2 * minCost // less than a day adds
	c := w.newCluster(100 * day)
	w.live(2, c)
	first := slices.Concat(c.own(archive.Entries), c.own(archive.Segment))
	reads := map[string]int{}
	for name := range w.read {
		reads[name]++
	}
	for range 20 {
		present, again := slices.Concat(c.own(archive.Entries), c.own(archive.Segment)), 0
		clear(w.read)
		c.elect()
		w.live(1, c)
		for name := range w.read {
			reads[name]++
			if reads[name] > 1 && slices.Contains(present, name) {
				again++
			}
		}
		if again > 2 || slices.ContainsFunc(present, func(name string) bool { return reads[name] == 0 }) {
			t.Fatalf("%d objects were read again, and %d of %d at all", again, len(reads), len(w.objects))
		}
	}
	for _, name := range first {
		if reads[name] < 2 {
			t.Errorf("%s never had its turn", name)
		}
	}
}

// Bytes of bases and segments change after their first check, and no budget finds that.
func TestWithoutABudgetNoDeletionLosesATimeWithinKeep(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for seed := range uint64(6) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			w, random := newWorld(t), rand.New(rand.NewPCG(seed, 2))
			w.budget = 1
			c := w.newCluster(3 * day)
			w.live(4, c)
			for range 8 {
				old := c.own([]archive.Kind{archive.Base, archive.Segment}[random.IntN(2)])
				content := w.objects[old[len(old)-3]]
				content[max(0, strings.Index(string(content), "the rows"))]++ // a base's manifest stays readable
				before := w.restorable()
				c.elect()
				w.live(1+random.IntN(2), c)
				after := w.restorable()
				for _, m := range c.moments {
					key := moment{epoch: m.epoch, index: m.index}
					if m.at > w.elapsed-c.state.Keep && before[key] && !after[key] {
						t.Fatalf("a deletion has lost index %d", m.index)
					}
				}
			}
			w.live(6, c)
			if got := len(c.own(archive.Base)); got > 5 {
				t.Errorf("%d bases stay long after the damage", got)
			}
		})
	}
}

func TestATwinIsNotDeletedInFavourOfADamagedSegment(t *testing.T) {
	w := newWorld(t)
	w.budget = 1
	c := w.newCluster(3 * day)
	c.putSegment(1)
	w.live(3, c)
	harms["changed"](w, w.names(c.state.Rows[0].Object)[0])
	w.live(2, c)
	c.wantKept()
}

func TestAReportListsOnlyTheNewestEntriesAndARoundAll(t *testing.T) {
	slow.Test(t)
	w := newWorld(t)
	w.budget = 1
	c := w.newCluster(7 * day)
	for range 4 * freshEntries {
		c.write()
	}
	w.live(1, c)
	report := func() Report {
		r, err := c.keeper.Report(t.Context(), archive.Point{Index: c.state.Index}, false)
		w.must(err)
		return r
	}
	w.listed = 0
	got := report()
	if listed := w.listed; listed > 2*freshEntries || fmt.Sprint(got) != fmt.Sprint(c.report()) {
		t.Errorf("after a list of %d objects the report is %+v, want %+v", listed, got, c.report())
	}
	entries := c.own(archive.Entries)
	delete(w.objects, entries[5])
	w.live(1, c)
	if r := report(); !strings.Contains(c.alarm, "entries are missing") || len(r.Ranges) != 1 {
		t.Errorf("a day after a loss that can be repaired, the alarm is %q and the report %+v", c.alarm, r)
	}
	delete(w.objects, entries[len(entries)-1])
	if len(report().Faults) == 0 {
		t.Error("the report does not show the loss of a new object")
	}
}
