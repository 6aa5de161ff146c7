package story

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/workflows"
)

type failer interface{ Fatalf(string, ...any) }

// history makes events as handlers, runs and links do, and remembers the true cause of each.
type history struct {
	failer
	journal *log.Journal
	mark    log.Mark
	records []log.Record
	flushed int
	events  []made // by position; 0 is none
	runs    []*testRun
	stamp   int64
}

// made is an event as the model knows it.
type made struct {
	stream, id, correlation string
	cause                   event.Position
}

type testRun struct {
	number, events, seq uint64
	correlation         string
	first               event.Position
}

func newHistory(t failer, dir string) *history {
	j, err := log.Open(dir, log.Mark{}, log.Config{})
	if err != nil {
		t.Fatalf("open journal: %v", err)
	}
	return &history{failer: t, journal: j, events: make([]made, 1), stamp: 1}
}

// add appends an event. change sets the fields by which it tells of its cause.
func (h *history) add(m made, change func(*log.Record, *event.Event)) event.Position {
	p := event.Position(len(h.events))
	if m.id == "" {
		m.id = fmt.Sprint("e", p)
	}
	r, e := log.Record{Position: p, Revision: event.Revision(p), Stamp: h.stamp, Stream: m.stream}, event.Event{ID: m.id, Source: "/s", Type: "t", Extensions: map[string]event.Value{}}
	if m.correlation != "" {
		e.Extensions[event.AttrCorrelation] = event.String(m.correlation)
	}
	if change != nil {
		change(&r, &e)
	}
	r.Event = event.AppendEvent(nil, &e)
	h.mark.Add(&r, 1<<30)
	h.records, h.events = append(h.records, r), append(h.events, m)
	return p
}

// inherited is the correlation id that a handler gives to the effects of an event.
func (h *history) inherited(cause event.Position) string {
	if c := h.events[cause].correlation; c != "" {
		return c
	}
	return h.events[cause].id
}

func (h *history) delivered(stream, correlation string, cause event.Position) event.Position {
	return h.add(made{stream: stream, correlation: correlation, cause: cause}, func(r *log.Record, _ *event.Event) { r.Cause = cause })
}

// joined appends an event that has only a causationid, as before there was edricause.
func (h *history) joined(stream, correlation string, cause event.Position) event.Position {
	return h.add(made{stream: stream, correlation: correlation, cause: cause}, func(_ *log.Record, e *event.Event) {
		e.Extensions[event.AttrCausation] = event.String(h.events[cause].id)
	})
}

func (h *history) record(r *testRun, kind, data string, cause, recorded event.Position) event.Position {
	r.events++
	m := made{stream: fmt.Sprint("run/r", r.number), id: fmt.Sprintf("%d/%d", r.number, r.events), correlation: r.correlation, cause: cause}
	return h.add(m, func(record *log.Record, e *event.Event) {
		record.Cause, e.Type, e.Data = recorded, workflows.HistoryPrefix+kind, []byte(data)
	})
}

func (h *history) start(correlation, data string, cause, recorded event.Position) {
	r := &testRun{number: uint64(len(h.runs) + 1), correlation: correlation}
	r.first = h.record(r, workflows.KindStarted, data, cause, recorded)
	h.runs = append(h.runs, r)
}

