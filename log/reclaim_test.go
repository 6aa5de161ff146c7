package log

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/edri-io/edri/event"
)

func TestSpaceOfEventsThatRulesHaveEndedComesBack(t *testing.T) {
	t.Parallel()
	p, _ := purgedPlay(t)
	purges := new(Purges)
	reclaim := func(j *Journal) (segments int) {
		t.Helper()
		for {
			more, err := j.Reclaim(t.Context(), p.mark(90), nil)
			if err != nil {
				t.Fatal(err)
			}
			if !more {
				return segments
			}
			segments++
		}
	}
	stored := func() (bytes int64) {
		t.Helper()
		for _, name := range segmentFiles(t, p.dir) {
			info, err := os.Stat(filepath.Join(p.dir, name))
			if err != nil {
				t.Fatal(err)
			}
			bytes += info.Size()
		}
		return bytes
	}
	j := p.openPurged(t, nil, purges)
	packAll(t, j, p.mark(90))
	before, sealed := stored(), len(j.Segments())-1

	// A third of all events are in streams "s1", a quarter has the type "t1"; the rule has passed
	// two segments.
	purges = purges.Copy()
	purges.SetRule(Rule{StreamPrefix: "s1", Through: j.Segments()[2].First})
	j.Retain(purgedPlayFirst, purges)
	if got := reclaim(j); got != 2 {
		t.Errorf("%d segments were written anew, want the 2 that the rule has passed", got)
	}
	purges = purges.Copy()
	purges.SetRule(Rule{StreamPrefix: "s1", Through: 90})
	j.Retain(purgedPlayFirst, purges)
	if got := reclaim(j); got != sealed-2 {
		t.Errorf("%d segments were written anew, want the other %d", got, sealed-2)
	}
	if after := stored(); after > before {
		t.Errorf("the files have %d bytes, had %d", after, before)
	}
	p.requireLeft(t, j, purges)

	// Of few events nothing is written.
	purges = purges.Copy()
	purges.SetRule(Rule{StreamPrefix: "s2", TypePrefix: "t3", Through: 90})
	j.Retain(purgedPlayFirst, purges)
	if got := reclaim(j); got != 0 {
		t.Errorf("%d segments were written anew for a twelfth of their events", got)
	}
	p.requireLeft(t, j, purges)
	if found := scrubAll(t, j, nil); found != nil {
		t.Errorf("scrub: %v", found)
	}
}

func TestSpaceOfSinglyPurgedEventsComesBackAtAQuarterOfASegment(t *testing.T) {
	t.Parallel()
	p, _ := purgedPlay(t)
	purges := new(Purges)
	j := p.openPurged(t, nil, purges)
	packAll(t, j, p.mark(90))
	segment := j.Segments()[2]
	reclaimAfter := func(from, to event.Position) bool {
		t.Helper()
		purges = purges.Copy()
		for position := from; position <= to; position++ {
			purges.SetEvent(position)
		}
		j.Retain(purgedPlayFirst, purges)
		more, err := j.Reclaim(t.Context(), p.mark(90), nil)
		if err != nil {
			t.Fatal(err)
		}
		p.requireLeft(t, j, purges)
		return more
	}
	half := (segment.First + segment.Last) / 2
	if reclaimAfter(segment.First, segment.First) {
		t.Error("a segment was written anew for one event")
	}
	if !reclaimAfter(segment.First, half) || j.ErasedBytes(segment.First) == 0 {
		t.Error("a segment was not written anew for half of its events")
	}
	for _, s := range j.current.Load().segments {
		s.waste = waste{} // as after a start
	}
	if reclaimAfter(1, 0) {
		t.Error("a segment was written anew for events that it no longer has")
	}
	if !reclaimAfter(half, segment.Last) {
		t.Error("a segment was not written anew for its other half")
	}
}

func TestBlocksCountAndForgetSingleEvents(t *testing.T) {
	t.Parallel()
	var p Purges
	const last = 2_000_000
	for position := event.Position(2); position <= last; position += 2 {
		p.SetEvent(position)
	}
	for _, r := range []run{{1, last}, {1, 1}, {63, 64}, {65, 1024}, {1023, 5001}, {last, 2 * last}} {
		if got, want := p.countIn(r), int(min(r.hi, last)/2-(r.lo-1)/2); got != want {
			t.Errorf("%d events are purged in %v, want %d", got, r, want)
		}
	}
	if blocks := treesToRead(&p).events.Len(); blocks != last/BlockPositions+1 {
		t.Errorf("memory has %d blocks", blocks)
	}
	p.ForgetEvents(5001)
	if p.HasEvent(5000) || p.HasEvent(5001) || !p.HasEvent(5002) || p.countIn(run{1, last}) != (last-5000)/2 {
		t.Errorf("%d events are left from position 5001 on", p.countIn(run{1, last}))
	}
}
