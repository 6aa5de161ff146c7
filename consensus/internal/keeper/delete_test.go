package keeper

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/archive"
)

func TestAfterEachDeletionEveryTimeWithinKeepRestores(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for seed := range uint64(8) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			w, random := newWorld(t), rand.New(rand.NewPCG(seed, 1))
			w.budget = int64(seed % 2) // the default, or next to nothing
			c := w.newCluster(time.Duration(6+random.IntN(66)) * time.Hour)
			deletions, errCrash := 0, errors.New("crash")
			for range 80 {
				w.elapsed += time.Duration(random.IntN(6*60)) * time.Minute
				c = c.doSomething(random)
				c.upload()
				w.onDelete = func() error {
					c.wantKept()
					deletions++
					if random.IntN(10) == 0 {
						return errCrash
					}
					return nil
				}
				if err := c.step(); errors.Is(err, errCrash) {
					c.elect()
				} else {
					w.must(err)
				}
				w.onDelete = func() error { return nil }
				c.wantKept()
				if c.alarm != "" {
					t.Fatalf("a false alarm: %s", c.alarm)
				}
			}
			if deletions < 20 {
				t.Errorf("only %d deletions", deletions)
			}
		})
	}
}

// doSomething returns the cluster that goes on.
func (c *cluster) doSomething(random *rand.Rand) *cluster {
	c.write()
	segment := c.state.First + event.Position(random.IntN(int(c.last-c.state.First+1)))
	switch random.IntN(14) {
	case 0, 1, 2:
		c.seal()
	case 3, 4:
		c.baseWanted = true
	case 5:
		c.erase(segment)
	case 6:
		c.state.First = segment // retention
	case 7:
		c.putSegment(segment) // a crash before its row
		c.elect()
	case 8:
		c.putEntries(c.state.Index-1, c.state.Index) // by a deposed leader
	case 9:
		c = c.restore()
		c.resume()
	}
	return c
}

func TestOnlyNeededObjectsStay(t *testing.T) {
	w := newWorld(t)
	c := w.newCluster(2 * day)
	w.live(2, c)
	c.state.First = 3
	gone := []string{c.putSegment(3).Object, c.name(archive.Base).String() + ".000000", folder(c.state.Epoch, archive.Entries) + "/.unfinished"}
	others := []string{"notes.txt", folder(c.state.Epoch, archive.Entries) + "/0-notes.txt"}
	for _, name := range slices.Concat(gone[1:], others) {
		w.objects[name] = []byte("x")
	}
	w.live(2, c)
	if !w.hasText("segment 2,") {
		t.Error("the segment that retention has ended went before keep")
	}
	w.live(1, c)
	c.wantKept()
	for _, name := range slices.Concat(gone, others) {
		if got, want := len(w.names(name)) > 0, slices.Contains(others, name); got != want {
			t.Errorf("%s exists: %v, want %v", name, got, want)
		}
	}
	got := []int{len(c.own(archive.Base)), len(c.own(archive.Segment)), len(c.state.Rows), len(c.own(archive.Entries))}
	if want := []int{3, 4, 4, 8}; !slices.Equal(got, want) {
		t.Errorf("bases, segments, rows and entries: %v, want %v", got, want)
	}
}

func TestAShorterKeepDeletesAtOnceAndACrashDoesNotEndIt(t *testing.T) {
	w := newWorld(t)
	c := w.newCluster(7 * day)
	w.live(5, c)
	c.state.Keep = day
	for crashes := 0; ; crashes++ {
		deleted := false
		w.onDelete = func() error {
			if deleted {
				return errDeposed
			}
			deleted = true
			return nil
		}
		c.elect()
		if c.step() == nil {
			break
		}
		if faults := c.report().Faults; len(faults) > 0 || crashes > 100 {
			t.Fatalf("after %d crashes: faults %q", crashes, faults)
		}
	}
	c.wantKept()
	if got := len(c.own(archive.Base)); got != 2 {
		t.Errorf("%d bases, want 2", got)
	}
}

