package sqldb

import (
	"slices"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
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

// watchWhere collects the findings of a read. Call ended before the reader is closed.
func (s *statement) watchWhere(q client.Query, r *client.Reader) (ended func(whole bool)) {
	i := slices.IndexFunc(s.searches, func(known *search) bool { return known.text == q.Where })
	isProbe := q.Limit != 0
	if q.Where == "" || isProbe || i < 0 && len(s.searches) == maxSearches {
		r.OnWhereWarnings(func([]string) {})
		return func(bool) {}
	}
	if i < 0 {
		where, _ := filter.ParseWhere(q.Where, time.Now()) // newEventRead has checked it
		i = len(s.searches)
		s.searches = append(s.searches, &search{text: q.Where, where: where, findings: where.NewFindings()})
	}
	watched := s.searches[i]
	r.OnWhereWarnings(func(warnings []string) { watched.warnings = warnings })
	return func(whole bool) {
		findings, _ := watched.where.FindingsAt(r.Cursor()) // the findings of a newer node may be unreadable
		watched.findings.Add(findings)
		watched.reads++
		watched.stopped = watched.stopped || !whole
	}
}

func (s *statement) warnOfWheres() {
	if s.db.cfg.Warn == nil {
		return
	}
	for _, watched := range s.searches {
		if watched.reads > 1 || watched.warnings == nil {
			watched.warnings = watched.where.Warnings(&watched.findings, !watched.stopped, s.encodedEvent)
		}
		for _, warning := range watched.warnings {
			s.db.cfg.Warn(warning)
		}
	}
}

func (s *statement) encodedEvent(p event.Position) (encoded []byte, stream string, stamp int64) {
	e, err := s.db.client.Get(s.ctx, p, client.ReadOptions{})
	if err != nil {
		return nil, "", 0 // a warning can do without its example
	}
	return event.AppendEvent(nil, &e.Event), e.Stream, e.Stamp.UnixNano()
}
