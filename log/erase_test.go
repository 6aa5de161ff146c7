package log

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/fault"
	"github.com/edri-io/edri/store"
)

// purgedPlay is a journal of five segments. Retention took the first 8 events, and a purge one stream
// up to the fourth segment.
func purgedPlay(t *testing.T) (*play, *Purges) {
	t.Helper()
	p := newPlay(t)
	if err := p.live(nil, 20, 50, 90); err != nil {
		t.Fatal(err)
	}
	purges := new(Purges)
	purges.Set("s1", 70)
	return p, purges
}

const purgedPlayFirst = 9

func (p *play) openPurged(t *testing.T, seam fault.Seam, purges *Purges) *Journal {
	t.Helper()
	cfg := p.cfg
	cfg.Seam = seam
	j := mustOpen(t, p.dir, p.mark(90), cfg)
	j.Retain(purgedPlayFirst, purges)
	return j
}

// left are the records that retention and purges leave.
func (p *play) left(purges *Purges) (left []Record) {
	for _, r := range p.records[purgedPlayFirst-1:] {
		if !purges.hides(&r) {
			left = append(left, r)
		}
	}
	return left
}

func (p *play) requireLeft(t *testing.T, j *Journal, purges *Purges) {
	t.Helper()
	for _, q := range []Query{{}, {Reverse: true}, {Stream: "s1"}, {Subject: "s2"}, {Types: []string{"t1"}}, {StreamPrefix: "s"}, {Since: 30, Until: 40}} {
		var want []Record
		for _, r := range p.left(purges) {
			if q.Matches(r) {
				want = append(want, r)
			}
		}
		if q.Reverse {
			slices.Reverse(want)
		}
		requireSame(t, mustCollect(t, j, q), want)
	}
}

// requireErased looks into the files: of events that are gone there must be no byte, and the files
// must be whole.
func (p *play) requireErased(t *testing.T, j *Journal, purges *Purges) {
	t.Helper()
	segments := j.current.Load().segments
	for i := range segments[:len(segments)-1] {
		s := &segments[i]
		if _, err := CheckSealed(t.Context(), s.path, s.first, s.header.digest); err != nil {
			t.Error(err)
		}
		var f file
		if err := f.open(s.segment); err != nil {
			t.Fatal(err)
		}
		err := f.scanRecords(s.first, s.header.last, func(r *Record, _ []byte) error {
			if want := &p.records[r.Position-1]; r.Position < purgedPlayFirst || purges.hides(want) {
				if !r.erased || len(r.Event) > 0 || r.Stream != want.Stream || r.Revision != want.Revision || r.Stamp != want.Stamp {
					t.Errorf("of position %d is left %+v", r.Position, r)
				}
			}
			return nil
		})
		f.close()
		if err != nil {
			t.Error(err)
		}
	}
}

func TestPurgedEventsLeaveTheDisk(t *testing.T) {
	t.Parallel()
	p, purges := purgedPlay(t)
	j := p.openPurged(t, nil, purges)
	before := j.Segments()
	held := j.View().Read(Query{})
	if !held.Next() {
		t.Fatal(held.Err())
	}
	if err := j.Erase(t.Context(), p.mark(90).Segment, nil); err != nil {
		t.Fatal(err)
	}
	if after := j.Segments(); !slices.Equal(after, before) {
		t.Errorf("segments are %+v, were %+v", after, before)
	}
	read := 1
	for held.Next() {
		read++
	}
	if want := len(p.left(purges)); held.Err() != nil || read != want {
		t.Errorf("a reader that began before read %d records, %v; want %d", read, held.Err(), want)
	}
	held.Close()
	p.requireErased(t, j, purges)
	p.requireLeft(t, j, purges)
	if _, err := j.View().Get(11); event.CodeOf(err) != event.CodeCompacted {
		t.Errorf("get an erased event: %v, want compacted", err)
	}
	if found := scrubAll(t, j, nil); found != nil {
		t.Errorf("scrub: %v", found)
	}
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
	j = p.openPurged(t, nil, nil) // an older state on disk does not know of the purge yet
	p.requireLeft(t, j, purges)
}

func TestAllEventsOfASegmentCanBeErased(t *testing.T) {
	t.Parallel()
	p, purges := purgedPlay(t)
	for _, stream := range []string{"s0", "s1", "s2"} {
		purges.Set(stream, 70)
	}
	j := p.openPurged(t, nil, purges)
	if err := j.Erase(t.Context(), p.mark(90).Segment, nil); err != nil {
		t.Fatal(err)
	}
	p.requireErased(t, j, purges)
	p.requireLeft(t, j, purges)
	if found := scrubAll(t, j, nil); found != nil {
		t.Errorf("scrub: %v", found)
	}
}