func TestErasedEventsAreGoneWhenTheReportSays(t *testing.T) {
	w := newWorld(t)
	c := w.newCluster(3 * day)
	w.live(2, c)
	w.elapsed += time.Hour
	c.erase(2)
	c.putSegment(2) // the leader crashes before the new row
	c.elect()
	c.settle()
	if got, want := c.report().ErasedUntil, w.now()+int64(4*day); got != want {
		t.Errorf("erased events stay until %s, want %s", formatStamp(got), formatStamp(want))
	}
	w.live(2, c)
	c.wantKept()
	w.live(2, c)
	if until := c.report().ErasedUntil; until != 0 || w.hasText("segment 2, 0 erased") {
		t.Errorf("erased events are still there, until %d", until)
	}
}

func TestAClockThatJumpsDeletesNothingEarly(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for _, test := range []struct {
		by             time.Duration
		elects, undone bool
	}{
		{by: 23 * time.Hour}, {by: 23 * time.Hour, elects: true},
		{by: 365 * day}, {by: 365 * day, elects: true}, {by: -365 * day, undone: true}, {by: 365 * day, undone: true},
	} {
		t.Run(fmt.Sprintf("%+v", test), func(t *testing.T) {
			w := newWorld(t)
			c := w.newCluster(3*day + time.Hour)
			w.live(5, c)
			w.skew = test.by
			if test.elects {
				c.elect()
			}
			c.settle()
			if test.undone {
				w.skew = 0
				c.settle()
			}
			for range 6 {
				c.wantKept()
				w.live(1, c)
			}
			if got := len(c.own(archive.Base)); got != 5 {
				t.Errorf("%d bases long after the jump, want 5", got)
			}
		})
	}
}

func TestAPausedLeaderStopsDeleting(t *testing.T) {
	t.Parallel()
	for name, meanwhile := range map[string]func(*cluster){
		"another node leads": (*cluster).elect,
		"keep is raised":     func(c *cluster) { c.state.Keep = 30 * day },
		"a copy resumes": func(c *cluster) {
			c.must(archive.PutMark(c.Context(), c.world, c.state.Epoch, newEpoch(), 1, 1))
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			c := w.newCluster(7 * day)
			w.live(5, c)
			c.state.Keep = day
			deletions := 0
			w.onDelete = func() error {
				deletions++
				w.elapsed += time.Minute
				meanwhile(c)
				return nil
			}
			if err := c.step(); err == nil || deletions != 1 {
				t.Errorf("%d deletions and the error %v, want only the deletion that was under way", deletions, err)
			}
		})
	}
}

func TestAReportDuringADeletionHasNoFault(t *testing.T) {
	w := newWorld(t)
	c := w.newCluster(7 * day)
	w.live(3, c)
	c.state.Keep = day
	c.elect()
	w.onGet = func() {
		w.onGet = func() {}
		c.settle()
	}
	r, err := c.keeper.Report(t.Context(), archive.Point{}, false)
	if bases := c.own(archive.Base); err != nil || len(r.Faults) > 0 || len(bases) != 2 {
		t.Errorf("error %v, faults %q, bases %q", err, r.Faults, bases)
	}
}

func TestALockLongerThanKeepEndsNeitherChecksNorOtherDeletions(t *testing.T) {
	w := newWorld(t)
	c := w.newCluster(day)
	w.locked = func(name string) bool { return w.now()-w.written[name].Stamp < int64(4*day) } // segments are not locked
	w.live(8, c)
	r, bases := c.report(), c.own(archive.Base)
	if c.keeper.Refusal() == nil || r.Checked != w.now() || len(r.Faults) > 0 || len(bases) != 4 {
		t.Errorf("refusal %v, %d bases, report %+v", c.keeper.Refusal(), len(bases), r)
	}
	harms["changed"](w, bases[3])
	w.live(1, c)
	if c.alarm == "" {
		t.Error("the damage was not found")
	}
	w.locked = func(string) bool { return false }
	c.elect()
	c.settle()
	if c.keeper.Refusal() != nil || len(w.names(bases[1])) > 0 {
		t.Errorf("without the lock, the refusal is %v and the bases are %q", c.keeper.Refusal(), c.own(archive.Base))
	}
}
