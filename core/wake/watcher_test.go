package wake

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
)

// node is a journal whose watcher looks only when the test allows it.
type node struct {
	t       rapid.TB
	state   *core.State
	epoch   event.Epoch
	entries [][]byte
	records []log.Record // all that were ever appended
	open    func() *core.State
	look    chan error
}

func newNode(t rapid.TB, dir func() string, cleanup func(func())) *node {
	n := &node{t: t, epoch: event.Epoch([]byte("0123456789abcdef")), look: make(chan error)}
	n.open = func() *core.State {
		state, err := core.Open(dir(), core.Config{InitialMmap: 1 << 20})
		if err != nil {
			t.Fatal(err)
		}
		cleanup(func() { _ = state.Close() })
		return state
	}
	n.state = n.open()
	n.apply(core.LeadCommit("n1-1", n.epoch, 0))
	return n
}

func (n *node) View() *core.View { return n.state.View() }

func (n *node) WaitBeyond(ctx context.Context, _ event.Position) error {
	select {
	case err := <-n.look:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// letLook lets the watcher look once, if it runs.
func (n *node) letLook(err error) {
	synctest.Wait()
	select {
	case n.look <- err:
	default:
	}
	synctest.Wait()
}

func (n *node) last() event.Position { return event.Position(len(n.records)) }

func (n *node) apply(sealed []byte) {
	n.entries = append(n.entries, core.EncodeEntry(core.EntryHeader{Epoch: n.epoch, Now: 1, Stamp: 1}, [][]byte{sealed}))
	if _, err := n.state.Apply(uint64(len(n.entries)), 1, n.entries[len(n.entries)-1]); err != nil {
		n.t.Fatal(err)
	}
	n.state.Publish()
	v := n.View()
	defer v.Close()
	for r := v.Journal().Read(log.Query{From: n.last() + 1}); r.Next(); {
		record := r.Record()
		n.records = append(n.records, record.Clone())
	}
}

func (n *node) append(stream string, events ...event.Event) {
	var commit []byte
	for i, e := range events {
		e.ID = fmt.Sprint(len(n.entries), "-", i)
		commit = wire.AppendAppendOp(commit, stream, int64(event.ExpectAny), event.AppendEvent(nil, &e))
	}
	info, err := core.CheckCommit(commit, event.DefaultLimits())
	if err != nil {
		n.t.Fatal(err)
	}
	n.apply(core.SealCommit(nil, commit, info, 0))
}

// replace puts another generation with the same history in force, as a snapshot does.
func (n *node) replace() {
	synctest.Wait()
	n.state = n.open()
	for i, entry := range n.entries {
		if _, err := n.state.Apply(uint64(i+1), 1, entry); err != nil {
			n.t.Fatal(err)
		}
	}
	n.state.Publish()
}

// hasAll reports whether the journal still shows every record after a position.
func (n *node) hasAll(after event.Position) bool {
	v := n.View()
	defer v.Close()
	for p := after + 1; p <= n.last(); p++ {
		if _, err := v.Journal().Get(p); err != nil {
			return false
		}
	}
	return true
}

// reader is a sleeper with its own idea of the records that concern it.
type reader struct {
	Sleeper
	wants  func(log.Record) bool
	at     event.Position
	asleep bool
	wakes  int
}

var (
	words      = rapid.SampledFrom([]string{"a", "ab", "abc", "b"})
	maybeWords = rapid.SampledFrom([]string{"", "", "", "", "", "", "a", "ab", "abc", "b"})
	someWords  = rapid.OneOf(rapid.Just([]string(nil)), rapid.SliceOfN(words, 0, 3))
)

func drawEvent(t *rapid.T) event.Event {
	e := event.Event{Type: words.Draw(t, "type"), Source: words.Draw(t, "source"), Subject: maybeWords.Draw(t, "subject")}
	if id := maybeWords.Draw(t, "correlation"); id != "" {
		e.Extensions = map[string]event.Value{event.AttrCorrelation: event.String(id)}
	}
	return e
}

func drawReader(t *rapid.T) *reader {
	r := &reader{}
	r.Wake = func() { r.wakes++ }
	r.Until = rapid.SampledFrom([]event.Position{0, 0, 0, 5, 20}).Draw(t, "until")
	r.at = rapid.SampledFrom([]event.Position{0, 0, 0, 9}).Draw(t, "after")
	if rapid.IntRange(0, 3).Draw(t, "kind") == 0 {
		stream, key, prefix := words.Draw(t, "bucket"), maybeWords.Draw(t, "key"), rapid.Bool().Draw(t, "prefix")
		r.Filter = OfSubject(stream, key, prefix)
		r.wants = func(record log.Record) bool {
			subject := string(event.ScanNames(record.Event).Subject)
			return record.Stream == stream && (subject == "" || subject == key || prefix && strings.HasPrefix(subject, key))
		}
		return r
	}
	word := func(name string) string { return maybeWords.Draw(t, name) }
	q := log.Query{
		Stream: word("stream"), StreamPrefix: word("stream prefix"), StreamPrefixes: someWords.Draw(t, "prefixes"),
		Types: someWords.Draw(t, "types"), TypePrefix: word("type prefix"),
		Subject: word("subject"), Source: word("source"), Correlation: word("correlation"),
	}
	r.Filter, r.wants = OfQuery(&q), q.Matches
	return r
}

// model holds a watcher to the history of all records, also the purged ones.
type model struct {
	*node
	watcher *Watcher
	readers []*reader
}

// concerned reports whether a reader must not sleep through the records up to a position.
func (m *model) concerned(r *reader, through event.Position) bool {
	return r.at < through && slices.ContainsFunc(m.records[r.at:through], r.wants)
}

// awoke checks that a reader has missed nothing, and moves it to its quiet position.
func (m *model) awoke(r *reader, wantErr error) {
	quiet, err := r.Quiet()
	if quiet < r.at || quiet > max(r.at, m.last()) || m.concerned(r, quiet) || err != wantErr {
		m.t.Fatalf("slept from %d to %d of %d, with the error %v", r.at, quiet, m.last(), err)
	}
	r.at, r.asleep, r.wakes = quiet, false, 0
}

func (m *model) sleep(r *reader, reads bool) {
	if reads {
		r.at = max(r.at, m.last())
	}
	if r.asleep = m.watcher.Sleep(&r.Sleeper, r.at); !r.asleep && r.at >= m.last() {
		m.t.Fatalf("a reader at the journal's end, %d, may not sleep", r.at)
	}
}

// look checks that exactly the concerned readers wake, or all if the watcher could not see everything.
func (m *model) look(failure error) {
	whole := failure == nil && m.hasAll(m.watcher.looked)
	m.letLook(failure)
	for _, r := range m.readers {
		due := !whole || m.concerned(r, m.last()) || r.Until != 0 && r.Until <= m.last()
		want := 0
		if r.asleep && due {
			want = 1
		}
		if r.wakes != want {
			m.t.Fatalf("a reader at %d of %d was woken %d times, want %d", r.at, m.last(), r.wakes, want)
		}
		if want == 1 {
			m.awoke(r, failure)
		}
	}
}

func (m *model) rouse(r *reader) {
	if got := m.watcher.Rouse(&r.Sleeper); got != r.asleep {
		m.t.Fatalf("Rouse returned %v", got)
	}
	if r.asleep {
		m.awoke(r, nil)
	}
}

func (m *model) step(t *rapid.T) {
	r := m.readers[rapid.IntRange(0, len(m.readers)-1).Draw(t, "reader")]
	position := func() event.Position { return event.Position(rapid.IntRange(0, len(m.records)).Draw(t, "position")) }
	switch rapid.SampledFrom(steps).Draw(t, "step") {
	case "append":
		m.append(words.Draw(t, "stream"), rapid.SliceOfN(rapid.Custom(drawEvent), 1, 3).Draw(t, "events")...)
	case "sleep":
		for _, r := range m.readers {
			if !r.asleep {
				m.sleep(r, rapid.Bool().Draw(t, "reads"))
			}
		}
	case "look":
		m.look(nil)
	case "rouse":
		m.rouse(r)
	case "purge":
		if m.last() > 0 {
			record := m.records[max(position(), 1)-1]
			m.apply(core.PurgeCommit(record.Stream, record.Revision+1, record.Position, 0))
		}
	case "retain":
		m.apply(core.RetainCommit(position()+1, 0))
	case "rule":
		rule := core.Rule{TypePrefix: words.Draw(t, "type"), Age: time.Hour, Through: position()}
		m.apply(core.SetRuleCommit(rule, 0))
		m.apply(core.PassRulesCommit([]core.Rule{rule}, 0))
	case "snapshot":
		m.replace()
	case "stop":
		m.look(errors.New("the node is stopping"))
	}
}

var steps = slices.Concat(slices.Repeat([]string{"append", "sleep", "look"}, 4), []string{"rouse", "purge", "retain", "rule", "snapshot", "stop"})

func TestNoReaderSleepsThroughItsEventAndNoOtherWakes(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		rapid.SyncTest(rt, func(rt *rapid.T) {
			m := &model{node: newNode(rt, t.TempDir, rt.Cleanup), readers: rapid.SliceOfN(rapid.Custom(drawReader), 1, 12).Draw(rt, "readers")}
			m.watcher = New(m.node)
			defer func() {
				for _, r := range m.readers {
					m.watcher.Rouse(&r.Sleeper)
				}
			}()
			for range 60 {
				m.step(rt)
			}
			m.look(nil)
			for _, r := range m.readers {
				if r.asleep && m.watcher.looked != m.last() {
					rt.Fatalf("the watcher has looked up to %d of %d", m.watcher.looked, m.last())
				}
			}
			for _, r := range m.readers {
				m.rouse(r)
			}
			for a, part := range m.watcher.index {
				if len(part.exact)+len(part.prefixes)+len(part.lengths) > 0 {
					rt.Fatalf("attribute %d has entries without sleepers: %v", a, part)
				}
			}
		})
	})
}