// draw appends the events of one random commit.
func (h *history) draw(t *rapid.T) {
	h.stamp++
	stream := rapid.SampledFrom([]string{"a", "a", "a", "a", "b", "secret"}).Draw(t, "stream")
	own := fmt.Sprint("c", len(h.events))
	kind := rapid.IntRange(0, 12).Draw(t, "kind")
	if len(h.events) == 1 || kind == 0 {
		h.add(made{stream: stream, correlation: rapid.SampledFrom([]string{"", "shared", own}).Draw(t, "correlation")}, nil)
		return
	}
	cause := event.Position(len(h.events) - rapid.IntRange(1, len(h.events)-1).Draw(t, "back"))
	switch kind {
	case 1, 2:
		h.delivered(stream, h.inherited(cause), cause)
	case 3:
		h.delivered(stream, rapid.SampledFrom([]string{"", own}).Draw(t, "correlation"), cause)
	case 4:
		if !strings.Contains(h.events[cause].id, "/") { // ids of runs are alike in different sources
			h.joined(stream, h.inherited(cause), cause)
		}
	case 5:
		if !strings.Contains(h.events[cause].id, "/") { // its producer does not pass the correlation id on
			h.joined(stream, rapid.SampledFrom([]string{"", own}).Draw(t, "correlation"), cause)
		}
	case 6: // it only shares the correlation
		h.add(made{stream: stream, correlation: h.inherited(cause)}, nil)
	case 7:
		h.start(rapid.SampledFrom([]string{h.inherited(cause), own}).Draw(t, "correlation"), `{}`, cause, cause)
	case 8: // a copy whose own cause stayed in the other cluster
		if m := h.events[cause]; m.correlation == "" {
			h.add(made{stream: stream, correlation: m.id, cause: cause}, func(r *log.Record, e *event.Event) {
				r.Origin, e.Extensions[event.AttrCausation] = "far", event.String("not copied")
			})
		}
	default:
		if len(h.runs) > 0 {
			h.advance(t, rapid.SampledFrom(h.runs).Draw(t, "run"), stream, own)
		}
	}
}

func (h *history) advance(t *rapid.T, r *testRun, stream, own string) {
	r.seq++
	seq := fmt.Sprintf(`{"seq":%d}`, r.seq)
	switch rapid.IntRange(0, 4).Draw(t, "advance") {
	case 0, 1:
		step := h.record(r, workflows.KindStepCompleted, seq, r.first, 0)
		h.record(r, workflows.KindCalled, `{}`, r.first, 0)
		id := rapid.SampledFrom([]string{"", fmt.Sprintf("%d/%d/0", r.number, r.seq)}).Draw(t, "id")
		h.add(made{stream: stream, id: id, correlation: r.correlation, cause: step}, nil)
	case 2:
		sent := h.record(r, workflows.KindRequestSent, seq, r.first, 0)
		h.add(made{stream: stream, id: fmt.Sprintf("%d/%d/1", r.number, r.seq), correlation: r.correlation, cause: sent}, nil)
	case 3:
		started := h.record(r, workflows.KindChildStarted, seq, r.first, 0)
		h.start(rapid.SampledFrom([]string{r.correlation, own}).Draw(t, "correlation"), `{"parent":"p/1"}`, started, 0)
	case 4:
		h.start(r.correlation, fmt.Sprintf(`{"continues":"%d"}`, r.number), r.first, 0)
	}
}

func (h *history) tell(p event.Position, hides func(string) bool) (Story, error) {
	h.journal.Append(h.records[h.flushed:], h.mark)
	h.flushed = len(h.records)
	v := h.journal.View()
	defer v.Close()
	return Of(context.Background(), Source{Journal: v, Hides: func(r *log.Record) bool { return hides != nil && hides(r.Stream) }}, p)
}

// edges are the position and the parent of each event.
func edges(s Story) (list [][2]event.Position) {
	for _, e := range s.Events {
		list = append(list, [2]event.Position{e.Position, e.Parent})
	}
	return list
}

// want is the story by the true causes.
func (h *history) want(chosen event.Position, hides func(string) bool) (list [][2]event.Position) {
	for p := chosen; p != 0 && !hides(h.events[p].stream); p = h.events[p].cause {
		list = append(list, [2]event.Position{p, h.events[p].cause})
	}
	slices.Reverse(list)
	list[0][1] = 0
	follows := map[event.Position]bool{chosen: true}
	for p := chosen + 1; int(p) < len(h.events); p++ {
		if m := h.events[p]; follows[m.cause] && !hides(m.stream) {
			follows[p], list = true, append(list, [2]event.Position{p, m.cause})
		}
	}
	return list
}

func TestRandomChainsGiveExactlyTheirCausesAndConsequences(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		h := newHistory(rt, t.TempDir())
		defer h.journal.Close()
		for range rapid.IntRange(1, 50).Draw(rt, "commits") {
			h.draw(rt)
		}
		hidden := rapid.SampledFrom([]string{"none", "secret", "run/"}).Draw(rt, "hidden")
		hides := func(stream string) bool { return strings.HasPrefix(stream, hidden) }
		for p := event.Position(1); int(p) < len(h.events); p++ {
			got, err := h.tell(p, hides)
			if hides(h.events[p].stream) {
				if event.CodeOf(err) != event.CodeNotFound || len(got.Events) > 0 {
					rt.Fatalf("hidden position %d has the story %v, %v", p, got, err)
				}
			} else if want := h.want(p, hides); err != nil || !reflect.DeepEqual(edges(got), want) || got.Missing != 0 || got.More {
				rt.Fatalf("story of %d is %+v, %v\nwant %v\nof %+v", p, got, err, want, h.events)
			}
		}
	})
}

