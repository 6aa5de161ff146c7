package leader

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/router/internal/leader/inbox"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
	"github.com/edri-io/edri/router/internal/views"
)

// edri warns if a `where` condition looks wrong, for example if it names a field that no event has. The leader collects
// statistics for these warnings while it matches events, and saves them for the next leader.
const (
	// saveEvery is the minimum time between two saves of a subscription's `where` statistics.
	saveEvery = time.Second
	// maxSaves is how many subscriptions may save their `where` statistics in one tick.
	maxSaves = 20
)

// The type whereStats holds statistics for warnings about a `where` condition, such as that it names a field which no
// event has. They cover the events that passed the subscription's filter. A seek resets them.
type whereStats struct {
	filter.Findings
	where     string
	selection uint64         // a hash of the settings that select events; see selectionOf
	through   event.Position // the last counted event, so that an event that is read again is not counted twice
}

// haveSelectionOf reports whether two sets of statistics were collected with the same subscription settings. It
// compares the `where` condition itself and not only its hash, because the statistics refer to the condition's fields
// by index.
func (f *whereStats) haveSelectionOf(other *whereStats) bool {
	return f.selection == other.selection && f.where == other.where
}

// savedWhereStats holds the statistics about a `where` condition that the leader last proposed to save.
type savedWhereStats struct {
	filter.Findings
	failed bool
	next   int64 // the earliest time of the next save
}

// selectionOf returns a hash of the settings that select events. When the hash changes, the statistics about the
// `where` condition start from zero.
func selectionOf(s *event.Subscription) uint64 {
	h := sha256.New()
	_ = json.NewEncoder(h).Encode([]any{s.Where, s.Stream, s.StreamPrefix, &s.Filter}) // a stored filter is valid
	return binary.BigEndian.Uint64(h.Sum(nil))
}

// viewWhereStats returns the saved statistics about a subscription's `where` condition. It returns empty statistics if
// none were saved for the current settings.
func viewWhereStats(v *core.View, s *views.Subscription) (whereStats, error) {
	if s.Where == nil {
		return whereStats{}, nil
	}
	f := whereStats{Findings: s.Where.NewFindings(), where: s.Config.Where, selection: selectionOf(&s.Config)}
	row, err := v.Get(rows.Table, rows.NumberKey(rows.KindFindings, s.Generation))
	if row == nil || err != nil {
		return f, err
	}
	o, err := routerop.DecodeFindings(row)
	if saved, ok := s.Where.ParseFindings(o.Findings); ok && o.Selection == f.selection {
		f.Findings, f.through = saved, o.Through
	}
	return f, err
}

// loadWhereStats loads the saved statistics about the `where` condition, unless q already has statistics for the same
// settings.
func (q *queue) loadWhereStats(v *core.View) error {
	f, err := viewWhereStats(v, &q.Subscription)
	if !f.haveSelectionOf(&q.whereStats) {
		q.whereStats = f
		q.saved = savedWhereStats{Findings: f.Findings}
	}
	return err
}

// matches reports whether a subscription selects an event. It also adds the event to the statistics about the `where`
// condition.
func (f *whereStats) matches(s *views.Subscription, rec *log.Record, h *event.Header, cache *filter.Cache) bool {
	if !views.PassesFilter(s, h, rec.Stream) {
		return false
	}
	selected := s.Where.Matches(h, rec.Stream, rec.Stamp, cache)
	if s.Where != nil && rec.Position > f.through {
		f.through = rec.Position
		f.Note(s.Where, h, rec.Position, cache)
	}
	return selected
}

// selects reports whether a subscription selects a journal record. It also adds the event to the statistics about the
// `where` condition.
func (f *whereStats) selects(s *views.Subscription, rec *log.Record, cache *filter.Cache) (bool, error) {
	// f.Skips is a shortcut that rejects an event without checking the filter. Avoid it while the `where` condition
	// names a field that no event has had so far. The warning about that field must count only events that pass the
	// filter.
	if !f.LacksPaths() && f.Skips(s.Where, rec.Event, cache) {
		return false, nil
	}
	cache.Reset()
	h, err := event.ScanHeader(rec.Event)
	return err == nil && f.matches(s, rec, &h, cache), err
}

// saveWhereStats proposes to save the changed statistics about `where` conditions, so that the next leader has them.
func (d *dispatcher) saveWhereStats(now int64) {
	saves := 0
	for _, q := range d.subs.queues {
		f := &q.whereStats
		if q.Where == nil || now < q.saved.next || !q.saved.failed && !f.Differs(&q.saved.Findings) {
			continue
		}
		q.saved = savedWhereStats{Findings: f.Findings, next: now + int64(saveEvery)}
		o := routerop.Findings{Generation: q.Generation, Selection: f.selection, Through: f.through, Findings: f.Append(nil)}
		d.node.Enqueue(ops.SaveFindings, o.Encode(), func(err *event.Error) {
			if err != nil {
				d.inbox.Add(inbox.Outcome{Failed: true, Then: func() { q.saved.failed = true }})
			}
		})
		saves++
		if saves == maxSaves {
			return
		}
	}
}

// whereStatsOf returns the statistics about a subscription's `where` condition. The leader has the current values in
// memory. A follower returns the last saved values.
func (r *Leader) whereStatsOf(v *core.View, s *views.Subscription) (whereStats, error) {
	f, err := viewWhereStats(v, s)
	d := r.leading.Load()
	if d == nil || s.Where == nil {
		return f, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if q := d.subs.byGeneration[s.Generation]; q != nil && f.haveSelectionOf(&q.whereStats) {
		f = q.whereStats
	}
	return f, err
}

// WhereWarnings returns warnings about the `where` condition: fields that no event had, and values that could not be
// compared. A warning may quote an event, which it gets from the callback. The callback returns nil for an event that
// must not be quoted.
func (i *Info) WhereWarnings(example func(event.Position) (encoded []byte, stream string, stamp int64)) []string {
	return i.Where.Warnings(&i.whereStats.Findings, true, example)
}
