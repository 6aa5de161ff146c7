package importer

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

// fakeHistory has events, and a window that finds the last of them.
type fakeHistory struct {
	window uint64
	events []event.Recorded
	read   int            // events, by all queries
	first  event.Position // retention has deleted the earlier events since the import began
}

func (f *fakeHistory) append(source, id string, t time.Time) {
	p := event.Position(len(f.events) + 1)
	f.events = append(f.events, event.Recorded{
		Event: event.Event{ID: id, Source: source, Type: "t", Time: t}, Stream: source, Position: p,
		Stamp: time.Unix(int64(p), 0),
	})
}

func (f *fakeHistory) Retention(context.Context, client.Consistency) (client.Retention, error) {
	return client.Retention{First: 1, Last: event.Position(len(f.events)), Window: f.window}, nil
}

func (f *fakeHistory) Fingerprints(_ context.Context, q client.Query) iter.Seq2[client.Fingerprinted, error] {
	return func(yield func(client.Fingerprinted, error) bool) {
		if q.From < f.first {
			gone := event.Errorf(event.CodeCompacted, "the events are deleted")
			gone.First = f.first
			yield(client.Fingerprinted{}, gone)
			return
		}
		for _, e := range f.events {
			if q.Source != "" && e.Source != q.Source || e.Position < q.From || e.Position > q.To ||
				e.Stamp.Before(q.Since) || !q.Until.IsZero() && e.Stamp.After(q.Until) {
				continue
			}
			f.read++
			if !yield(client.Fingerprinted{Position: e.Position, Stream: []byte(e.Stream), Fingerprint: e.Fingerprint()}, nil) {
				return
			}
		}
	}
}

// lineOf is a line with an event of the history, or one like it.
func lineOf(source, id string, t time.Time) line {
	return line{op: client.AppendOp("", event.ExpectAny, event.Event{ID: id, Source: source, Type: "t", Time: t})}
}

// Whatever the window, the history and the pace of others: an event that is older than
// the window when a batch is executed was read before the batch was sent.
func TestEveryEventIsInTheWindowOrWasRead(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for _, window := range []uint64{1, 100, 300, 5000, 16_383, 16_384, 40_000} {
		f := &fakeHistory{window: window}
		for i := range 30_000 {
			f.append("/s", fmt.Sprint(i), time.Time{})
		}
		h := &history{cluster: f, note: t.Logf}
		for batch := range 40 {
			found, err := h.find(t.Context(), []line{lineOf("/s", fmt.Sprint(batch*700), time.Time{}), lineOf("/s", "new", time.Time{})})
			if err != nil {
				t.Fatal(err)
			}
			// This batch and all that may be under way before it.
			underway := h.depth() * maxBatchLines
			begins := max(len(f.events)+underway-maxBatchLines-int(window), 0) + 1
			if int(h.looked)+1 < begins {
				t.Fatalf("window %d, batch %d: searched up to %d, the window may begin at %d", window, batch, h.looked, begins)
			}
			if r, ok := found[0]; ok != (batch*700 < int(h.looked)) || ok && (!r.Duplicate || int(r.Position) != batch*700+1) {
				t.Errorf("window %d, batch %d: found %+v, %v", window, batch, r, ok)
			}
			if _, ok := found[1]; ok {
				t.Errorf("window %d: found an event that is not there", window)
			}
			for range maxBatchLines {
				f.append("/other", "x", time.Time{})
			}
			h.reached(event.Position(len(f.events)))
		}
	}
}

func TestAnImportFindsItsOwnEventsOutsideTheWindow(t *testing.T) {
	t.Parallel()
	f := &fakeHistory{window: 20_000}
	h := &history{cluster: f, note: t.Logf}
	for len(f.events) < 60_000 {
		must(h.find(t.Context(), []line{lineOf("/s", "new", time.Time{})}))
		for range maxBatchLines {
			f.append("/s", fmt.Sprint(len(f.events)), time.Time{})
		}
		h.reached(event.Position(len(f.events)))
	}
	if found := must(h.find(t.Context(), []line{lineOf("/s", "30000", time.Time{})})); !found[0].Duplicate {
		t.Errorf("found %v, want a duplicate", found)
	}
	if f.read != int(h.looked) {
		t.Errorf("read %d events, want each of %d once", f.read, h.looked)
	}
}

func TestAnEventIsFoundThoughItWasCommittedLongBeforeItsTime(t *testing.T) {
	t.Parallel()
	f, booked := &fakeHistory{window: 1}, time.Unix(0, 0).AddDate(1, 0, 0)
	f.append("/s", "1", booked)
	f.append("/s", "2", booked)
	h := &history{cluster: f}
	if found := must(h.find(t.Context(), []line{lineOf("/s", "1", booked)})); !found[0].Duplicate {
		t.Errorf("found %v, want a duplicate", found)
	}
}

func TestRetentionDuringAnImportDoesNotStopTheSearch(t *testing.T) {
	t.Parallel()
	for _, first := range []event.Position{2, 3} {
		f := &fakeHistory{window: 1, first: first}
		f.append("/s", "1", time.Time{})
		f.append("/s", "2", time.Time{})
		h := &history{cluster: f}
		found := must(h.find(t.Context(), []line{lineOf("/s", "1", time.Time{}), lineOf("/s", "2", time.Time{})}))
		if found[0].Duplicate || found[1].Duplicate != (first == 2) {
			t.Errorf("the history begins at %d: found %v", first, found)
		}
	}
}

