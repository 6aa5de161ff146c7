package keeper

import (
	"math"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/archive"
)

var harms = map[string]func(w *world, object string){
	"removed": func(w *world, object string) { delete(w.objects, object) },
	"frozen":  func(w *world, object string) { w.frozen[object] = true },
	"cut":     func(w *world, object string) { w.objects[object] = w.objects[object][:12] },
	"changed": func(w *world, object string) { w.objects[object][12] ^= 1 },
}

func TestALossIsToldWithinADayAndMended(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for name, harm := range harms {
		for _, kind := range []archive.Kind{archive.Entries, archive.Segment, archive.Base} {
			for _, which := range []string{"second", "last"} {
				t.Run(which+" of "+string(kind)+" "+name, func(t *testing.T) {
					w := newWorld(t)
					c := w.newCluster(7 * day)
					w.live(3, c)
					w.elapsed += day
					c.settle()
					objects := c.own(kind)
					harm(w, map[string]string{"second": objects[1], "last": objects[len(objects)-1]}[which])
					w.elapsed += day
					c.elect()
					c.settle()
					c.elect()
					c.settle()
					if !strings.HasPrefix(c.alarm, "the archive has lost data") {
						t.Errorf("the alarm is %q", c.alarm)
					}
					c.wantKept()
					w.live(1, c)
					if c.alarm != "" {
						t.Errorf("a day later, the alarm is %q", c.alarm)
					}
				})
			}
		}
	}
}

func TestALifecycleRuleThatLeavesNoGapIsNoticed(t *testing.T) {
	w := newWorld(t)
	c := w.newCluster(7 * day)
	old := append(c.own(archive.Base), c.own(archive.Entries)...)
	c.write()
	c.baseWanted = true
	c.upload()
	for _, name := range old {
		delete(w.objects, name)
	}
	c.elect()
	c.settle()
	if !strings.Contains(c.alarm, "the base of 2030-01-01T00:00:00Z is missing") {
		t.Errorf("the alarm is %q", c.alarm)
	}
}

func TestLostEntriesThatNoNodeHasAreAGapBeforeANewBase(t *testing.T) {
	w := newWorld(t)
	c := w.newCluster(7 * day)
	c.write()
	c.write()
	c.logFrom = math.MaxUint64
	delete(w.objects, c.own(archive.Entries)[1])
	w.elapsed += time.Hour
	c.settle()
	r := c.report()
	if len(r.Ranges) != 2 || r.Ranges[1].To.Index != c.state.Index || !strings.Contains(c.alarm, "entries are missing after position 1") {
		t.Errorf("ranges %+v, alarm %q", r.Ranges, c.alarm)
	}
}

func TestADamagedBaseIsNotTheOldestKept(t *testing.T) {
	w := newWorld(t)
	c := w.newCluster(2 * day)
	w.live(3, c)
	harms["changed"](w, c.own(archive.Base)[1])
	w.live(1, c)
	c.wantKept()
}

func TestATwinStaysWhileAKeptBaseNeedsIt(t *testing.T) {
	w := newWorld(t)
	c := w.newCluster(2 * day)
	c.putSegment(1)
	w.live(2, c)
	delete(w.objects, w.names(c.state.Rows[0].Object)[0])
	c.state.First = 2
	w.live(1, c)
	c.wantKept()
}

func TestARoundEndsThoughNoLeaderLastsForIt(t *testing.T) {
	w := newWorld(t)
	c := w.newCluster(7 * day)
	w.live(3, c)
	segments := c.own(archive.Segment)
	harms["changed"](w, segments[len(segments)-1]) // the last object of the round
	w.elapsed += day
	w.onGet = func() { w.elapsed += checkSlice }
	leaders := 0
	for ; c.alarm == "" && leaders < 100; leaders++ {
		c.elect()
		w.must(c.step())
	}
	if leaders < 10 || !strings.Contains(c.alarm, "is damaged") {
		t.Errorf("after %d leaders, the alarm is %q", leaders, c.alarm)
	}
}

func TestAListOfManyPagesIsOneRange(t *testing.T) {
	slow.Test(t)
	w := newWorld(t)
	c := w.newCluster(day)
	for range objects.PageObjects + 1 {
		c.write()
	}
	if r := c.report(); len(r.Ranges) != 1 || r.Ranges[0].To.Index != c.state.Index || r.Objects != uint64(len(w.objects)-1) { // without the time to keep
		t.Errorf("the report on %d objects is %+v", len(w.objects), r)
	}
}