func TestAStoryOf100000EventsKeepsTheNearest(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := newHistory(t, t.TempDir())
	defer h.journal.Close()
	const chain, total = 50_000, 100_000
	last := h.add(made{stream: "a"}, nil)
	for last < chain {
		last = h.delivered("a", "e1", last)
	}
	for range total - chain {
		h.delivered("a", "e1", last)
	}
	for chosen, want := range map[event.Position][2]event.Position{1: {1, 1000}, 20_000: {19_500, 20_499}, chain: {chain - 1, chain + 998}} {
		s, err := h.tell(chosen, nil)
		if err != nil || len(s.Events) != MaxEvents || s.Missing != total-MaxEvents || s.More {
			t.Fatalf("story of %d has %d events, %d missing, more %v: %v", chosen, len(s.Events), s.Missing, s.More, err)
		}
		if got := [2]event.Position{s.Events[0].Position, s.Events[MaxEvents-1].Position}; got != want || s.Events[0].Parent != 0 {
			t.Errorf("story of %d spans %v, want %v", chosen, got, want)
		}
	}
}

func TestFarConsequencesAreFoundByCorrelationAndBySettlement(t *testing.T) {
	t.Parallel()
	h := newHistory(t, t.TempDir())
	defer h.journal.Close()
	root := h.add(made{stream: "a"}, nil)
	far := func() {
		for range 2 * window {
			h.add(made{stream: "other"}, nil)
		}
	}
	far()
	effect := h.delivered("a", "e1", root)
	beside := h.delivered("kv/b", "", root)
	far()
	alone := h.delivered("kv/b", "", root)
	if s, err := h.tell(root, nil); err != nil || !reflect.DeepEqual(edges(s), [][2]event.Position{{root, 0}, {effect, root}, {beside, root}}) {
		t.Errorf("the story is %v, %v", edges(s), err)
	}
	v := h.journal.View()
	defer v.Close()
	s, err := Of(t.Context(), Source{Journal: v, Settled: func(*log.Record) ([]event.Position, error) { return []event.Position{alone - 1}, nil }}, root)
	if err != nil || len(s.Events) != 4 || s.Events[3].Position != alone {
		t.Errorf("with the settlement, the story is %v, %v", edges(s), err)
	}
}

func TestEventsWithTheSameIDStayInTheirCorrelations(t *testing.T) {
	t.Parallel()
	h := newHistory(t, t.TempDir())
	defer h.journal.Close()
	first, second := h.add(made{stream: "a", id: "1", correlation: "x"}, nil), h.add(made{stream: "b", id: "1", correlation: "y"}, nil)
	h.joined("a", "x", first)
	h.joined("b", "y", second)
	for p := event.Position(1); p <= 4; p++ {
		s, err := h.tell(p, nil)
		if want := h.want(p, func(string) bool { return false }); err != nil || !reflect.DeepEqual(edges(s), want) {
			t.Errorf("story of %d is %v, %v; want %v", p, edges(s), err, want)
		}
	}
}

func TestAStoryTellsOfACauseThatRetentionHasDeleted(t *testing.T) {
	t.Parallel()
	h := newHistory(t, t.TempDir())
	defer h.journal.Close()
	last := h.add(made{stream: "a"}, nil)
	for last < 4 {
		last = h.delivered("a", "e1", last)
	}
	if _, err := h.tell(1, nil); err != nil {
		t.Fatal(err)
	}
	h.journal.Retain(3, nil)
	if s, err := h.tell(4, nil); err != nil || s.DeletedCause != 2 || !reflect.DeepEqual(edges(s), [][2]event.Position{{3, 0}, {4, 3}}) {
		t.Errorf("the story is %+v, %v", s, err)
	}
	if _, err := h.tell(2, nil); event.CodeOf(err) != event.CodeCompacted {
		t.Errorf("a deleted event gives %v", err)
	}
}
