package sqldb

import (
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/internal/base/warnings"
)

// maxSearches bounds the wheres that a statement checks. A join may compute one for each row.
const maxSearches = 16

// search adds up the reads of events('…') with one where.
type search struct {
	text     string
	where    *filter.Where
	findings filter.Findings
	stopped  bool // SQLite has ended a read early
}

// addSearch checks a where that the user has written. Only such a where can be refused.
func (s *statement) addSearch(text string) error {
	where, err := filter.ParseWhere(text, time.Now())
	if where != nil && s.searchOf(text) == nil && len(s.searches) < maxSearches {
		s.searches = append(s.searches, &search{text: text, where: where, findings: where.NewFindings()})
	}
	return err
}

func (s *statement) searchOf(text string) *search {
	for _, known := range s.searches {
		if known.text == text {
			return known
		}
	}
	return nil
}

// watchWhere collects the findings of a read. Call ended before the reader is closed.
func (s *statement) watchWhere(q client.Query, r *client.Reader) (ended func(whole bool)) {
	r.OnWhereWarnings(func([]string) {}) // checkWheres judges all reads together
	watched := s.searchOf(q.Where)
	isProbe := q.Limit != 0
	if watched == nil || isProbe {
		return func(bool) {}
	}
	ending := false
	r.OnProgress(func(event.Position) {
		if ending {
			r.Close()
		}
	})
	return func(whole bool) {
		ending = true
		for r.Next() { // the cursor has the findings of a batch only after its last event
		}
		findings, _ := watched.where.FindingsAt(r.Cursor()) // the findings of a newer node may be unreadable
		watched.findings.Add(findings)
		watched.stopped = watched.stopped || !whole
	}
}

func (s *statement) checkWheres() {
	continues := s.unseen > 0 // a read model's earlier events may have had the paths
	for _, watched := range s.searches {
		sawAll := !watched.stopped && !continues
		if err := watched.where.Refusal(&watched.findings, sawAll, s.encodedEvent); err != nil && !s.db.cfg.Unchecked {
			s.fail(s.mistake(watched.text, event.AsError(err).Message, ""))
			return
		}
		for _, warning := range watched.where.Warnings(&watched.findings, sawAll, s.encodedEvent) {
			s.reporter.Warn(warnings.UnmatchedField, warning)
		}
	}
}

func (s *statement) encodedEvent(p event.Position) (encoded []byte, stream string, stamp int64) {
	e, err := s.db.client.Get(s.ctx, p, client.ReadOptions{Consistency: client.AllowStale, MinPosition: p})
	if err != nil {
		return nil, "", 0 // a warning can do without its example
	}
	return event.AppendEvent(nil, &e.Event), e.Stream, e.Stamp.UnixNano()
}
