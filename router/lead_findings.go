package router

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/log"
)

// Findings are the statistics behind the warnings about a where condition, such as paths that no event had. The
// leader collects them while it matches events, and saves them for the next leader.
const (
	// saveEvery is the least time between two saves of one subscription.
	saveEvery = time.Second
	// maxSaves bounds the saves of one tick.
	maxSaves = 20
)

// findings holds the statistics of a where condition, over the events that passed the subscription's filter in one
// generation.
type findings struct {
	filter.Findings
	where     string
	selection uint64         // see selectionOf
	through   event.Position // the last counted event; a queue may look at an event several times
}

// haveSelectionOf reports whether both findings were collected with the same settings. It compares the where
// condition itself and not only the hash, because findings contain indexes of the condition's fields.
func (f *findings) haveSelectionOf(other *findings) bool {
	return f.selection == other.selection && f.where == other.where
}

// savedFindings holds the findings that the leader last proposed to save.
type savedFindings struct {
	filter.Findings
	failed bool
	next   int64 // the earliest time of the next save
}

// selectionOf returns a hash of the settings that select events. Findings begin anew when it changes.
func selectionOf(s *event.Subscription) uint64 {
	h := sha256.New()
	_ = json.NewEncoder(h).Encode([]any{s.Where, s.Stream, s.StreamPrefix, &s.Filter}) // a stored filter is valid
	return binary.BigEndian.Uint64(h.Sum(nil))
}

// viewFindings returns the saved findings of a subscription, or new findings.
func viewFindings(v *core.View, s *Subscription) (findings, error) {
	if s.where == nil {
		return findings{}, nil
	}
	f := findings{Findings: s.where.NewFindings(), where: s.Config.Where, selection: selectionOf(&s.Config)}
	row, err := v.Get(machineName, numberKey(kindFindings, s.Generation))
	if row == nil || err != nil {
		return f, err
	}
	o, err := decodeFindings(row)
	if saved, ok := s.where.ParseFindings(o.findings); ok && o.selection == f.selection {
		f.Findings, f.through = saved, o.through
	}
	return f, err
}

// loadFindings loads the saved findings, unless the queue already has findings for the same settings.
func (q *queue) loadFindings(v *core.View) error {
	f, err := viewFindings(v, &q.Subscription)
	if !f.haveSelectionOf(&q.findings) {
		q.findings = f
		q.saved = savedFindings{Findings: f.Findings}
	}
	return err
}

// matches works like the function matches, but also adds the event to the findings.
func (f *findings) matches(s *Subscription, rec *log.Record, h *event.Header, cache *filter.Cache) bool {
	if !passesFilter(s, h, rec.Stream) {
		return false
	}
	selected := s.where.Matches(h, rec.Stream, rec.Stamp, cache)
	if s.where != nil && rec.Position > f.through {
		f.through = rec.Position
		f.Note(s.where, h, rec.Position, cache)
	}
	return selected
}

// selects works like the function selects, but also adds the event to the findings.
func (f *findings) selects(s *Subscription, rec *log.Record, cache *filter.Cache) (bool, error) {
	// Do not use the shortcut while a path is missing. That warning counts only events that pass the filter, and
	// Skips does not check the filter.
	if !f.LacksPaths() && f.Skips(s.where, rec.Event, cache) {
		return false, nil
	}
	cache.Reset()
	h, err := event.ScanHeader(rec.Event)
	return err == nil && f.matches(s, rec, &h, cache), err
}

// saveFindings proposes the findings that have changed.
func (d *dispatcher) saveFindings(now int64) {
	saves := 0
	for _, q := range d.queues {
		f := &q.findings
		if q.where == nil || now < q.saved.next || !q.saved.failed && !f.Differs(&q.saved.Findings) {
			continue
		}
		if saves == 0 && !d.canSaveFindings() {
			return
		}
		q.saved = savedFindings{Findings: f.Findings, next: now + int64(saveEvery)}
		o := findingsOp{q.Generation, f.selection, f.through, f.Append(nil)}
		d.node.Enqueue(ops.SaveFindings, o.encode(), func(err *event.Error) {
			if err != nil {
				d.inbox.add(outcome{failed: true, then: func() { q.saved.failed = true }})
			}
		})
		saves++
		if saves == maxSaves {
			return
		}
	}
}

func (d *dispatcher) canSaveFindings() bool {
	v := d.node.View()
	defer v.Close()
	return v.Feature >= feature.WhereFindings
}

// findingsOf returns the leader's findings if this node leads, and the saved findings otherwise.
func (r *Router) findingsOf(v *core.View, s *Subscription) (findings, error) {
	f, err := viewFindings(v, s)
	d := r.leading.Load()
	if d == nil || s.where == nil {
		return f, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if q := d.byGeneration[s.Generation]; q != nil && f.haveSelectionOf(&q.findings) {
		f = q.findings
	}
	return f, err
}

// WhereWarnings names the paths of the where condition that no event had, and the values that it could not compare.
// example returns the encoded event at a position, or nil if a warning must not quote it.
func (i *Info) WhereWarnings(example func(event.Position) (encoded []byte, stream string, stamp int64)) []string {
	return i.where.Warnings(&i.findings.Findings, true, example)
}
