package sqldb

import (
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/internal/base/warnings"
)

// maxSearches bounds the wheres of which a statement warns. A join may compute one for each row.
const maxSearches = 16

// search adds up the reads of events('…') with one where.
type search struct {
	text     string
	where    *filter.Where
	findings filter.Findings
	reads    int
	stopped  bool     // SQLite has ended a read early
	warnings []string // the node's, about one read
}

// addSearch checks a where that the user has written. Only such a where gets warnings.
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
	watched := s.searchOf(q.Where)
	isProbe := q.Limit != 0
	if watched == nil || isProbe {
		r.OnWhereWarnings(func([]string) {})
		return func(bool) {}
	}
	r.OnWhereWarnings(func(found []string) { watched.warnings = found })
	return func(whole bool) {
		findings, _ := watched.where.FindingsAt(r.Cursor()) // the findings of a newer node may be unreadable
		watched.findings.Add(findings)
		watched.reads++
		watched.stopped = watched.stopped || !whole
	}
}

func (s *statement) warnOfWheres() {
	continues := s.unseen > 0 // a read model's earlier events may have had the paths
	for _, watched := range s.searches {
		if watched.reads > 1 || watched.warnings == nil || continues {
			watched.warnings = watched.where.Warnings(&watched.findings, !watched.stopped && !continues, s.encodedEvent)
		}
		for _, warning := range watched.warnings {
			s.reporter.Warn(warnings.DoubtfulWhere, warning)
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
