package keeper

import (
	"errors"
	"slices"
	"testing"

	"github.com/edri-io/edri/internal/format/archive"
)

func (c *cluster) wantStopped() {
	c.Helper()
	before := c.names("")
	err := c.step()
	if _, rival := errors.AsType[*RivalError](err); !rival || !slices.Equal(c.names(""), before) {
		c.Fatalf("error %v with %d of %d objects, want a RivalError and no change", err, len(c.objects), len(before))
	}
}

func TestTwoClustersShareAPrefix(t *testing.T) {
	w := newWorld(t)
	short, long := w.newCluster(day), w.newCluster(30*day)
	w.live(5, short, long)
	short.wantKept()
	long.wantKept()
	if a, b := len(short.own(archive.Base)), len(long.own(archive.Base)); a != 2 || b != 6 {
		t.Errorf("%d and %d bases, want 2 and 6", a, b)
	}
}

func TestAResumeStopsTheOriginalAndInheritsItsSegments(t *testing.T) {
	w := newWorld(t)
	original := w.newCluster(2 * day)
	w.live(2, original)
	restored := original.restore()
	w.live(1, original)
	restored.resume()
	restored.resume()
	if got := restored.own(archive.Segment); len(got) > 0 {
		t.Errorf("uploaded again: %q", got)
	}
	w.live(1, restored)
	original.wantStopped()
	original.wantKept()
	w.live(2, restored)
	restored.wantKept()
	original.wantStopped()
	if left := w.names(original.state.Epoch.String()); len(left) != 5 || len(original.own(archive.Mark)) != 1 {
		t.Errorf("the old epoch has %q, want a mark, the time to keep and three segments", left)
	}
}

func TestALateResumeUploadsTheSegmentsThatTheOriginalHasDeleted(t *testing.T) {
	w := newWorld(t)
	original := w.newCluster(day)
	restored := original.restore()
	w.live(1, original)
	original.state.First = 2
	w.live(3, original)
	restored.resume()
	if r := restored.report(); len(restored.own(archive.Segment)) != 1 || len(r.Ranges) != 2 || restored.alarm != "" {
		t.Errorf("segments %q, report %+v, alarm %q", restored.own(archive.Segment), r, restored.alarm)
	}
}

func TestTheLastResumeWins(t *testing.T) {
	w := newWorld(t)
	original := w.newCluster(2 * day)
	w.live(3, original)
	first, second := original.restore(), original.restore()
	first.resume()
	second.resume()
	first.wantStopped()
	w.live(1, second)
	original.resume()
	first.wantStopped()
	second.wantStopped()
	w.live(1, original)
	second.wantKept()
	w.live(2, original)
	original.wantKept()
	if left := second.own(archive.Base); len(left) > 0 {
		t.Errorf("the copy's bases stay: %q", left)
	}
}

func TestTwoResumesAtOnceStopBoth(t *testing.T) {
	w := newWorld(t)
	original := w.newCluster(day)
	restored := original.restore()
	restored.resume()
	w.must(archive.PutMark(t.Context(), w, original.state.Epoch, newEpoch(), 1, 1))
	restored.wantStopped()
}

func TestAnObjectOfAnotherHistoryStopsEveryLeader(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*archive.Name){
		"index": func(n *archive.Name) { n.Index += 2 },
		"term":  func(n *archive.Name) { n.Index, n.Term = 1, n.Term+1 },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			c := w.newCluster(day)
			w.live(1, c)
			foreign := c.name(archive.Entries)
			change(&foreign)
			w.put(foreign, []byte("x"))
			w.elapsed += day
			c.wantStopped()
			c.write()
			c.write()
			c.elect()
			c.wantStopped()
			delete(w.objects, foreign.String())
			c.settle()
		})
	}
}