func TestAnOldEventWithOtherContentIsAConflict(t *testing.T) {
	t.Parallel()
	f := &fakeHistory{window: 1}
	f.append("/s", "1", time.Time{})
	f.append("/s", "2", time.Time{})
	h := &history{cluster: f, note: t.Logf}
	e := event.Event{ID: "1", Source: "/s", Type: "t"}
	elsewhere := line{op: client.AppendOp("elsewhere", event.ExpectAny, e)}
	e.Data = []byte("other")
	other := line{op: client.AppendOp("", event.ExpectAny, e)}
	found, err := h.find(t.Context(), []line{other, elsewhere, lineOf("/s", "1", time.Unix(9, 0))})
	if err != nil {
		t.Fatal(err)
	}
	for i, conflict := range []bool{true, true, false} {
		if r := found[i]; (r.Err != nil) != conflict || conflict && (r.Err.Code != event.CodeIDConflict || r.Err.Position != 1) {
			t.Errorf("line %d: got %+v", i, r)
		}
	}
}

func TestOnlyTheSourcesOfTheInputAreRead(t *testing.T) {
	t.Parallel()
	f := &fakeHistory{window: 1}
	for i := range 100 {
		f.append(fmt.Sprint("/s", i%2), fmt.Sprint(i), time.Time{})
	}
	h := &history{cluster: f, note: t.Logf}
	reads := func(want int, l line) {
		t.Helper()
		f.read = 0
		if _, err := h.find(t.Context(), []line{l}); err != nil {
			t.Fatal(err)
		}
		if f.read != want {
			_, e, _ := l.op.Appends()
			t.Errorf("%s: read %d events, want %d", e.Source, f.read, want)
		}
	}
	reads(50, lineOf("/s0", "x", time.Time{}))
	reads(0, lineOf("/s0", "y", time.Time{}))
	reads(50, lineOf("/s1", "x", time.Time{}))
	for i := range maxSources - 2 {
		reads(0, lineOf(fmt.Sprint("/t", i), "x", time.Time{}))
	}
	reads(100, lineOf("/one too many", "x", time.Time{}))
	reads(0, lineOf("/another", "x", time.Time{}))
}

// If others have appended so much that a batch comes too late, it is sent again, not
// given up.
func TestABatchThatTheWindowHasOvertakenIsSentAgain(t *testing.T) {
	t.Parallel()
	text := eventLine(1) + "\n" + eventLine(2) + "\n"
	c := newFakeCluster(t, text)
	c.trouble = func(commit int) trouble {
		if commit < 2 {
			return overtaken
		}
		return none
	}
	got := c.run(t, strings.NewReader(text), false)
	if got.err != nil || got.total.Stored != 2 || got.bad != nil {
		t.Errorf("%v, %+v, bad lines %v", got.err, got.total, got.bad)
	}
	c.trouble = func(int) trouble { return overtaken }
	if got := c.run(t, strings.NewReader(text+eventLine(3)), false); event.CodeOf(got.err) != event.CodeCompacted {
		t.Errorf("always too late: got %v", got.err)
	}
}

func TestMarksSurviveTheirSequence(t *testing.T) {
	t.Parallel()
	last := uint64(0)
	for _, m := range []mark{
		{line: 1}, {line: 1<<63 - 1}, {summed: true}, {summed: true, line: 1, sum: 1<<24 - 1}, {summed: true, line: 2},
		{summed: true, line: 1<<34 - 1, sum: 7}, {summed: true, begun: 1, line: 1}, {summed: true, begun: 30, line: 1<<34 - 1, sum: 1<<24 - 1},
	} {
		s := m.sequence()
		if got := markOf(s); got != m {
			t.Errorf("%+v came back as %+v", m, got)
		}
		if s <= last || s == 1<<64-1 {
			t.Errorf("%+v: sequence %d is not behind %d", m, s, last)
		}
		last = s
	}
}

// at is a producer that was executed up to a mark.
type at mark

func (a at) executed() mark { return mark(a) }
func (a at) Close()         {}
func (a at) Commit(context.Context, mark, event.Position, []client.Op) (pending, error) {
	panic("nothing is sent")
}

// Lines that another import under the name has executed are passed over only if they are
// those of this input.
func TestLinesThatAnotherImportHasExecutedMustBeTheSame(t *testing.T) {
	t.Parallel()
	lines := func(first, last uint64) *batch {
		b := &batch{}
		for n := first; n <= last; n += 2 { // the others are blank
			b.lines = append(b.lines, line{number: n, sum: uint32(n)})
		}
		return b
	}
	for name, test := range map[string]struct {
		executed mark
		batches  []*batch
		left     int
		err      error
	}{
		"in a batch":          {mark{line: 5, sum: 5}, []*batch{lines(1, 9)}, 2, nil},
		"at its end":          {mark{line: 9, sum: 9}, []*batch{lines(1, 9), lines(11, 15)}, 3, nil},
		"other lines":         {mark{line: 5, sum: 7}, []*batch{lines(1, 9)}, 0, errOtherImport},
		"other line numbers":  {mark{line: 10, sum: 9}, []*batch{lines(1, 9), lines(11, 15)}, 0, errOtherImport},
		"before what is left": {mark{line: 9, sum: 9}, []*batch{lines(11, 15), lines(17, 19)}, 5, nil},
	} {
		test.executed.summed = true
		im := &sender{open: func(context.Context) (producer, error) { return at(test.executed), nil }}
		if err := im.reopen(t.Context()); err != nil {
			t.Fatal(err)
		}
		left := 0
		var err error
		for _, b := range test.batches {
			var rest *batch
			if rest, err = im.remainder(b); err != nil {
				break
			}
			if rest != nil {
				left += len(rest.lines)
			}
		}
		if left != test.left || !errors.Is(err, test.err) {
			t.Errorf("%s: %d lines are left, %v; want %d, %v", name, left, err, test.left, test.err)
		}
	}
}