// Whatever was erased first, a file has the same rows in the end.
func TestErasedFilesAreTheSameHoweverEventsWent(t *testing.T) {
	t.Parallel()
	rows := func(steps ...event.Position) (rows []string) {
		p, purges := purgedPlay(t)
		for _, through := range steps {
			purges = purges.Copy()
			purges.Set("s1", through)
			j := p.openPurged(t, nil, purges)
			if err := j.Erase(t.Context(), p.mark(90).Segment, nil); err != nil {
				t.Fatal(err)
			}
			if err := j.Close(); err != nil {
				t.Fatal(err)
			}
		}
		for _, name := range segmentFiles(t, p.dir) {
			err := store.ScrubBolt(t.Context(), filepath.Join(p.dir, name), nil, func(bucket string, key, value []byte) error {
				rows = append(rows, fmt.Sprintf("%s %x %x", bucket, key, value))
				return nil
			})
			if err != nil {
				t.Fatal(err)
			}
		}
		return rows
	}
	if once, thrice := rows(70), rows(15, 40, 70); !slices.Equal(once, thrice) {
		t.Errorf("%d rows after one erasure, %d others after three", len(once), len(thrice))
	}
}

func TestACrashWhileErasingLeavesWholeFiles(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	p, purges := purgedPlay(t)
	steps := fault.Record()
	j := p.openPurged(t, steps.Seam(), purges)
	opened := len(steps.Steps())
	if err := j.Erase(t.Context(), p.mark(90).Segment, nil); err != nil {
		t.Fatal(err)
	}
	for n := opened; n < len(steps.Steps()); n++ {
		t.Run(fmt.Sprint("step ", n), func(t *testing.T) {
			t.Parallel()
			p, purges := purgedPlay(t)
			at := 0
			j := p.openPurged(t, func(fault.Step) error {
				if at++; at > n {
					return fault.ErrInjected
				}
				return nil
			}, purges)
			if err := j.Erase(t.Context(), p.mark(90).Segment, nil); !errors.Is(err, fault.ErrInjected) {
				t.Fatalf("got %v, want the injected fault", err)
			}
			_ = j.Close() // fails too
			again := p.openPurged(t, nil, purges)
			p.requireLeft(t, again, purges)
			if err := again.Erase(t.Context(), p.mark(90).Segment, nil); err != nil {
				t.Fatal(err)
			}
			p.requireErased(t, again, purges)
			p.requireLeft(t, again, purges)
		})
	}
}

// Whoever copies files has pinned a state that may end in a segment which is sealed by now.
func TestNothingIsErasedFromFilesThatAreBeingCopied(t *testing.T) {
	t.Parallel()
	for name, begin := range map[string]func(*Journal) (release func(), pace store.Pace){
		"before": func(j *Journal) (func(), store.Pace) { return j.Hold(), nil },
		"meanwhile": func(j *Journal) (func(), store.Pace) {
			var release func()
			return func() { release() }, func(context.Context, int) error {
				if release == nil {
					release = j.Hold()
				}
				return nil
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p, purges := purgedPlay(t)
			j := p.openPurged(t, nil, purges)
			path := filepath.Join(p.dir, segmentName(1))
			before, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			release, pace := begin(j)
			if err := j.Erase(t.Context(), p.mark(90).Segment, pace); !errors.Is(err, ErrBusy) {
				t.Errorf("got %v, want ErrBusy", err)
			}
			if now, err := os.ReadFile(path); err != nil || !slices.Equal(now, before) {
				t.Errorf("the file changed: %v", err)
			}
			release()
			if err := j.Erase(t.Context(), p.mark(90).Segment, nil); err != nil {
				t.Error(err)
			}
			p.requireErased(t, j, purges)
		})
	}
}

func TestSinglePurgedEventsLeaveTheDisk(t *testing.T) {
	t.Parallel()
	p, _ := purgedPlay(t)
	purges := new(Purges)
	for _, position := range []event.Position{3, 31, 32, 60} {
		purges.SetEvent(position)
	}
	if purges.ForgetEvents(purgedPlayFirst); purges.HasEvent(3) {
		t.Error("an event that retention has passed is not forgotten")
	}
	if hidden := len(p.left(nil)) - len(p.left(purges)); hidden != 3 {
		t.Errorf("%d events are hidden, want 3", hidden)
	}
	j := p.openPurged(t, nil, purges.Copy())
	p.requireLeft(t, j, purges)
	segments := j.current.Load().segments
	if err := j.Erase(t.Context(), segments[len(segments)-1].first, nil); err != nil {
		t.Fatal(err)
	}
	p.requireErased(t, j, purges)
	p.requireLeft(t, j, purges)
}

func TestBlobChunksBeforeTheFirstPositionLeaveTheDisk(t *testing.T) {
	t.Parallel()
	p, writer := newPlay(t), newNode(2500)
	p.history = &history{}
	for range 90 {
		p.records = append(p.records, writer.record(spec{stream: BlobStream, typ: BlobChunkType, data: 40}))
		p.marks = append(p.marks, writer.mark)
	}
	if err := p.live(nil, 90); err != nil {
		t.Fatal(err)
	}
	j := p.openPurged(t, nil, new(Purges))
	if err := j.Erase(t.Context(), p.mark(90).Segment, nil); err != nil {
		t.Fatal(err)
	}
	p.requireErased(t, j, new(Purges))
}
