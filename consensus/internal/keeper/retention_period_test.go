package keeper

import (
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/archive"
)

func (c *cluster) setKeep(keep time.Duration) {
	undo, err := c.state.UndoFor(keep, c.now())
	c.must(err)
	c.state.Undo, c.state.Keep = undo, keep
	c.write()
	c.settle()
}

func TestAShorterKeepCanBeUndoneForADay(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		then  func(*cluster)
		bases int
	}{
		"left":            {func(*cluster) {}, 1},
		"repeated":        {func(c *cluster) { c.setKeep(6 * time.Minute) }, 1},
		"undone":          {func(c *cluster) { c.setKeep(7 * day) }, 4},
		"shortened again": {func(c *cluster) { c.setKeep(time.Minute) }, 4},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			c := w.newCluster(7 * day)
			w.live(3, c)
			c.setKeep(6 * time.Minute)
			w.elapsed += 23 * time.Hour
			w.skew = 2 * day // a jump takes nothing from the day
			c.settle()
			c.elect()
			test.then(c)
			c.settle()
			before := len(c.own(archive.Base))
			w.elapsed += time.Hour
			c.settle()
			if after := len(c.own(archive.Base)); before != 4 || after != test.bases {
				t.Errorf("%d bases within the day and %d after it, want 4 and %d", before, after, test.bases)
			}
		})
	}
}

func TestARestoredClusterInheritsOnlyTheLastWritersLongerKeep(t *testing.T) {
	w := newWorld(t)
	original := w.newCluster(2 * day)
	first, second := original.restore(), original.restore()
	want := func(c *cluster, keep time.Duration) {
		t.Helper()
		got, err := c.archive().InheritedKeep(t.Context(), []event.Epoch{original.state.Epoch, first.state.Epoch})
		if got != keep || err != nil {
			t.Errorf("inherits %v, %v; want %v", got, err, keep)
		}
	}
	want(first, 0)
	original.setKeep(90 * day)
	original.setKeep(time.Minute) // not in force yet
	want(first, 90*day)
	first.must(archive.PutMark(t.Context(), first.archive().Store, original.state.Epoch, first.state.Epoch, 1, 1))
	want(second, 90*day) // the first copy has failed during its takeover
	first.resume()
	first.setKeep(5 * day)
	want(first, 0)
	want(second, 5*day)
}