func TestSleepersAreListedByWhatSetsThemApart(t *testing.T) {
	t.Parallel()
	for name, query := range map[string]func(own string) log.Query{
		"subjects of a stream": func(own string) log.Query { return log.Query{Stream: "orders", Subject: own} },
		"streams of a subject": func(own string) log.Query { return log.Query{Stream: own, Subject: "ann"} },
		"actors of a type":     func(own string) log.Query { return log.Query{Types: []string{"t"}, Actor: own} },
	} {
		x := newIndex()
		for i := range 100 {
			q := query(fmt.Sprint(i))
			x.add(&Sleeper{Filter: OfQuery(&q)})
		}
		var n names
		n.read(&log.Record{Stream: "orders", Actor: "7", Event: event.AppendEvent(nil, &event.Event{Type: "t", Subject: "ann"})})
		candidates := 0
		x.find(&n, func(set sleepers) { candidates += len(set) })
		if candidates > 2 || name == "actors of a type" && candidates != 2 {
			t.Errorf("%s: one record is compared with %d filters", name, candidates)
		}
	}
}

func TestALongStretchIsLookedAtInPieces(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t, t.TempDir, t.Cleanup)
		w, woken := New(n), false
		s := &Sleeper{Filter: OfQuery(&log.Query{Stream: "mine"}), Wake: func() { woken = true }}
		w.Sleep(s, 0)
		for range 3 {
			n.append("other", slices.Repeat([]event.Event{{Type: "t", Source: "/s"}}, maxLook/2)...)
		}
		n.append("mine", event.Event{Type: "t", Source: "/s"})
		if n.letLook(nil); woken {
			t.Error("the watcher has held its lock for the whole stretch")
		}
		n.letLook(nil)
		if quiet, _ := s.Quiet(); !woken || quiet != n.last()-1 {
			t.Errorf("woken: %v, at %d of %d", woken, quiet, n.last())
		}
	})
}
